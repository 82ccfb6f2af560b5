# SPDX-License-Identifier: BSL-1.0
"""synod-etcd's gRPC and JSON transports, with clients that misbehave."""

import contextlib
import gzip
import json
import os
import re
import resource
import socket
import struct
import sys
import unittest

import etcd_http2 as h2
from etcd_fixture import EtcdTest, b64
from etcd_http2 import PUT, RANGE, TXN, field, framed, message
from server_support import PATIENCE, eventually

OK = (0, "")
GZIP = {"grpc-encoding": "gzip"}
MIB = 1 << 20
SMALL_MEMORY = ("--client-memory-mib", 16)


def post(path: str, body: str) -> bytes:
    return (
        f"POST /v3{path} HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
    )


def compressed(plain: bytes, end: int | None = None) -> bytes:
    return b"\1" + framed(gzip.compress(plain[5:])[:end])[1:]


def read_to_end(connected: socket.socket) -> bytes:
    with connected.makefile("rb") as reader:
        return reader.read()


class TransportTest(EtcdTest):
    def serve(self, *options: object) -> h2.Client:
        self.node = self.start(
            "--election-timeout-ms=100", "--heartbeat-ms=20", *options
        )
        return self.client()

    def dial(self, data: bytes = b"") -> socket.socket:
        connected = socket.create_connection(("127.0.0.1", self.node.port), PATIENCE)
        self.addCleanup(connected.close)
        connected.sendall(data)
        return connected

    def client(self, window: int = h2.LARGE_WINDOW) -> h2.Client:
        client = h2.Client(self.dial(), window)
        self.addCleanup(client.close)
        return client

    def metric(self, name: str) -> int:
        return int(
            re.findall(rf"\nsynod_etcd_{name}\S* (\d+)", self.node.http("/metrics")[1])[
                0
            ]
        )

    def assert_serves(self, client: h2.Client, value: bytes = b"small") -> None:
        self.assertEqual(client.call(PUT, message(b"k", value)).status, OK)
        self.assertTrue(value in client.call(RANGE, message(b"k")).body)


