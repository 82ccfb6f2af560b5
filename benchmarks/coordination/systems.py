# SPDX-License-Identifier: BSL-1.0
"""Three-node clusters on loopback, with default settings, and the programs that load them."""

import subprocess
import time
from argparse import Namespace
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from tempfile import mkdtemp
from threading import Timer

from etcd import Etcd  # type: ignore[import-not-found]
from harness.outcome import Failure  # type: ignore[import-not-found]
from harness.processes import end, free_ports, spawn  # type: ignore[import-not-found]

LOAD_TIMEOUT_SECONDS = 180


@dataclass
class Load:
    workload: str
    clients: int
    connections: int = 1
    seconds: float = 0
    size: int = 1


@dataclass
class System:
    load_program: Path
    pids: list[int]
    addresses: list[str]
    status_addresses: Sequence[str] = ()  # only ours; the Go program finds its leader itself

    def metric(self, name: str) -> list[int]:
        """Its value on each node."""
        values = []
        for address in self.status_addresses:
            with closing(HTTPConnection(address, timeout=10)) as connection:
                connection.request("GET", "/metrics")
                text = connection.getresponse().read().decode()
            values.append(int(text.split(f"\nsynod_{name} ")[1].split()[0]))
        return values

    def leader(self) -> str:
        for _ in range(400):
            with suppress(ConnectionError):
                if 1 in (leads := self.metric("leads")):
                    return self.addresses[leads.index(1)]
            time.sleep(0.05)
        raise Failure("synod has no leader")

    def run(self, load: Load, on_pause: Callable[[], None] = lambda: None) -> tuple[int, float]:
        """Returns the operations and the seconds they took."""
        address = self.leader() if self.status_addresses else ",".join(self.addresses)
        command = [self.load_program, load.workload, address, load.clients, load.connections, load.seconds, load.size]
        with subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as process:
            assert process.stdout is not None
            watchdog = Timer(LOAD_TIMEOUT_SECONDS, process.kill)
            watchdog.start()
            try:
                while (line := process.stdout.readline()) == "paused\n":
                    on_pause()
                    print(file=process.stdin, flush=True)
                if process.wait() != 0:
                    raise Failure(f"{self.load_program.name} exited with {process.returncode} in {load}")
            finally:
                watchdog.cancel()
                process.kill()
        operations, seconds = line.split()
        return int(operations), float(seconds)


def three_addresses() -> list[str]:
    return [f"127.0.0.1:{port}" for port in free_ports(3)]


@contextmanager
def three_nodes(work: Path, command: Callable[[int, Path], list[object]]) -> Iterator[list[int]]:
    folder = Path(mkdtemp(dir=work))
    with ExitStack() as running:
        pids = []
        for i in range(3):
            process = spawn(command(i, folder / str(i)), folder / f"{i}.log")
            running.callback(end, process)
            pids.append(process.pid)
        yield pids


@contextmanager
def synod(options: Namespace) -> Iterator[System]:
    clients, status = three_addresses(), three_addresses()
    peers = ",".join(f"{i}={address}" for i, address in enumerate(three_addresses(), 1))
    with three_nodes(options.work,
                     lambda i, data: [options.synod, "node", i + 1, peers, data, clients[i], status[i]]) as pids:
        yield System(options.synod, pids, clients, status)


@contextmanager
def etcd(options: Namespace) -> Iterator[System]:
    with Etcd(Path(mkdtemp(dir=options.work)), options.etcd) as cluster:
        yield System(options.rivals, [process.pid for process in cluster.processes],
                     [f"{host}:{port}" for host, port in cluster.clients])


@contextmanager
def nats(options: Namespace) -> Iterator[System]:
    ports = free_ports(3)
    routes = [f"nats://{address}" for address in three_addresses()]
    with three_nodes(options.work, lambda i, data: [
            options.nats, "--name", i, "--addr", "127.0.0.1", "--port", ports[i], "--jetstream", "--store_dir", data,
            "--cluster_name", "bench", "--cluster", routes[i], "--routes", ",".join(routes)]) as pids:
        yield System(options.rivals, pids, [f"127.0.0.1:{port}" for port in ports])
