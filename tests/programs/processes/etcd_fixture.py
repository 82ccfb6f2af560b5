# SPDX-License-Identifier: BSL-1.0
"""Starts synod-etcd processes on loopback for the etcd_*_test modules."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from typing import Any

from server_support import PATIENCE, eventually, free_ports
from server_support import PROGRAM as SERVER

PROGRAM = SERVER.with_name("synod-etcd")


def b64(data: str | bytes) -> str:
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


class Member:
    """One node. It keeps its ports and data directory across restarts."""

    def __init__(self, folder: pathlib.Path, node: int, peers: str) -> None:
        self.id, self.peers = node, peers
        (self.port,) = free_ports(1)
        self.endpoint = self.listen = f"127.0.0.1:{self.port}"
        self.data, self.log_file = folder / "data", folder / "stderr"
        self.options: tuple[object, ...] = ()
        self.program = PROGRAM
        self.process: subprocess.Popen[bytes]

    def spawn(self, *extra: object) -> None:
        words = ["--id", self.id, "--peers", self.peers, "--data", self.data]
        self.spawn_with(*words, "--listen", self.listen, *self.options, *extra)

    def spawn_with(self, *words: object, **variables: object) -> None:
        """Starts it with only these options, and these ETCD_* variables."""
        inherited = {k: v for k, v in os.environ.items() if not k.startswith("ETCD_")}
        with self.log_file.open("w") as log:
            self.process = subprocess.Popen(
                [str(word) for word in (self.program, *words)],
                stderr=log,
                env=inherited | {name: str(value) for name, value in variables.items()},
            )

    def start(self, *extra: object) -> None:
        self.spawn(*extra)
        self.wait_for("ready:")

    def kill(self) -> None:
        if hasattr(self, "process"):
            self.process.kill()
            self.process.wait()

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(PATIENCE)

    def log(self) -> str:
        return self.log_file.read_text()

    def wait_for(self, text: str) -> None:
        eventually(lambda: self.process.poll() is not None or text in self.log())
        assert text in self.log(), self.log()

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)

    def http(self, path: str, body: str | bytes | None = None) -> tuple[int, str]:
        """A GET, or with a body a POST."""
        with contextlib.closing(self.connect()) as connection:
            connection.request("GET" if body is None else "POST", path, body)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def call(self, path: str, **request: object) -> dict[str, Any]:
        """The JSON response to a path such as /kv/put. An error has `code` and `message`."""
        return dict(json.loads(self.http("/v3" + path, json.dumps(request))[1]))

    def put(self, key: str, value: str | bytes, **more: object) -> dict[str, Any]:
        return self.call("/kv/put", key=b64(key), value=b64(value), **more)

    def get(self, key: str, **more: object) -> str | None:
        response = self.call("/kv/range", key=b64(key), **more)
        assert "header" in response, response
        if "kvs" not in response:
            return None
        return base64.b64decode(response["kvs"][0].get("value", "")).decode()

    def leader(self) -> int:
        return int(self.call("/maintenance/status").get("leader", 0))

    def is_ready(self) -> bool:
        return self.http("/readyz")[0] == 200

    def etcdctl(self, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Skips the test if etcdctl is not installed."""
        if not shutil.which("etcdctl"):
            raise unittest.SkipTest("etcdctl is not installed")
        patience = [f"--{kind}-timeout={PATIENCE}s" for kind in ("dial", "command")]
        return subprocess.run(
            ["etcdctl", "--endpoints", self.endpoint, *patience, *words],
            input=stdin,
            env={"PATH": os.environ["PATH"]},
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE,
            check=False,
        )


class EtcdTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def member(self, *options: object, node: int = 1, peers: str = "") -> Member:
        """A node that has not been started."""
        peers = peers or f"{node}=127.0.0.1:{free_ports(1)[0]}"
        member = Member(pathlib.Path(tempfile.mkdtemp(dir=self.folder)), node, peers)
        member.options = options
        self.addCleanup(member.kill)
        return member

    def start(self, *options: object) -> Member:
        """A single node, ready for requests."""
        return self.start_cluster(*options, size=1)[0]

    def start_cluster(self, *options: object, size: int = 3) -> list[Member]:
        """Nodes that are ready for requests, the leader first."""
        ports = dict(enumerate(free_ports(size), 1))
        peers = ",".join(f"{node}=127.0.0.1:{port}" for node, port in ports.items())
        members = [self.member(*options, node=node, peers=peers) for node in ports]
        for member in members:
            member.start()
        for member in members:
            eventually(member.is_ready)
        return sorted(members, key=lambda member: member.leader() != member.id)