class Grpc(TransportTest):
    def test_a_bad_call_leaves_its_connection_usable(self) -> None:
        client = self.serve()
        nested = b""
        for _ in range(5000):
            nested = field(2, field(4, nested))
        good = message(b"never", b"v")
        for path, body, extra, code, text in [
            ("/etcdserverpb.KV/Other", good, {}, 12, "unknown method Other"),
            ("/%", good, {}, 12, "%25"),
            (
                PUT,
                b"\0\xff\xff\xff\xff",
                {},
                8,
                "larger than max (4294967295 vs. 2097152)",
            ),
            (PUT, message(b"never", bytes(3 * MIB)), {}, 8, "larger than max"),
            (PUT, good[:-1], {}, 2, "unexpected EOF"),
            (h2.WATCH, good[:3], {}, 13, "unexpected EOF"),
            (PUT, b"", {}, 2, "EOF"),
            (PUT, good * 2, {}, 13, "exactly one"),
            (PUT, framed(b"\xff"), {}, 13, "unmarshalling"),
            (TXN, framed(nested), {}, 13, "nested"),
            (PUT, b"\1" + good[1:], {}, 13, "compressed"),
            (PUT, good, {"grpc-encoding": "snappy"}, 12, "snappy"),
            (PUT, compressed(message(bytes(3 * MIB))), GZIP, 8, "larger than max"),
            (PUT, compressed(good, -6), GZIP, 13, "decompress"),
            (PUT, b"\1" + good[1:], GZIP, 13, "decompress"),
            ("/a/b", good, {}, 12, "unknown service a"),
            ("", good, {}, 12, "malformed"),
            (PUT, good, {"grpc-timeout": "-1S"}, 13, "grpc-timeout"),
            (PUT, good, {"grpc-timeout": "0n"}, 4, "deadline"),
        ]:
            with self.subTest(text):
                status = client.call(path, body, extra).status
                self.assertEqual(status[0], code)
                self.assertIn(text, status[1])
        self.assertIsNone(self.node.get("never"))
        self.assertEqual(
            client.call(PUT, good, {"grpc-timeout": "99999999H"}).status, OK
        )

    def test_any_authority_is_accepted(self) -> None:
        extra = {":authority": "http://a:1/#b"}
        self.assertEqual(self.serve().call(RANGE, message(b"k"), extra).status, OK)

    def test_the_goaway_of_a_go_client_is_no_error(self) -> None:
        client = self.serve()
        self.assert_serves(client)
        client.socket.sendall(
            h2.frame(h2.GOAWAY, 0, 0, struct.pack(">II", client.last, 0))
        )
        client.reader.read()
        self.assertEqual(self.metric("protocol_errors"), 0)

    def test_compressed_requests(self) -> None:
        client = self.serve()
        watch = client.start(h2.WATCH, compressed(message(field(1, b"k"))), GZIP)
        client.await_header(watch)
        for value in (b"short", b"v" * (65536 - 7), b"w" * 200_000):
            put = client.call(PUT, compressed(message(b"k", value)), GZIP)
            self.assertEqual(put.status, OK)
            client.expect(watch, value)

    def test_deadlines_end_idle_and_blocked_streams(self) -> None:
        client, timeout = self.serve(), {"grpc-timeout": "100m"}
        self.assertEqual(
            client.result(client.start(h2.WATCH, b"", timeout, end=False)).status[0], 4
        )
        blocked = self.client(window=0)
        ended = blocked.result(blocked.watch(b"k", timeout))
        self.assertTrue(ended.reset == 8 or ended.status[0] == 4)

    def test_thousands_of_streams_resets_and_pings(self) -> None:
        client = self.serve()
        streams = [client.watch(b"k") for _ in range(2000)]
        for stream in streams:
            client.await_header(stream)
        self.assert_serves(client, b"event")
        for stream in streams:
            client.expect(stream, b"event")
            client.cancel(stream)
            client.cancel(client.start(RANGE, message(b"k")))
        client.socket.sendall(h2.frame(h2.PING, 0, 0, bytes(8)) * 2000)
        client.until(lambda: client.pongs == 2000)
        self.assert_serves(client)
        self.assertLess(self.metric("client_memory_bytes"), MIB)

    def test_too_many_streams(self) -> None:
        client = self.serve("--max-concurrent-streams", 2)
        streams = [client.watch(b"k") for _ in range(3)]
        self.assertEqual(client.result(streams[2]).reset, 7)
        client.watch(b"k")  # the client has now acknowledged the limit
        client.until(lambda: client.goaway is not None)
        self.node.wait_for("--max-concurrent-streams")
        self.assert_serves(self.client())

    def test_calls_that_require_a_leader(self) -> None:
        leader, self.node = self.start_cluster(size=2)
        client, required = self.client(), {"hasleader": "true"}
        strict, plain = client.watch(b"k", required), client.watch(b"k")
        client.await_header(strict)
        leader.kill()
        no_leader = (14, "etcdserver: no leader")
        self.assertEqual(client.result(strict).status, no_leader)
        self.assertEqual(client.call(RANGE, message(b"k"), required).status, no_leader)
        self.assertFalse(client.streams[plain].ended)

    def test_shutdown_completes_calls_and_ends_streams(self) -> None:
        client, request = self.serve(), message(b"k", b"v")
        put, watch = client.start(PUT, request[:3], end=False), client.watch(b"k")
        client.await_header(watch)
        self.node.process.terminate()
        client.until(lambda: client.goaway == 0)
        client.send(put, request[3:])
        self.assertEqual(client.result(put).status, OK)
        self.assertEqual(client.result(watch).status[0], 14)
        self.assertEqual(self.node.process.wait(PATIENCE), 0)


