# SPDX-License-Identifier: BSL-1.0
"""Thousands of TLS clients that connect to one node at once."""

import random
import selectors
import socket
import ssl
import time
from argparse import Namespace
from collections.abc import Iterator
from contextlib import closing, suppress
from dataclasses import dataclass

from budget_nodes import IDS, Nodes
from cases import tls  # type: ignore[import-not-found]
from harness.outcome import expect  # type: ignore[import-not-found]
from harness.processes import raise_file_limit  # type: ignore[import-not-found]
from targets import Row

TIMEOUT = 2.0
LONGEST_STORM = 120
# A request, and the start of its response.
PROBES = {"synod-server": (b"*1\r\n$4\r\nPING\r\n", b"+PONG"),
          "synod-etcd": (b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n", b"HTTP/1.1 200")}


@dataclass(eq=False)
class Client:
    session: ssl.SSLSession | None = None
    connection: socket.socket | None = None
    due: float = 0  # of the timeout; without a connection, of the next attempt
    failures: int = 0
    has_asked: bool = False
    has_resumed: bool = False


class Crowd:
    def __init__(self, size: int, address: tuple[str, int], context: ssl.SSLContext, probe: tuple[bytes, bytes]) -> None:
        self.address, self.context = address, context
        self.request, self.response = probe
        self.clients = [Client() for _ in range(size)]
        self.waiting: set[Client] = set()
        self.selector = selectors.DefaultSelector()
        self.last_error = ""

    def close(self) -> None:
        self.disconnect()
        self.selector.close()

    def disconnect(self) -> None:
        for client in self.clients:
            if isinstance(client.connection, ssl.SSLSocket) and not client.has_resumed and not self.waiting:
                client.session = client.connection.session  # too slow to do during a storm
            if client.connection:
                client.connection.close()
        self.clients = [Client(client.session) for client in self.clients]

    def connect(self) -> Row:
        """Returns once every client has a response. The connections stay open."""
        self.waiting = set(self.clients)
        began = swept = time.monotonic()
        while self.waiting:
            now = time.monotonic()  # before the poll, so that a backlog in this process causes no timeouts
            expect(now < began + LONGEST_STORM,
                   f"{len(self.waiting)} clients are not connected after {LONGEST_STORM} s: {self.last_error}")
            for ready, _ in self.selector.select(0.02):
                self.selector.unregister(ready.fd)
                self.advance(ready.data)
            if now >= swept + 0.02:
                swept = now
                self.sweep(now)
        return {"clients": len(self.clients), "all_connected_s": time.monotonic() - began,
                "resumed_%": 100 * sum(each.has_resumed for each in self.clients) / len(self.clients),
                "retries": sum(each.failures for each in self.clients)}

    def sweep(self, now: float) -> None:
        for client in [each for each in self.waiting if each.due <= now]:
            if client.connection:
                self.selector.unregister(client.connection.fileno())
                self.back_off(client, "timed out")
            else:
                client.connection, client.has_asked = socket.socket(), False
                client.connection.setblocking(False)
                client.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                with suppress(BlockingIOError, ConnectionError):  # the handshake reports a refusal
                    client.connection.connect(self.address)
                self.wait(client, selectors.EVENT_WRITE)

    def wait(self, client: Client, event: int) -> None:
        assert client.connection
        client.due = time.monotonic() + TIMEOUT
        self.selector.register(client.connection.fileno(), event, client)

    def back_off(self, client: Client, error: str) -> None:
        assert client.connection
        client.connection.close()
        client.connection, self.last_error = None, error
        client.failures += 1
        client.due = time.monotonic() + random.uniform(0, min(0.25 * 2**client.failures, 4))

    def advance(self, client: Client) -> None:
        assert client.connection
        try:
            if not isinstance(client.connection, ssl.SSLSocket):
                client.connection = self.context.wrap_socket(client.connection, do_handshake_on_connect=False,
                                                             session=client.session)
            secure = client.connection
            if not client.has_asked:
                secure.do_handshake()
                secure.send(self.request)
                client.has_asked = True
            if not (response := secure.recv(4096)).startswith(self.response):
                raise ConnectionError(f"the response is {response[:80]!r}")
        except ssl.SSLWantReadError:
            self.wait(client, selectors.EVENT_READ)
        except ssl.SSLWantWriteError:
            self.wait(client, selectors.EVENT_WRITE)
        except OSError as error:
            self.back_off(client, str(error))
        else:
            client.has_resumed = bool(secure.session_reused)
            self.waiting.remove(client)


def storm(program: str, options: Namespace) -> Iterator[Row]:
    work, files = options.work, options.clients + 1000
    expect(raise_file_limit(2 * files) >= files, f"{options.clients} clients need ulimit -n {files}")
    tls.make_authority(work, "ca")
    tls.sign(work, "ca", "node", tls.NODE)
    tls.sign(work, "ca", "client", "clientAuth")
    flags = ("--tls-certificate", work / "node.pem", "--tls-key", work / "node.key", "--tls-authorities", work / "ca.pem")
    with Nodes(options.programs / program, work, *flags) as nodes:
        def settled_term() -> int:
            nodes.leader()
            return max(nodes.each("term"))

        def endure(name: str, term: int) -> Row:
            row = {"storm": name, **crowd.connect(), "elections": settled_term() - term}
            expect(row["elections"] == 0, f"a storm caused an election: {row}")
            return row

        nodes.start(*IDS)
        node, term = nodes.leader(), settled_term()
        context = tls.client(work, "client")
        context.set_ecdh_curve("prime256v1")  # a host may prefer P-384, whose cost overwhelms the clients' one thread
        with closing(Crowd(options.clients, nodes.address(node), context, PROBES[program])) as crowd:
            yield endure("new clients, on the leader", term)
            crowd.disconnect()
            yield endure("reconnecting to the leader", term)
            nodes.stop(node)
            crowd.disconnect()
            term = settled_term()
            nodes.start(node)
            yield endure("after a restart", term)
