# SPDX-License-Identifier: BSL-1.0
"""Offers multiples of a cluster's capacity, and fails if that causes an election or a lost lease. See README.md."""

import json
import subprocess
import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("benchmarks/cluster", "tests/programs/cluster", "tests/programs/etcd")]

from harness.outcome import Failure, wait_until  # type: ignore[import-not-found]  # noqa: E402
from harness.processes import end, free_ports, resident_bytes, spawn  # type: ignore[import-not-found]  # noqa: E402
from sections import parse_options, run_sections, verdict  # type: ignore[import-not-found]  # noqa: E402
from servers import Cluster, free_addresses, version_of  # type: ignore[import-not-found]  # noqa: E402

Row = dict[str, object]


@dataclass
class Workload:
    call: str
    size: int
    link_bytes_per_second: int = 0  # between the nodes; 0: loopback
    round_trip_seconds: float = 0


WORKLOADS = {"fast": Workload("compute", 50), "slow": Workload("block", 10_000), "reads": Workload("read", 256 << 10),
             "narrow": Workload("write", 4096, 500_000), "distant": Workload("write", 16_384, 5_000_000, 0.1)}


@dataclass
class System:
    name: str
    clients: list[object]  # the command, without the rate and the seconds
    pids: list[int]
    term: Callable[[], int]

    def run(self, per_second: float, seconds: float) -> dict[str, float]:
        ran = subprocess.run([*map(str, self.clients), str(per_second), str(seconds)], capture_output=True, text=True,
                             timeout=seconds + 120, check=False)
        if ran.returncode != 0:
            raise Failure(f"the clients of {self.name} exited with {ran.returncode}: {ran.stderr[-500:]}")
        return dict(json.loads(ran.stdout))


def metrics(address: str) -> str:
    """Empty if the node does not respond."""
    with suppress(OSError), build_opener(ProxyHandler({})).open(f"http://{address}/metrics", timeout=10) as response:
        return str(response.read().decode())
    return ""


def metric(address: str, name: str) -> int:
    text = metrics(address)
    return int(text.split(f"\nsynod_{name} ")[1].split()[0]) if text else 0


@contextmanager
def service(options: Namespace, load: Workload) -> Iterator[System]:
    clients, status, ports = free_addresses(3), free_addresses(3), free_ports(3)
    dialed = free_ports(3) if load.link_bytes_per_second else ports
    peers = ",".join(f"{i}=127.0.0.1:{port}" for i, port in enumerate(dialed, 1))
    with ExitStack() as running:
        def start(name: str, *command: object) -> int:
            process = spawn(command, options.work / f"{name}.log")
            running.callback(end, process)
            return int(process.pid)

        if load.link_bytes_per_second:
            start("link", sys.executable, Path(__file__).with_name("link.py"), load.link_bytes_per_second,
                  load.round_trip_seconds / 2, *(f"{a}:{b}" for a, b in zip(dialed, ports, strict=True)))
        pids = [start(str(i + 1), options.synod, "node", i + 1, peers, options.work / str(i + 1), clients[i], status[i],
                      f"127.0.0.1:{ports[i]}") for i in range(3)]
        running.callback(lambda: (options.work / "metrics.txt").write_text("".join(map(metrics, status))))
        wait_until(lambda: all(metric(node, "leader") for node in status), 60, "all nodes know a leader", every=0.1)
        yield System("synod", [options.synod, "clients", ",".join(clients), load.call, load.size], pids,
                     lambda: max(metric(node, "term") for node in status))


@contextmanager
def etcd_api(options: Namespace, program: Path, call: str) -> Iterator[System]:
    with Cluster(program, options.work, niceness=10) as cluster:  # starved clients lose their leases themselves
        yield System("etcd" if cluster.is_etcd else "synod-etcd",
                     [options.etcd_clients, cluster.endpoints[cluster.leader()], call],
                     [process.pid for process in cluster.running.values()],
                     lambda: int(cluster.call(cluster.leader(), "maintenance/status")["raftTerm"]))


def sweep(options: Namespace, system: System) -> Iterator[Row]:
    capacity = system.run(0, options.capacity_seconds)["done"] / options.capacity_seconds
    peak = 0.0
    for times in (1, 2, 10):
        term = system.term()
        found = system.run(times * capacity, options.seconds)
        rates = {f"{name}/s": found[name] / options.seconds for name in ("offered", "done", "overloaded", "failed")}
        peak = max(peak, rates["done/s"])
        elections = system.term() - term
        row: Row = {"system": system.name, "times": times, **rates, "light_p99_ms": found["light_p99_ms"],
                    "elections": elections, "lost_leases": found["lost_leases"],
                    "MiB": max(map(resident_bytes, system.pids)) / 2**20}
        if system.name != "etcd" and (elections or found["lost_leases"]):
            raise Failure(f"load looked like a failure: {row}")
        yield row | (verdict(rates["done/s"] / max(peak, 1e-9), ">=", 0.9) if times == 10 else {})


def on_service(load: Workload, options: Namespace) -> Iterator[Row]:
    with service(options, load) as system:
        yield from sweep(options, system)


def beside_etcd(call: str, options: Namespace) -> Iterator[Row]:
    for program in (options.synod_etcd, options.etcd):
        with etcd_api(options, program, call) as system:
            yield from sweep(options, system)


def main() -> None:
    sections = {name: partial(on_service, load) for name, load in WORKLOADS.items()}
    sections |= {f"etcd-{call}": partial(beside_etcd, call) for call in ("txn", "range")}
    parser = ArgumentParser(prog="./dev bench overload", description=__doc__)
    options = parse_options(parser, sections, ("synod", "synod-etcd", "etcd", "etcd-clients"),
                            {"seconds": 60.0, "capacity-seconds": 8.0})
    sys.exit(run_sections(options, sections, {"etcd": version_of(options.etcd)}))


if __name__ == "__main__":
    main()
