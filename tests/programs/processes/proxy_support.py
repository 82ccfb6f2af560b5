# SPDX-License-Identifier: BSL-1.0
"""A synod-proxy process between scripted backends and raw clients, all on loopback."""

import contextlib
import http.client
import os
import re
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Sequence
from pathlib import Path

PROXY = str(Path(os.environ.get("SYNOD_BIN", "build/release/examples")).resolve() / "synod-proxy")
PATIENCE = 30
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
KEEP_ALIVE_GET = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"


def request(start: str = "GET /", *fields: str, body: bytes = b"") -> bytes:
    return "\r\n".join([f"{start} HTTP/1.1", "Host: a", "Connection: close", *fields, "", ""]).encode() + body


def read_header(link: socket.socket) -> bytes:
    header = b""
    while not header.endswith(b"\r\n\r\n") and (byte := link.recv(1)):
        header += byte
    return header


def read_body(link: socket.socket, header: bytes) -> bytes:
    match = re.search(rb"Content-Length: (\d+)", header)
    length, body = int(match[1]) if match else 0, bytearray()
    while len(body) < length and (more := link.recv(length - len(body))):
        body += more
    return bytes(body)


def read_message(link: socket.socket) -> bytes:
    header = read_header(link)
    return header + read_body(link, header)


def read_all(link: socket.socket) -> bytes:
    return b"".join(iter(lambda: link.recv(1 << 16), b""))


class Backend(socketserver.ThreadingTCPServer):
    """Records requests and sends `response`. Tests may replace `script`, which serves one connection."""

    daemon_threads = True
    request_queue_size = 512

    def __init__(self, host: str, port: int) -> None:
        super().__init__((host, port), socketserver.BaseRequestHandler)
        self.port = self.server_address[1]
        self.address = f"{host}:{self.port}"
        self.requests: list[bytes] = []
        self.response = OK
        self.keep_alive = True
        self.script: Callable[[socket.socket], None] = self.respond
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def finish_request(self, link: object, _: object) -> None:
        assert isinstance(link, socket.socket)
        with contextlib.suppress(OSError):
            self.script(link)

    def respond(self, link: socket.socket) -> None:
        while message := read_message(link):
            self.requests.append(message)
            response, keep_alive = self.response, self.keep_alive
            link.sendall(response)
            if not keep_alive:
                return

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


class ProxyTest(unittest.TestCase):
    """The methods refer to the proxy that was started last."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.backend = self.start_backend()

    def start_backend(self, host: str = "127.0.0.1", port: int = 0) -> Backend:
        backend = Backend(host, port)
        self.addCleanup(backend.stop)
        return backend

    def start(self, *options: str, wrapper: Sequence[str] = (), stderr: int | None = None) -> None:
        defaults = {"--listen": "127.0.0.1:0", "--status": "127.0.0.1:0", "--backend": self.backend.address,
                    "--timeout-ms": "60000", "--attempt-timeout-ms": "20000"}
        words = [f"{name}={value}" for name, value in defaults.items() if name not in options]
        with (self.folder / "log").open("w") as log:
            self.process = subprocess.Popen([*wrapper, PROXY, *words, *options], stdout=subprocess.PIPE,
                                            stderr=stderr or log, text=True)
        self.addCleanup(self.process.wait)
        self.addCleanup(self.process.kill)
        assert self.process.stdout
        with self.process.stdout as output:
            ports = re.findall(r":(\d+)[,\n]", output.readline())
        self.assertEqual(len(ports), 2, self.log())
        self.port, self.status_port = map(int, ports)

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def connect(self, host: str = "127.0.0.1") -> socket.socket:
        link = socket.create_connection((host, self.port), PATIENCE)
        self.addCleanup(link.close)
        return link

    def send(self, message: bytes = request()) -> bytes:
        """Sends, half-closes, and returns everything that the proxy sends back."""
        with self.connect() as link:
            link.sendall(message)
            with contextlib.suppress(OSError):
                link.shutdown(socket.SHUT_WR)
            return read_all(link)

    def status(self, message: bytes = request()) -> int:
        return int(self.send(message)[9:12] or 0)

    def page(self, path: str = "/metrics") -> str:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.status_port, PATIENCE)) as link:
            link.request("GET", path)
            return link.getresponse().read().decode()

    def metric(self, name: str) -> list[int]:
        return [int(line.split()[-1]) for line in self.page().splitlines() if line.startswith(f"synod_proxy_{name}")]

    def eventually(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline, self.log())
            time.sleep(0.02)
