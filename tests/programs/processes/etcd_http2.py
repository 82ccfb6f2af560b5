# SPDX-License-Identifier: BSL-1.0
"""A gRPC client at the level of HTTP/2 frames, so that tests can misbehave."""

import collections
import ctypes
import ctypes.util
import dataclasses
import functools
import socket
import struct
import unittest
from collections.abc import Callable

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
LARGE_WINDOW = 1 << 30
PUT, RANGE, TXN = (f"/etcdserverpb.KV/{name}" for name in ("Put", "Range", "Txn"))
WATCH = "/etcdserverpb.Watch/Watch"
GRANT, KEEP_ALIVE = (f"/etcdserverpb.Lease/Lease{name}" for name in ("Grant", "KeepAlive"))
SNAPSHOT = "/etcdserverpb.Maintenance/Snapshot"


def varint(number: int) -> bytes:
    return (
        bytes([number])
        if number < 128
        else bytes([number & 127 | 128]) + varint(number >> 7)
    )


def field(number: int, value: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(value)) + value


def integer(number: int, value: int) -> bytes:
    return varint(number << 3) + varint(value)


def message(*fields: bytes) -> bytes:
    """A framed message whose fields are numbered from 1."""
    return framed(
        b"".join(field(number, value) for number, value in enumerate(fields, 1))
    )


def framed(payload: bytes) -> bytes:
    return struct.pack(">BI", 0, len(payload)) + payload


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload


def headers(stream: int, path: str, extra: dict[str, str] | None = None) -> bytes:
    fields = {":method": "POST", ":scheme": "http", ":authority": "localhost", ":path": path}
    fields |= {"content-type": "application/grpc", **(extra or {})}
    block = "".join(
        f"\0{len(name):c}{name}{len(text):c}{text}" for name, text in fields.items()
    )
    return frame(HEADERS, END_HEADERS, stream, block.encode("ascii"))


@functools.cache
def nghttp2() -> ctypes.CDLL:
    name = ctypes.util.find_library("nghttp2")
    if not name:
        raise unittest.SkipTest("libnghttp2 is not on the library path")
    return ctypes.CDLL(name)


@dataclasses.dataclass
class Stream:
    fields: dict[str, str] = dataclasses.field(default_factory=dict)
    body: bytearray = dataclasses.field(default_factory=bytearray)
    window: int = 65535
    ended: bool = False
    reset: int | None = None

    @property
    def status(self) -> tuple[int, str]:
        return int(self.fields["grpc-status"]), self.fields.get("grpc-message", "")

    def messages(self) -> list[bytearray]:
        found, end = [], 0
        while end < len(self.body):
            start = end + 5
            end = start + int.from_bytes(self.body[end + 1 : start], "big")
            found.append(self.body[start:end])
        return found


class Client:
    def __init__(self, connected: socket.socket, window: int = LARGE_WINDOW) -> None:
        self.socket, self.reader = connected, connected.makefile("rb")
        self.streams: dict[int, Stream] = collections.defaultdict(Stream)
        self.last, self.pongs = -1, 0
        self.goaway: int | None = None
        self.inflater = ctypes.c_void_p()
        nghttp2().nghttp2_hd_inflate_new(ctypes.byref(self.inflater))
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connected.sendall(
            PREFACE + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window))
        )
        self.grant(0)

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def grant(self, stream: int) -> None:
        self.socket.sendall(frame(WINDOW, 0, stream, struct.pack(">I", LARGE_WINDOW)))

    def cancel(self, stream: int) -> None:
        self.socket.sendall(frame(RESET, 0, stream, struct.pack(">I", 8)))

    def start(
        self,
        path: str,
        body: bytes,
        extra: dict[str, str] | None = None,
        *,
        end: bool = True,
    ) -> int:
        self.last += 2
        self.socket.sendall(headers(self.last, path, extra))
        self.send(self.last, body, end=end)
        return self.last

    def send(self, stream: int, body: bytes, *, end: bool = True) -> None:
        own, shared = self.streams[stream], self.streams[0]
        while True:
            self.until(lambda: own.ended or min(own.window, shared.window) > 0)
            size = min(len(body), 16384, own.window, shared.window)
            own.window -= size
            shared.window -= size
            part, body = body[:size], body[size:]
            self.socket.sendall(
                frame(DATA, END_STREAM if end and not body else 0, stream, part)
            )
            if own.ended or not body:
                return

    def result(self, stream: int) -> Stream:
        self.until(lambda: self.streams[stream].ended)
        return self.streams[stream]

    def call(
        self, path: str, body: bytes, extra: dict[str, str] | None = None
    ) -> Stream:
        return self.result(self.start(path, body, extra))

    def expect(self, stream: int, text: bytes) -> None:
        self.until(lambda: text in self.streams[stream].body)

    def watch(self, key: bytes, extra: dict[str, str] | None = None) -> int:
        return self.start(WATCH, message(field(1, key)), extra, end=False)

    def await_header(self, stream: int) -> None:
        self.until(lambda: bool(self.streams[stream].fields))

    def until(self, condition: Callable[[], bool]) -> None:
        while not condition():
            head = self.reader.read(9)
            if len(head) < 9:
                raise ConnectionResetError
            size, kind, flags, stream = struct.unpack(">IBBI", b"\0" + head)
            self.handle(kind, flags, self.streams[stream], self.reader.read(size))

    def handle(self, kind: int, flags: int, stream: Stream, payload: bytes) -> None:
        stream.ended |= kind == RESET or (
            kind in (DATA, HEADERS) and bool(flags & END_STREAM)
        )
        if kind == DATA:
            stream.body += payload
        elif kind == HEADERS:
            stream.fields |= self.inflate(payload)
        elif kind == RESET:
            stream.reset = int.from_bytes(payload, "big")
        elif kind == WINDOW:
            stream.window += int.from_bytes(payload, "big")
        elif kind == GOAWAY:
            self.goaway = int.from_bytes(payload[4:8], "big")
        elif kind == PING:
            self.pongs += 1
        elif kind == SETTINGS and not flags & ACK:
            self.socket.sendall(frame(SETTINGS, ACK, 0))

    def inflate(self, block: bytes) -> dict[str, str]:
        fields = {}
        pair, flags = (ctypes.c_size_t * 5)(), ctypes.c_int()  # nghttp2_nv
        while not flags.value & 1:
            used = nghttp2().nghttp2_hd_inflate_hd2(
                self.inflater,
                pair,
                ctypes.byref(flags),
                block,
                ctypes.c_size_t(len(block)),
                1,
            )
            assert used >= 0
            if flags.value & 2:
                name, value = (
                    ctypes.string_at(pair[i], pair[i + 2]).decode() for i in (0, 1)
                )
                fields[name] = value
            block = block[used:]
        nghttp2().nghttp2_hd_inflate_end_headers(self.inflater)
        return fields
