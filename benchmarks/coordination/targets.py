# SPDX-License-Identifier: BSL-1.0
"""Measures locks, the store and the queue against their targets. See README.md for the method."""

import random
import subprocess
import sys
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator
from pathlib import Path
from statistics import median

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "benchmarks" / "cluster"), str(ROOT / "tests/programs/cluster")]

from harness.processes import cpu_seconds  # type: ignore[import-not-found]  # noqa: E402
from sections import parse_options, run_sections, verdict  # type: ignore[import-not-found]  # noqa: E402
from systems import Load, System, etcd, nats, synod  # noqa: E402

Row = dict[str, object]
SYNC = ("synod and etcd sync before they acknowledge; JetStream has its default setting, "
        "a background sync (version 2.9: streams every 2 minutes, Raft logs every 5)")


def throughput(options: Namespace, systems: dict[str, System], workload: str, target: float,
               batch: int = 1) -> Iterator[Row]:
    for connections in sorted({1, options.clients}):
        rates: dict[str, list[float]] = {name: [] for name in systems}
        for _ in range(options.rounds):
            for name in random.sample(list(systems), len(systems)):
                done, seconds = systems[name].run(Load(workload, options.clients, connections, options.seconds, batch))
                rates[name].append(done / seconds)
        medians = {f"{name}_per_second": median(each) for name, each in rates.items()}
        ours, theirs = medians.values()
        yield {"workload": workload, "clients": options.clients, "connections": connections, "batch": batch,
               **medians, **verdict(ours / theirs, ">=", target)}


def transactions(options: Namespace) -> Iterator[Row]:
    with synod(options) as ours, etcd(options) as theirs:
        for workload, target in (("locks", 5), ("compare-and-put", 4), ("read-modify-write", 4)):
            yield from throughput(options, {"synod": ours, "etcd": theirs}, workload, target)


def messages(options: Namespace) -> Iterator[Row]:
    with synod(options) as ours, nats(options) as theirs:
        for batch in (1, 100):
            yield from throughput(options, {"synod": ours, "jetstream": theirs}, "messages", 2, batch)


def waiters(options: Namespace) -> Iterator[Row]:
    costs: dict[str, list[float]] = {"none": [], "lock-waiters": [], "watchers": []}

    def measure_write() -> None:
        time.sleep(0.3)  # the last waiters' queries reach the node
        before = sum(map(cpu_seconds, ours.pids))
        writes, _ = ours.run(Load("compare-and-put", 1, seconds=options.seconds))
        costs[kind].append((sum(map(cpu_seconds, ours.pids)) - before) / writes * 1e6)

    with synod(options) as ours:
        ours.leader()
        for _ in range(options.rounds):
            for kind in random.sample(list(costs), len(costs)):
                if kind == "none":
                    measure_write()
                else:
                    ours.run(Load(kind, options.clients, size=options.waiters), measure_write)
    baseline = median(costs.pop("none"))
    for name, each in costs.items():
        yield {"waiting": f"{options.waiters} {name}", "cpu_us_per_write": median(each), "with_none": baseline,
               **verdict(median(each) / baseline, "<=", 1.1)}


def commands_per_job(options: Namespace, workers: int) -> Row:
    totals: list[int] = []
    with synod(options) as ours:
        jobs, _ = ours.run(Load("idle-workers", 1, size=workers),
                           lambda: totals.append(sum(ours.metric("commands_total"))))
    logged = totals[1] - totals[0]
    return {"idle_workers": workers, "jobs": jobs, "logged_commands": logged, **verdict(logged / jobs, "<=", 3)}


def commands(options: Namespace) -> Iterator[Row]:
    return (commands_per_job(options, workers) for workers in sorted({1, options.waiters}))


def memory(options: Namespace) -> Iterator[Row]:
    statuses = []
    for start in (synod, etcd):
        with start(options) as system:
            system.run(Load("fill", 8, size=options.keys))
            time.sleep(3 * options.seconds)
            statuses.append([Path(f"/proc/{pid}/status").read_text() for pid in system.pids])
    for name, field in (("resident", "VmRSS:"), ("resident, without mapped files", "RssAnon:")):
        ours, theirs = (median(int(node.split(field)[1].split()[0]) / 1024 for node in nodes) for nodes in statuses)
        yield {"memory": name, "keys": options.keys, "synod_MiB": ours, "etcd_MiB": theirs,
               **verdict(ours / theirs, "<=", 0.5)}


SECTIONS = {section.__name__: section for section in (transactions, messages, waiters, commands, memory)}


def version_of(program: Path) -> str:
    return subprocess.check_output([program, "--version"], text=True).splitlines()[0]


def main() -> None:
    sizes = {"rounds": 3, "seconds": 1.0, "clients": 50, "waiters": 10_000, "keys": 1_000_000}
    options = parse_options(ArgumentParser(prog="./dev bench coordination", description=__doc__), SECTIONS,
                            ("synod", "rivals", "etcd", "nats"), sizes)
    rivals = {"etcd": version_of(options.etcd), "nats": version_of(options.nats), "sync": SYNC}
    sys.exit(run_sections(options, SECTIONS, rivals))


if __name__ == "__main__":
    main()
