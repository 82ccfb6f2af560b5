# SPDX-License-Identifier: BSL-1.0
"""synod-proxy as an HTTP gateway (RFC 9110 and 9112)."""

import socket
import threading
import time

from proxy_support import KEEP_ALIVE_GET, OK, ProxyTest, read_all, read_body, read_header, read_message, request

CHUNKED = "Transfer-Encoding: chunked"
CHUNKS = b"2;x=y\r\nhe\r\n3\r\nllo\r\n0\r\nChecksum: 1\r\n\r\n"
OLD_GET = b"GET / HTTP/1.0\r\n\r\n"
HINTS = b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"
DATE = rb"\r\nDate: \w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT\r\n"
UPLOAD_SIZE = 16 << 20  # more than the socket buffers hold
UPLOAD = request("POST /", f"Content-Length: {UPLOAD_SIZE}", body=b"x" * UPLOAD_SIZE)


class Requests(ProxyTest):
    def forwarded(self, message: bytes) -> bytes:
        self.assertEqual(self.status(message), 200)
        return self.backend.requests.pop()

    def test_rejected_requests_close_the_connection_and_reach_no_backend(self) -> None:
        self.start("--max-body-kib", "1")
        for status, message in [
            (400, b"GET / HTTP/1.1\r\n\r\n"),
            (400, request("GET /", "host: a")),
            *((400, b"GET / HTTP/1.1\r\nHost: %s\r\n\r\n" % host) for host in (b"a b", b"a/b", b"a:x", b"[::1", b":1")),
            *((400, request(f"GET {target}")) for target in ("*", "a", "/#a", "http://u@a/", "http:///", "ftp://a/")),
            (400, request("GET /", "Name : value")),
            (400, request("GET /", "Name: a\rb")),
            (400, request("GET /", "Name: a\0b")),
            (400, request("OPTIONS *", "Max-Forwards: -1")),
            *((400, request("POST /", f"Transfer-Encoding: {codings}", body=CHUNKS))
              for codings in ("", "gzip", "identity", "chunked, gzip", "chunked, chunked", "chunked x")),
            (400, request("POST /", "Transfer-Encoding: gzip", "Content-Length: 1", body=b"a")),
            (400, request("POST /", CHUNKED, "Content-Length: 1", body=CHUNKS)),
            (400, request("POST /", CHUNKED, body=CHUNKS).replace(b"1.1", b"1.0")),
            (400, request("POST /", CHUNKED, body=b"10000000000000001\r\na\r\n0\r\n\r\n")),
            (400, request("POST /", "Content-Length: 18446744073709551617", body=b"a")),
            (413, request("POST /", "Content-Length: 1025", body=b"a" * 1025)),
            (413, request("POST /", CHUNKED, body=b"1\r\na\r\n" * 1025)),
            (414, request("GET /" + "a" * 20000)),
            (417, request("GET /", "Expect: more")),
            (431, request("GET /", *["Name: value"] * 1500)),
            (501, request("CONNECT a:443")),
            (501, request("POST /", "Transfer-Encoding: gzip", CHUNKED, body=CHUNKS)),
            (505, b"PRI * HTTP/2.0\r\n\r\n"),
        ]:
            with self.subTest(message=message[:100]):
                response = self.send(message.replace(b"Connection: close\r\n", b"") + request())
                self.assertEqual(int(response[9:12]), status)
                self.assertEqual(response.count(b"\r\n\r\n"), 1)
                self.assertIn(b"Connection: close", response)
        self.assertEqual(self.backend.requests, [])

    def test_other_protocols_are_rejected_without_waiting_for_more(self) -> None:
        self.start()
        for message in (b"\x16\x03\x01", b"GET /\r\n", b"GET / HTTP/1.1\n", b"\rx"):
            self.assertEqual(self.status(message), 400)

    def test_rewriting(self) -> None:
        self.start()
        for message, expected in [
            (b"\r\n\r\n" + request(), b"^GET / "),
            (request().replace(b"1.1", b"1.2"), b"^GET / HTTP/1.1"),
            (OLD_GET, b"Host: 127.0.0.1:%d\r\nVia: 1.0 synod-proxy" % self.port),
            (request("GET /", "Via: 1.0 first"), b"Via: 1.0 first.*Via: 1.1 synod-proxy"),
            (request("GET HTTP://[::1]:81/p?q"), rb"^(?!.*Host: a)GET /p\?q .*Host: \[::1\]:81\r"),
            (request("GET https://b?q"), rb"^GET /\?q "),
            (request("OPTIONS http://b"), rb"^OPTIONS \* "),
            (request("OPTIONS *", "Max-Forwards: 010"), b"Max-Forwards: 9\r"),
            (request("TRACE /", "Max-Forwards: " + "9" * 30), b"Max-Forwards: 2147483646\r"),
            (request("GET /", "Max-Forwards: 0"), b"Max-Forwards: 0\r"),
            (request("GET /", "Empty:", "Folded: a", "\tb"), b"Empty: \r\nFolded: a b\r"),
            (request("GET /", "Connection: z,, hop ,via", "Hop: 1"), b"^(?!.*Hop).*Via"),
            (request("PUT /", "Content-Length: 1, 1", "Content-Length: 1", body=b"a"), b"a\r\nContent-Length: 1\r\nX"),
            (request("PUT /", CHUNKED, body=CHUNKS), b"^(?!.*(chunked|Checksum)).*Length: 5\r.*\nhello$"),
        ]:
            with self.subTest(message=message):
                self.assertRegex(self.forwarded(message), b"(?s)" + expected)

    def test_one_byte_at_a_time(self) -> None:
        self.start()
        for body in (CHUNKS, b"0\r\n\r\n"):
            link = self.connect()
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for byte in b"\r\n" + request("PUT /", CHUNKED, body=body):
                link.send(bytes([byte]))
                time.sleep(0.001)
            self.assertTrue(read_all(link).endswith(b"ok"))

    def test_max_forwards_zero(self) -> None:
        self.start()
        self.assertEqual(self.status(request("OPTIONS *", "Max-Forwards: 0")), 200)
        echo = self.send(request("TRACE /", "Max-Forwards: 0", "Cookie: secret"))
        self.assertIn(b"\r\n\r\nTRACE / ", echo)
        self.assertNotIn(b"secret", echo)
        self.assertEqual(self.backend.requests, [])

    def test_continue_is_sent_only_to_http_1_1(self) -> None:
        self.start()
        header = request("PUT /", "Expect: 100-Continue", "Content-Length: 1")
        link = self.connect()
        link.sendall(header)
        self.assertIn(b" 100 ", read_header(link))
        link.sendall(b"a")
        self.assertIn(b" 200 ", read_all(link))
        self.assertNotIn(b"Expect", self.backend.requests[0])
        self.assertEqual(self.send(header.replace(b"1.1", b"1.0")), b"")

    def test_incomplete_request_times_out(self) -> None:
        self.start("--idle-timeout-ms", "1500")
        link = self.connect()
        link.sendall(b"HEAD / HTTP/1.1\r\n")
        self.assertRegex(read_all(link), b"(?s)^HTTP/1.1 408 .*\r\n\r\n$")
        self.eventually(lambda: self.metric("clients") == [0])


