# SPDX-License-Identifier: BSL-1.0
"""Starts synod-server processes on loopback for the server_*_test modules."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/programs/cluster"))

from harness.processes import free_ports  # noqa: E402
from harness.resp import Broken, Connection, Refusal, encode  # noqa: E402

PROGRAM = (
    pathlib.Path(os.environ.get("SYNOD_BIN", ROOT / "build/release/examples")).resolve()
    / "synod-server"
)
PATIENCE = 30
# `openssl passwd -6 -salt pepper secret`
HASH = "$6$pepper$2Z6D7B1GHphRwAkDE2YJPR/Tz3pYzJVGFj5UOun/UCaxbGzjpckaQI2gu8BE7DfAQVvJ1RMHN0aDV0DT6ow8L."


def eventually(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("the condition never became true")
        time.sleep(0.02)


class Client(Connection):
    """Returns errors as strings."""

    def reply(self) -> object:
        try:
            return super().reply()
        except Refusal as error:
            return str(error)

    def pipeline(self, *commands: tuple) -> None:
        self.send(b"".join(encode(*command) for command in commands))


class Server(subprocess.Popen):
    def __init__(
        self,
        folder: pathlib.Path,
        arguments: list,
        host: str = "127.0.0.1",
        **how: object,
    ) -> None:
        self.port, self.status_port = free_ports(2)
        self.log_file = folder / "stderr"
        with self.log_file.open("w") as log:
            super().__init__(
                [
                    PROGRAM,
                    "--listen",
                    f"{host}:{self.port}",
                    "--data",
                    folder / "data",
                    "--status",
                    f"127.0.0.1:{self.status_port}",
                    *arguments,
                ],
                stderr=log,
                **how,
            )

    def log(self) -> str:
        return self.log_file.read_text()

    def wait_for(self, text: str, times: int = 1) -> None:
        eventually(lambda: self.poll() is not None or self.log().count(text) >= times)
        assert self.log().count(text) >= times, (
            f"exit status {self.returncode}:\n{self.log()}"
        )

    def connect(self, host: str = "127.0.0.1") -> Client:
        return Client((host, self.port), PATIENCE, PATIENCE)

    def call(self, *command: object) -> object:
        with self.connect() as client:
            return client.call(*command)

    def is_writable(self) -> bool:
        try:
            return self.call("DEL", "probe") == 0
        except Broken:
            return False

    def metric(self, name: str) -> int:
        with Connection(("127.0.0.1", self.status_port), PATIENCE) as http:
            http.send(b"GET /metrics HTTP/1.0\r\n\r\n")
            with http.socket.makefile() as response:
                return int(re.search(rf"^{name} (\d+)", response.read(), re.M)[1])


class ServerTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.users = self.folder / "users"

    def write_users(self, text: str, encoding: str = "utf-8") -> None:
        (self.folder / "next").write_bytes(text.encode(encoding))
        (self.folder / "next").replace(self.users)

    def spawn(
        self, *options: object, node: int | str = 1, peers: str = "", **how: object
    ) -> Server:
        peers = peers or f"{node}=127.0.0.1:{free_ports(1)[0]}"
        server = Server(
            pathlib.Path(tempfile.mkdtemp(dir=self.folder)),
            ["--id", str(node), "--peers", peers, *options],
            **how,
        )
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        return server

    def start(self, *options: object, **how: object) -> Server:
        server = self.spawn(*options, **how)
        server.wait_for("ready:")
        return server

    def start_cluster(self, *options: object) -> list[Server]:
        """Three nodes, the leader first."""
        peers = ",".join(
            f"{node}=127.0.0.1:{port}" for node, port in enumerate(free_ports(3), 1)
        )
        nodes = [self.start(*options, node=node, peers=peers) for node in (1, 2, 3)]
        for node in nodes:
            eventually(node.is_writable)
        return sorted(
            nodes, key=lambda node: b"role:leader" not in node.call("SYNOD", "STATUS")
        )

    def assert_rejected(self, cause: str, *options: object) -> str:
        server = self.spawn(*options)
        eventually(lambda: server.poll() is not None or "ready:" in server.log())
        self.assertEqual(server.poll(), 2, server.log())
        self.assertIn(cause, server.log())
        return server.log()
