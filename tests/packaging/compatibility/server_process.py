# SPDX-License-Identifier: BSL-1.0
"""Runs the servers on loopback, with only the options and commands that every release has."""

import http.client
import re
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "programs/cluster"))
from harness.processes import free_ports as free_ports  # type: ignore[import-not-found]  # noqa: E402

TIMEOUT_SECONDS = 120  # only guards against hangs; the programs may have sanitizers and no optimisation
Reply = str | int | None
EAGER_SNAPSHOTS = ("--snapshot-entries", "1", "--keep-entries", "0")


def free_addresses(count: int) -> list[str]:
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


def http_text(address: str, path: str, body: str | None = None) -> str:
    """A GET, or with a body a POST. Empty unless the status is 200."""
    with closing(http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS)) as connection:
        try:
            connection.request("GET" if body is None else "POST", path, body)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else ""
        except ConnectionError:
            return ""


def wait_until[T](condition: Callable[[], T], what: str) -> T:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {TIMEOUT_SECONDS} s for {what}")
        time.sleep(0.02)
    return value


def write_until_snapshot(status: str, write: Callable[[], object]) -> None:
    """For a server with EAGER_SNAPSHOTS and no command that takes one. It takes none when it stops."""

    def index(name: str) -> int:
        return int(re.findall(rf"(?m)^synod_{name}_index (\d+)", http_text(status, "/metrics"))[0])

    def is_compacted() -> bool:
        write()
        return index("compacted") >= applied

    applied = index("applied")
    wait_until(is_compacted, "a snapshot")


class Node:
    def __init__(self, program: Path, root: Path, number: int, port: int, peers: str, name: str) -> None:
        self.data = root / f"node-{number}"
        self.output = root / f"output-{number}"
        self.port = port
        self.peers = peers
        self.process: subprocess.Popen[bytes] | None = None
        options = f"--id {number} --listen 127.0.0.1:{port} --peers {peers} --cluster {name}"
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

    def has_protocol(self, version: int) -> bool:
        """Whether the cluster has agreed on that version or a later one."""
        return int(self.status("protocol_version")) >= version

    def log(self) -> str:
        """The output of all its starts. Raises an error if it has exited."""
        if self.process and self.process.poll() is not None:
            raise RuntimeError(f"the server exited:\n{self.output.read_text()}")
        return self.output.read_text()

    def knows_leader(self) -> bool:
        self.log()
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


def start_daemon(node: Node, *options: str) -> None:
    """For a server that does not speak RESP."""
    before = node.output.read_text().count("ready:") if node.output.exists() else 0
    node.start(*options)
    wait_until(lambda: node.log().count("ready:") > before, "the start")


@contextmanager
def cluster(program: Path, root: Path, size: int, name: str = "fixture") -> Iterator[list[Node]]:
    """Yields nodes that are not started yet, and kills them afterwards."""
    ports = free_ports(2 * size)
    peers = ",".join(f"{i + 1}=127.0.0.1:{ports[size + i]}" for i in range(size))
    nodes = [Node(program, root, i + 1, ports[i], peers, name) for i in range(size)]
    try:
        yield nodes
    finally:
        for node in nodes:
            node.kill()
