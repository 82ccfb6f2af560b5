# SPDX-License-Identifier: BSL-1.0
"""Clients that fill and empty each of the servers."""

import socket
import subprocess
import time
from abc import ABC, abstractmethod
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from random import randbytes
from typing import Any

import etcd_http2 as h2  # type: ignore[import-not-found]
from budget_nodes import PATIENCE, Nodes
from harness import resp  # type: ignore[import-not-found]
from harness.outcome import expect, wait_until  # type: ignore[import-not-found]
from servers import encode, request  # type: ignore[import-not-found]

PIPELINE = 64


def key(number: int) -> str:
    return f"key{number:012}"


class Writer(ABC):
    def __init__(self, nodes: Nodes, value_bytes: int) -> None:
        self.nodes, self.value = nodes, randbytes(value_bytes)
        self.node = nodes.leader()
        self.keys = 0  # since the last `delete_all`, including rejected ones

    def next_keys(self) -> list[str]:
        """For one request: up to 100 keys or 60 kB."""
        first = self.keys
        self.keys += max(1, min(100, 60_000 // len(self.value)))
        return [key(number) for number in range(first, self.keys)]

    @abstractmethod
    def write(self) -> set[str]:
        """Sends one burst of new keys, and returns the errors."""

    @abstractmethod
    def delete_all(self) -> None:
        """Also discards the history."""

    @abstractmethod
    def save(self) -> None:
        """Brings the snapshots, and with them `synod_state_bytes`, up to date."""


class ServerWriter(Writer):
    def write(self) -> set[str]:
        errors = set()
        commands = [[word for name in self.next_keys() for word in (name, self.value)] for _ in range(PIPELINE)]
        with resp.Connection(self.nodes.address(self.node), PATIENCE) as client:
            client.send(b"".join(resp.encode("MSET", *words) for words in commands))
            for _ in commands:
                try:
                    client.reply()
                except resp.Refusal as error:
                    errors.add(str(error))
        return errors

    def delete_all(self) -> None:
        resp.ask(self.nodes.address(self.node), "FLUSHALL", timeout=PATIENCE)
        self.keys = 0

    def save(self) -> None:
        def has_saved(node: int) -> bool:
            with resp.Connection(self.nodes.address(node), PATIENCE) as client:
                if int(client.call("SYNOD", "STATUS").split(b"snapshot_index:")[1].split()[0]) >= index:
                    return True
                with suppress(resp.Refusal):  # one is being written
                    client.call("SYNOD", "SNAPSHOT")
            return False

        index = self.nodes.catch_up()
        wait_until(lambda: all(map(has_saved, self.nodes.running)), PATIENCE, "all nodes have a snapshot", every=0.1)


class EtcdWriter(Writer):
    def write(self) -> set[str]:
        value = h2.field(2, self.value)
        puts = [[h2.field(2, h2.field(2, h2.field(1, name.encode()) + value)) for name in self.next_keys()]
                for _ in range(PIPELINE)]
        with closing(h2.Client(socket.create_connection(self.nodes.address(self.node), PATIENCE))) as client:
            streams = [client.start(h2.TXN, h2.framed(b"".join(each))) for each in puts]
            results = [client.result(stream).fields for stream in streams]
        return {each.get("grpc-message", "reset") for each in results if each.get("grpc-status") != "0"}

    def call(self, node: int, path: str, **fields: object) -> dict[str, Any]:
        """Repeats it until it succeeds."""
        def attempt() -> object:
            self.nodes.check_running()
            return request(self.nodes.endpoint(node), "POST", f"/v3/{path}", fields)

        return dict(wait_until(attempt, PATIENCE, f"{path} succeeds", every=0.5))

    def delete_all(self) -> None:
        for first in range(0, self.keys, 10_000):
            last = self.call(self.node, "kv/deleterange", key=encode(key(first)), range_end=encode(key(first + 10_000)))
        self.call(self.node, "kv/compaction", revision=last["header"]["revision"])
        self.keys = 0
        self.save()

    def save(self) -> None:
        for node in self.nodes.running:
            self.call(node, "maintenance/defragment")


class CoordinatorWriter(Writer):
    """synodctl cannot compact. So the store retains one revision, and deleting the markers moves it on."""

    MARKERS = ("marker1", "marker2")

    def __init__(self, nodes: Nodes, value_bytes: int) -> None:
        super().__init__(nodes, value_bytes)
        self.require("limits", "set", "store.retained_revisions", "1")
        self.require("limits", "set", "store.compaction_grace_ms", "0")

    def attempt(self, *words: str, stdin: bytes = b"") -> str:
        """Returns the error, if any."""
        command = [str(self.nodes.program.with_name("synodctl")), "--servers", self.nodes.endpoint(self.node),
                   "--timeout", "60s", "--yes", *words]
        done = subprocess.run(command, input=stdin, capture_output=True, timeout=PATIENCE, check=False)
        return f"exit status {done.returncode}: {done.stderr.decode().strip()}" if done.returncode else ""

    def require(self, *words: str) -> None:
        error = self.attempt(*words)
        expect(not error, f"synodctl {' '.join(words)}: {error}")

    def write(self) -> set[str]:
        if self.keys == 0:
            for marker in self.MARKERS:
                self.require("store", "put", marker, "x")
        names = [name for _ in range(16) for name in self.next_keys()]
        with ThreadPoolExecutor(4) as pool:
            return set(pool.map(lambda name: self.attempt("store", "put", name, stdin=self.value), names)) - {""}

    def delete_all(self) -> None:
        for prefix in ("key", *self.MARKERS):
            self.require("store", "delete", "--prefix", prefix)
        self.keys = 0

    def save(self) -> None:
        # At its quota, a node takes a snapshot after half a second, plus a second for every 10 MB.
        time.sleep(1 + max(self.nodes.each("state_bytes")) / 9e6)
