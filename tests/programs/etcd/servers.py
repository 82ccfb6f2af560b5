# SPDX-License-Identifier: BSL-1.0
"""A cluster of synod-etcd or of etcd on loopback, with default settings."""

import json
import subprocess
from base64 import b64encode
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from tempfile import mkdtemp
from typing import Any, Self

from harness.outcome import expect, wait_until
from harness.processes import end, free_ports, spawn


def free_addresses(count: int) -> list[str]:
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


def version_of(program: Path) -> str:
    return subprocess.check_output([program, "--version"], text=True).splitlines()[0]


def encode(text: str) -> str:
    return b64encode(text.encode()).decode()


def request(address: str, method: str, path: str, body: object = None) -> dict[str, Any]:
    """The JSON response; empty unless the request succeeds."""
    with suppress(OSError, HTTPException), closing(HTTPConnection(address, timeout=10)) as connection:
        connection.request(method, path, None if body is None else json.dumps(body))
        if (response := connection.getresponse()).status == 200:
            return json.load(response)
    return {}


class Cluster:
    def __init__(self, program: Path, work: Path, size: int = 3, niceness: int = 0) -> None:
        self.program = program
        self.launcher = ["nice", "-n", niceness] if niceness else []
        self.is_etcd = version_of(program).startswith("etcd Version")
        self.folder = Path(mkdtemp(prefix=f"{program.name}-", dir=work))
        self.endpoints = free_addresses(size)
        self.peers = free_addresses(size)
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        try:
            for node in range(len(self.peers)):
                self.start(node)
            self.leader()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.check_running()
        finally:
            for process in self.running.values():
                end(process)

    def check_running(self) -> None:
        for node, process in self.running.items():
            expect(process.poll() is None, f"node {node + 1} of {self.folder.name} exited with {process.returncode}")

    def arguments(self, node: int) -> list[object]:
        data, scheme = self.folder / str(node + 1), "http://" if self.is_etcd else ""
        client, peer = scheme + self.endpoints[node], scheme + self.peers[node]
        peers = ",".join(f"{i}={scheme}{address}" for i, address in enumerate(self.peers, 1))
        if not self.is_etcd:
            return ["--id", node + 1, "--peers", peers, "--data", data, "--listen", client]
        return ["--name", node + 1, "--initial-cluster", peers, "--data-dir", data, "--log-level", "error",
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer]

    def start(self, node: int) -> None:
        command = [*self.launcher, self.program, *self.arguments(node)]
        self.running[node] = spawn(command, self.folder / f"{node + 1}.log")

    def kill(self, node: int) -> None:
        self.check_running()
        end(self.running.pop(node))

    def call(self, node: int, path: str, **fields: object) -> dict[str, Any]:
        return request(self.endpoints[node], "POST", f"/v3/{path}", fields)

    def leader(self) -> int:
        """Waits until all running nodes serve reads and one of them leads."""
        def leaders() -> list[int]:
            self.check_running()
            if not all(self.call(node, "kv/range", key=encode("ready")) for node in self.running):
                return []
            return [node for node in self.running if (status := self.call(node, "maintenance/status"))
                    and status.get("leader") == status["header"]["member_id"]]

        return wait_until(leaders, 60, f"{self.program.name} has a leader", every=0.1)[0]
