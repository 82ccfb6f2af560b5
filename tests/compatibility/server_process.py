# SPDX-License-Identifier: BSL-1.0
"""Runs synod-server on loopback, with only the options and commands that every release has."""

import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

TIMEOUT_SECONDS = 30
Reply = str | int | None


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        sockets = [
            stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)
        ]
        return [each.getsockname()[1] for each in sockets]


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {TIMEOUT_SECONDS} s for {what}")
        time.sleep(0.02)


class Node:
    def __init__(self, program: Path, root: Path, number: int, port: int, peers: str) -> None:
        self.data = root / f"node-{number}"
        self.output = root / f"output-{number}"
        self.port = port
        self.peers = peers
        self.process: subprocess.Popen[bytes] | None = None
        options = f"--id {number} --listen 127.0.0.1:{port} --peers {peers} --cluster fixture"
        self.command = [str(program), "--data", str(self.data), *options.split()]

    def start(self, *options: str) -> None:
        with self.output.open("ab") as output:
            self.process = subprocess.Popen([*self.command, *options], stdout=output, stderr=output)

    def run(self, *options: str) -> tuple[int, str]:
        """Runs a server that is expected to exit. Returns its status and its output."""
        done = subprocess.run(
            [*self.command, *options],
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        return done.returncode, done.stdout + done.stderr

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait(TIMEOUT_SECONDS)

    def call(self, *words: str | int) -> Reply:
        """Sends one command. Strings are Latin-1, so they can hold any byte. Errors are raised."""
        request = f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words)
        with socket.create_connection(("127.0.0.1", self.port), TIMEOUT_SECONDS) as connection:
            connection.sendall(request.encode("latin-1"))
            with connection.makefile("rb") as stream:
                line = stream.readline().decode("latin-1").rstrip()
                kind, text = line[:1], line[1:]
                if kind == "$":
                    return None if text == "-1" else stream.read(int(text)).decode("latin-1")
        if kind not in ("+", ":"):
            raise RuntimeError(f"{words}: {line or 'the connection was closed'}")
        return int(text) if kind == ":" else text

    def status(self, name: str) -> str:
        lines = str(self.call("SYNOD", "STATUS")).splitlines()
        return dict(line.split(":", 1) for line in lines)[name]

    def knows_leader(self) -> bool:
        if self.process and self.process.poll() is not None:
            raise RuntimeError(f"the server exited:\n{self.output.read_text()}")
        try:
            return self.status("leader") != "0"
        except ConnectionError:
            return False

    def take_snapshot(self) -> None:
        applied = int(self.status("applied"))
        self.call("SYNOD", "SNAPSHOT")
        wait_until(lambda: int(self.status("snapshot_index")) >= applied, "a snapshot")


def start_all(nodes: list[Node], *options: str) -> None:
    for node in nodes:
        node.start(*options)
    for node in nodes:
        wait_until(node.knows_leader, "a leader")


@contextmanager
def cluster(program: Path, root: Path, size: int) -> Iterator[list[Node]]:
    """Yields nodes that are not started yet, and kills them afterwards."""
    ports = free_ports(2 * size)
    peers = ",".join(f"{i + 1}=127.0.0.1:{ports[size + i]}" for i in range(size))
    nodes = [Node(program, root, i + 1, ports[i], peers) for i in range(size)]
    try:
        yield nodes
    finally:
        for node in nodes:
            node.kill()