class Resources(TransportTest):
    def test_large_responses_wait_for_their_reader(self) -> None:
        other, slow = self.serve(*SMALL_MEMORY), self.client(window=0)
        self.assert_serves(other, bytes(MIB))
        streams = [slow.start(RANGE, message(b"k")) for _ in range(40)]
        slow.await_header(streams[0])
        self.assert_serves(other, bytes(MIB))
        self.assertLess(self.metric("client_memory_bytes"), 3 * MIB)
        for stream in streams:
            slow.grant(stream)
        for stream in streams:
            self.assertEqual(slow.result(stream).status, OK)
            self.assertGreater(len(slow.result(stream).body), MIB)

    def test_large_requests_take_turns(self) -> None:
        client, request = self.serve(*SMALL_MEMORY), message(bytes(MIB))
        streams = [client.start(RANGE, request[:65535], end=False) for _ in range(8)]
        self.assert_serves(client)
        self.assertEqual(sum(client.streams[each].window > 0 for each in streams), 1)
        for stream in streams:
            client.send(stream, request[65535:])
            self.assertEqual(client.result(stream).status, OK)

    def test_a_blocked_watch_holds_up_nothing_and_misses_nothing(self) -> None:
        writer, client = self.serve(), self.client(window=1000)
        blocked, other = client.watch(b"large"), client.watch(b"k")
        client.await_header(blocked)
        client.await_header(other)
        for i in range(40):
            writer.call(PUT, message(b"large", bytes(100_000) + b"<<%d>>" % i))
        self.assert_serves(client, b"event")
        client.expect(other, b"event")
        self.assertLess(self.metric("client_memory_bytes"), 2 * MIB)
        client.grant(blocked)
        client.expect(blocked, b"<<39>>")
        seen = re.findall(rb"<<(\d+)>>", client.streams[blocked].body)
        self.assertEqual([int(each) for each in seen], list(range(40)))

    def test_clients_that_never_read_are_evicted(self) -> None:
        client = self.serve(*SMALL_MEMORY)
        self.assert_serves(client, bytes(MIB))
        for _ in range(20):
            stalled = self.client(window=0)
            stalled.await_header(stalled.start(RANGE, message(b"k")))
        self.assertLessEqual(self.metric("client_memory_bytes"), 16 * MIB)
        eventually(lambda: client.call(RANGE, message(b"k")).status == OK)
        self.node.wait_for(SMALL_MEMORY[0])

    def test_incomplete_requests_are_bounded(self) -> None:
        client = self.serve(*SMALL_MEMORY)
        for _ in range(24):
            with contextlib.suppress(ConnectionError):
                self.client().start(
                    PUT, struct.pack(">BI", 0, MIB + 1) + bytes(MIB), end=False
                )
        self.node.wait_for(SMALL_MEMORY[0])
        self.assert_serves(client)

    def test_incomplete_requests_time_out_but_idle_streams_do_not(self) -> None:
        client = self.serve("--client-timeout-ms", 1000)
        watch, half = client.watch(b"k"), client.start(PUT, b"\0\0", end=False)
        body = self.dial(post("/kv/put", "{}")[:-1])
        for silent in [self.dial(data) for data in (b"", b"GET /ver", h2.PREFACE[:9])]:
            read_to_end(silent)
        self.assertIn(b"--client-timeout-ms", read_to_end(body))
        self.assertEqual(client.result(half).status[0], 4)
        self.assert_serves(client, b"event")
        client.expect(watch, b"event")

    def test_too_many_connections(self) -> None:
        client = self.serve("--max-clients", 4)
        client.await_header(client.watch(b"other"))
        for _ in range(8):
            self.dial()
        self.node.wait_for("(--max-clients)")
        self.assert_serves(client)

    def test_idle_connections_give_way(self) -> None:
        watcher = self.serve("--max-clients", 4)
        stream = watcher.watch(b"key")
        watcher.await_header(stream)
        for _ in range(3):
            self.client()

        def is_admitted() -> bool:
            with contextlib.suppress(ConnectionError):
                return "header" in self.node.put("key", "admitted")
            return False

        self.dial()  # in case one of those has replaced an earlier connection
        eventually(is_admitted)
        watcher.expect(stream, b"admitted")

    def test_a_replay_fits_the_default_message_size(self) -> None:
        client = self.serve()
        for i in range(9):
            self.node.put("key", bytes([65 + i]) * 1_000_000)
        from_start = message(field(1, b"key") + b"\x18\x01")
        stream = client.start(h2.WATCH, from_start, end=False)
        client.until(lambda: len(client.streams[stream].body) > 9_000_000)
        body, at = client.streams[stream].body, 0
        while at + 5 <= len(body):
            size = int.from_bytes(body[at + 1 : at + 5], "big")
            self.assertLessEqual(size, 4 * MIB)
            at += 5 + size

    @unittest.skipUnless(sys.platform == "linux", "needs prlimit")
    def test_accepting_resumes_when_descriptors_are_free(self) -> None:
        client = self.serve("--snapshot-entries", 10)
        self.assert_serves(client)
        pid = self.node.process.pid
        limit = len(os.listdir(f"/proc/{pid}/fd")) + 4
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
        crowd = [self.dial() for _ in range(12)]
        self.node.wait_for("cannot accept")
        snapshots = self.node.log().count("taking a snapshot")
        while self.node.log().count("taking a snapshot") < snapshots + 2:
            self.assert_serves(client)
        for each in crowd:
            each.close()
        self.assert_serves(self.client())