class Responses(ProxyTest):
    def test_interim_responses(self) -> None:
        self.start()
        self.backend.response = HINTS * 2 + OK
        self.assertRegex(self.send(), b"^(HTTP/1.1 103 Early Hints\r\nLink: </a>\r\nVia: .*\r\n\r\n){2}HTTP/1.1 200")
        self.assertEqual(self.status(OLD_GET), 200)
        self.backend.response = HINTS
        link = self.connect()
        link.sendall(request())
        self.assertIn(b" 103 ", read_header(link))

    def test_date(self) -> None:
        self.start()
        self.assertRegex(self.send(), DATE)
        self.assertRegex(self.send(b"?\r\n"), DATE)
        self.backend.response = OK.replace(b"OK", b"OK\r\ndate: then")
        self.assertNotRegex(self.send(), DATE)

    def test_responses_without_a_body(self) -> None:
        self.start()
        for method, status in ((b"HEAD", 200), (b"GET", 304), (b"GET", 204)):
            for field in (b"Content-Length: 5", CHUNKED.encode()):
                self.backend.response = b"HTTP/1.1 %d X\r\n%s\r\n\r\n" % (status, field)
                responses = self.send(KEEP_ALIVE_GET.replace(b"GET", method) * 2)
                self.assertEqual(responses.count(b"\r\n\r\n"), 2)
                self.assertEqual(field in responses, status != 204)

    def test_invalid_responses(self) -> None:
        self.start("--attempts", "1")
        for response in (b"HTTP/1.1 101 Switching\r\n\r\n" + OK, OK.replace(b"200", b"099"),
                         OK.replace(b"OK", b"OK\r\nTransfer-Encoding: gzip"),
                         OK.replace(b"OK", b"OK" + b"\r\nName: value" * 1500),
                         b"HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + CHUNKS):
            with self.subTest(response=response[:60]):
                self.backend.response = response
                self.assertEqual(self.status(), 502)

    def test_transfer_codings_are_never_lost(self) -> None:
        self.start()
        self.backend.keep_alive = False
        for rest, codings in ((b"\r\nabc", b"gzip"), (CHUNKED.encode() + b"\r\n\r\n" + CHUNKS, b"gzip, chunked")):
            self.backend.response = b"HTTP/1.1 200 OK\r\nConnection: close\r\nTransfer-Encoding: gzip\r\n" + rest
            self.assertIn(b"Transfer-Encoding: %s\r\n" % codings, self.send())
            self.assertEqual(self.status(OLD_GET), 502)

    def test_unknown_status_class_counts_as_5xx(self) -> None:
        self.start()
        self.backend.response = OK.replace(b"200", b"800")
        self.assertEqual(self.status(), 800)
        self.assertEqual(self.metric("responses_total"), [0, 0, 0, 0, 1])

    def test_truncation_is_visible_to_http_1_0(self) -> None:
        self.start()
        self.backend.keep_alive = False
        self.backend.response = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhel"
        self.assertRaises(ConnectionResetError, self.send, OLD_GET)

    def test_error_announces_keep_alive_to_http_1_0(self) -> None:
        self.start()
        self.backend.response = b"?\r\n"
        self.assertIn(b"Connection: keep-alive", self.send(b"GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"))


class Uploads(ProxyTest):
    def test_client_that_is_still_sending_gets_the_rejection(self) -> None:
        self.start()
        self.assertRegex(self.send(UPLOAD), b"(?s)^HTTP/1.1 413 .*--max-body-kib")

    def test_early_rejection_by_a_backend_that_stalls_or_closes(self) -> None:
        close = threading.Event()
        self.addCleanup(close.set)

        def reject(link: socket.socket) -> None:
            read_header(link)
            link.sendall(OK.replace(b"200", b"401"))
            close.wait()

        self.backend.script = reject
        self.start("--max-body-kib", "20000")
        self.assertEqual([self.status(UPLOAD), self.status(UPLOAD)], [401, 401])
        close.set()
        self.assertEqual(self.status(UPLOAD), 401)
        self.assertEqual(self.metric("backend_failures"), [0])

    def test_upload_continues_after_early_acceptance(self) -> None:
        responded = threading.Event()
        sizes: list[int] = []

        def accept(link: socket.socket) -> None:
            header = read_header(link)
            link.sendall(OK)
            responded.wait()
            sizes.append(len(read_body(link, header)))

        self.backend.script = accept
        self.start("--max-body-kib", "20000")
        link = self.connect()
        link.sendall(UPLOAD)
        self.assertIn(b" 200 ", read_message(link))
        responded.set()
        self.eventually(lambda: sizes == [UPLOAD_SIZE])

    def test_interrupted_post_is_not_retried(self) -> None:
        self.backend.script = lambda link: self.backend.requests.append(read_header(link))
        self.start("--max-body-kib", "20000")
        self.assertEqual(self.status(UPLOAD), 502)
        self.assertEqual(len(self.backend.requests), 1)
