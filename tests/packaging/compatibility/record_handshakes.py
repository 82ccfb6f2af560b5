# SPDX-License-Identifier: BSL-1.0
"""Records the handshakes of fixtures/handshake_roles.cpp through a relay on loopback.

Each transcript starts from the stored directories `pair-1`, `pair-2` and `single`. It has one
frame per line, in the order of arrival: `dialer` or `acceptor`, and the whole frame in hex.
If the pair has a further member that never starts, clients connect to the pair instead of `single`.
"""

import select
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from server_process import TIMEOUT_SECONDS, free_ports

HEADER_BYTES, ALIVE = 24, 4
Process = subprocess.Popen[str]
# The frames that the dialer and the acceptor send: in a handshake, with a client's first query.
PEER_FRAMES = {"plain": (3, 2), "sharded": (3, 3)}
SHARDED_PEER_FRAMES_OF_PROTOCOL_8 = (2, 2)
CLIENT_FRAMES = {"plain": (2, 2), "sharded": (3, 4)}
REJECTION_FRAMES = (1, 1)


def address(port: int) -> str:
    return f"127.0.0.1:{port}"


def peer_list(ports: dict[int, int]) -> str:
    return ",".join(f"{node}={address(port)}" for node, port in sorted(ports.items()))


def take_frames(buffer: bytearray) -> Iterator[bytes]:
    while len(buffer) >= (size := HEADER_BYTES + int.from_bytes(buffer[8:16], "little")):
        yield bytes(buffer[:size])
        del buffer[:size]


def relay(listener: socket.socket, port: int, counts: tuple[int, int]) -> str:
    """Passes on the first connection until each side has sent its count of frames."""
    listener.settimeout(TIMEOUT_SECONDS)
    with listener.accept()[0] as dialer, socket.create_connection(("127.0.0.1", port)) as acceptor:
        missing = dict(zip((dialer, acceptor), counts, strict=True))
        buffers = {dialer: bytearray(), acceptor: bytearray()}
        transcript = ""
        while any(missing.values()):
            source = select.select(list(missing), [], [], TIMEOUT_SECONDS)[0][0]
            if not (received := source.recv(1 << 16)):
                raise ConnectionError(f"closed after:\n{transcript}")
            (acceptor if source is dialer else dialer).sendall(received)
            buffers[source] += received
            for frame in take_frames(buffers[source]):
                if missing[source] and frame[HEADER_BYTES] != ALIVE:
                    missing[source] -= 1
                    transcript += f"{'dialer' if source is dialer else 'acceptor'} {frame.hex()}\n"
        return transcript


class Recorder:
    def __init__(self, program: Path, kind: str, out: Path, protocol: int, absent: int) -> None:
        self.program, self.kind, self.out = program, kind, out
        self.peer_frames = SHARDED_PEER_FRAMES_OF_PROTOCOL_8 if (kind, protocol) == ("sharded", 8) else PEER_FRAMES[kind]
        self.absent = dict(enumerate(free_ports(absent), 3))
        self.servers = ("pair-1", "pair-2") if absent else ("single",)

    @contextmanager
    def process(self, cluster: str, *words: object) -> Iterator[Process]:
        command = [str(word) for word in (self.program, self.kind, cluster, *words)]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    @contextmanager
    def node(
        self, number: int, peers: dict[int, int], data: Path, clients: str = "", cluster: str = "fixture"
    ) -> Iterator[Process]:
        with self.process(cluster, "node", number, peer_list(peers | self.absent), clients, data) as process:
            expect_line(process, "started")
            yield process

    @contextmanager
    def copy_of(self, name: str) -> Iterator[Path]:
        with tempfile.TemporaryDirectory() as scratch:
            yield shutil.copytree(self.out / name, Path(scratch) / name)

    def bootstrap(self, *names: str) -> None:
        peers = dict(enumerate(free_ports(len(names)), 1))
        with ExitStack() as stack:
            nodes = [stack.enter_context(self.node(n, peers, self.out / names[n - 1])) for n in peers]
            for node in nodes:
                execute_command(node)
            time.sleep(2)  # for the protocol version and the cluster ID, which need no command

    def peers(self, dialer: int, acceptor: int, is_stranger: bool = False) -> str:
        """The acceptor dials a socket that never responds, so there is only one connection."""
        own, theirs = free_ports(2)
        with (
            socket.create_server(("127.0.0.1", 0)) as listener,
            socket.create_server(("127.0.0.1", 0)) as silent,
            self.copy_of(f"pair-{dialer}") as first,
            self.copy_of(f"pair-{acceptor}") as second,
            self.node(acceptor, {dialer: silent.getsockname()[1], acceptor: theirs}, second),
        ):
            peers = {dialer: own, acceptor: listener.getsockname()[1]}
            if is_stranger:
                with self.node(dialer, peers, first.with_name("empty"), cluster="stranger"):
                    return relay(listener, theirs, REJECTION_FRAMES)
            with self.node(dialer, peers, first):
                return relay(listener, theirs, self.peer_frames)

    def client(self, cluster: str, counts: tuple[int, int]) -> str:
        clients, *ports = free_ports(1 + len(self.servers))
        peers = dict(enumerate(ports, 1))
        with socket.create_server(("127.0.0.1", 0)) as listener, ExitStack() as stack:
            copies = {n: stack.enter_context(self.copy_of(name)) for n, name in enumerate(self.servers, 1)}
            nodes = [stack.enter_context(self.node(n, peers, copies[n], address(clients) if n == 1 else "")) for n in peers]
            execute_command(nodes[0])
            with self.process(cluster, "client", address(listener.getsockname()[1])):
                return relay(listener, clients, counts)


def expect_line(process: Process, expected: str) -> None:
    assert process.stdout
    if (line := process.stdout.readline().strip()) != expected:
        raise RuntimeError(f"{process.args!r} printed '{line}' instead of '{expected}'")


def execute_command(node: Process) -> None:
    print(file=node.stdin, flush=True)
    expect_line(node, "done")


def record_handshakes(program: Path, kind: str, out: Path, protocol: int, absent: int = 0) -> None:
    """`protocol` is the program's. `absent` members never start, which keeps a plain cluster at protocol 0."""
    recorder = Recorder(program, kind, out, protocol, absent)
    recorder.bootstrap("pair-1", "pair-2")
    if not absent:
        recorder.bootstrap("single")
    transcripts = {
        "1-dials-2": recorder.peers(1, 2),
        "rejected-peer": recorder.peers(1, 2, is_stranger=True),
        "client": recorder.client("fixture", CLIENT_FRAMES[kind]),
        "rejected-client": recorder.client("stranger", REJECTION_FRAMES),
    }
    if kind == "sharded":  # of two plain nodes, only the one with the lower ID dials
        transcripts["2-dials-1"] = recorder.peers(2, 1)
    for name, text in transcripts.items():
        (out / f"{name}.txt").write_text(text, encoding="ascii")