class Gateway(TransportTest):
    def test_errors(self) -> None:
        self.serve()
        for path, body, status, code, text in [
            ("/v3beta/kv/put", "", 400, 3, "etcdserver: key is not provided"),
            (
                "/v3/kv/put",
                '{"key":"aw==","lease":7,"x":"\\"}"}',
                404,
                5,
                "lease not found",
            ),
            ("/v3/kv/put", '{"key":', 400, 3, "unexpected EOF"),
            ("/v3/kv/put", '{"key":"\xff"}', 400, 3, ""),
            ("/v3/kv/put", "[]", 400, 3, "object"),
            ("/v3/kv/txn", '{"a":' + "[" * 100_000, 400, 3, "nested"),
            (
                "/v3/kv/put",
                json.dumps({"value": "a" * 9 * MIB}),
                429,
                8,
                "larger than max",
            ),
            ("/v3/kv/put", None, 501, 12, "Method Not Allowed"),
            ("/v3/auth/enable", "{}", 501, 12, ""),
            ("/v3/other", "{}", 404, 5, "Not Found"),
        ]:
            with self.subTest(text):
                got, response = self.node.http(path, body)
                self.assertEqual((got, json.loads(response)["code"]), (status, code))
                self.assertIn(text, response)
        self.assertEqual(self.node.http("/other"), (404, "404 page not found\n"))
        status, response = self.node.http("/v3/watch", "x")
        self.assertEqual((status, json.loads(response)["error"]["code"]), (400, 3))
        self.assertIn(b" 400 ", read_to_end(self.dial(b"\x16\3\1")))
        self.assertIn(
            b" 431 ", read_to_end(self.dial(b"GET / HTTP/1.1\r\nA: " + b"a" * MIB))
        )

    def test_pipelined_requests_are_answered_in_order_after_a_half_close(self) -> None:
        self.serve()
        put = post("/kv/put", '{"key":"aw=="' + " " * 1000 + "}")
        connected = self.dial(put * 30 + b"HEAD /version HTTP/1.1\r\n\r\n")
        connected.shutdown(socket.SHUT_WR)
        text = read_to_end(connected)
        revisions = [int(each) for each in re.findall(rb'"revision":"(\d+)"', text)]
        self.assertEqual(revisions, list(range(2, 32)))
        self.assertTrue(text.endswith(b"\r\n\r\n"))

    def test_a_nested_transaction_gets_its_response_or_does_not_run(self) -> None:
        self.serve()
        for depth, code in [(31, None), (32, 3), (40, 3)]:
            put = {"key": b64("k"), "value": b64(str(depth))}
            operation: dict[str, object] = {"request_put": put}
            for _ in range(depth - 1):
                operation = {"request_txn": {"success": [operation]}}
            self.assertEqual(
                self.node.call("/kv/txn", success=[operation]).get("code"), code
            )
            self.assertEqual(self.node.get("k"), "31")

    def test_streams(self) -> None:
        self.serve()
        self.node.call("/lease/grant", ID=7, TTL=600)
        with contextlib.closing(self.node.connect()) as connection:
            connection.request("POST", "/v3/lease/keepalive", '{"ID":7} {"ID":"7"}\n')
            results = [json.loads(line)["result"] for line in connection.getresponse()]
            self.assertEqual([each["TTL"] for each in results], ["600", "600"])
            chunks = [b'{"create_request":', b'{"key":"aw=="}}']
            connection.request("POST", "/v3/watch", chunks, {"Expect": "100-continue"})
            response = connection.getresponse()
            self.assertTrue(json.loads(response.readline())["result"]["created"])
            self.node.put("k", "v")
            (event,) = json.loads(response.readline())["result"]["events"]
            self.assertEqual(event["kv"]["value"], b64("v"))
        eventually(
            lambda: self.metric("open_calls") == 1
        )  # the request for the metrics

    def test_json_and_pages_over_http2(self) -> None:
        client, plain = self.serve(), {"content-type": "text/plain"}
        self.assertIn(
            "header",
            json.loads(client.call("/v3/kv/put", b'{"key":"aw=="}', plain).body),
        )
        self.assertEqual(
            client.call("/v3/kv/put", b"{}", plain).fields[":status"], "400"
        )
        self.assertIn(
            b"etcdserver", client.call("/version", b"", plain | {":method": "GET"}).body
        )
