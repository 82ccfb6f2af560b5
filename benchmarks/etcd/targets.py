# SPDX-License-Identifier: BSL-1.0
"""Measures synod-etcd and etcd with etcd's benchmark program. See README.md for the method."""

import random
import re
import subprocess
import sys
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from statistics import median
from threading import Event

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("benchmarks/cluster", "tests/programs/cluster", "tests/programs/etcd")]

from harness.outcome import expect, expect_equal  # type: ignore[import-not-found]  # noqa: E402
from harness.processes import cpu_seconds  # type: ignore[import-not-found]  # noqa: E402
from sections import parse_options, run_sections, verdict  # type: ignore[import-not-found]  # noqa: E402
from servers import Cluster, encode, version_of  # type: ignore[import-not-found]  # noqa: E402

Row = dict[str, object]
Figures = dict[str, float]
VALUE_BYTES = 64
PROBE_SECONDS = 0.005


class Comparison:
    """Measures both systems in every round, in random order, each time on a new cluster that runs alone."""

    def __init__(self, options: Namespace, measure: Callable[[Namespace, Cluster], Figures], rounds: int = 0) -> None:
        self.runs: dict[str, list[Figures]] = {"synod": [], "etcd": []}
        for _ in range(rounds or options.rounds):
            for name in random.sample(list(self.runs), 2):
                with Cluster(getattr(options, name), options.work) as cluster:
                    self.runs[name].append(measure(options, cluster))

    def summary(self, figure: str, combine: Callable[[list[float]], float] = median) -> Figures:
        return {name: combine([run[figure] for run in runs]) for name, runs in self.runs.items()}

    def ratio(self, figure: str, relation: str, target: float) -> Row:
        medians = self.summary(figure)
        expect(medians["etcd"] > 0, f"the run is too short to measure {figure}")
        return {"figure": figure, **medians, **verdict(medians["synod"] / medians["etcd"], relation, target)}


def benchmark(options: Namespace, endpoint: str, arguments: str) -> str:
    done = subprocess.run([options.benchmark, "--precise", "--endpoints", endpoint, *arguments.split()],
                          capture_output=True, text=True, timeout=900)
    expect(done.returncode == 0 and "Error distribution" not in done.stdout,
           f"benchmark {arguments}: {done.stdout[-500:]}{done.stderr[-500:]}")
    return done.stdout


def load(options: Namespace, cluster: Cluster, arguments: str, total: int, connections: int) -> Figures:
    def cpu() -> float:
        return float(sum(cpu_seconds(process.pid) for process in cluster.running.values()))

    endpoint, before = cluster.endpoints[cluster.leader()], cpu()
    report = benchmark(options, endpoint, f"{arguments} --total {total} --clients {options.clients} --conns {connections}")
    return {"requests/s": float(report.split("Requests/sec:")[1].split()[0]),
            "server CPU, us/request": (cpu() - before) / total * 1e6}


def put(options: Namespace, cluster: Cluster, total: int, keys: int, connections: int) -> Figures:
    figures = load(options, cluster, f"put --key-size 16 --val-size {VALUE_BYTES} --sequential-keys --key-space-size {keys}",
                   total, connections)
    for node in cluster.running:
        stored = cluster.call(node, "kv/range", key=encode("\0"), range_end=encode("\0"), count_only=True)
        expect_equal(stored.get("header", {}).get("revision"), str(total + 1), "the revision after all puts")
    return figures


def puts(options: Namespace) -> Iterator[Row]:
    for connections, target in ((1, 3), (options.clients, 2)):
        results = Comparison(options, partial(put, total=options.requests, keys=10_000, connections=connections))
        yield {"connections": connections, **results.ratio("requests/s", ">=", target)}
        yield {"connections": connections, **results.ratio("server CPU, us/request", "<=", 0.25)}


def get(options: Namespace, cluster: Cluster, connections: int) -> Figures:
    expect(cluster.call(0, "kv/put", key=encode("key"), value=encode("v" * VALUE_BYTES)), "a put failed")
    return load(options, cluster, "range key --consistency l", options.requests, connections)


def ranges(options: Namespace) -> Iterator[Row]:
    for connections in (1, options.clients):
        results = Comparison(options, partial(get, connections=connections))
        yield {"connections": connections, **results.ratio("requests/s", ">=", 2)}


def watch_latency(options: Namespace, cluster: Cluster) -> Figures:
    report = benchmark(options, cluster.endpoints[cluster.leader()], f"watch-latency --put-total {options.events}")
    percentiles = re.findall(r" 99% in (\S+) secs", report)
    expect(len(percentiles) == 2, "too few --events for a 99th percentile")
    return {"put p99, ms": float(percentiles[0]) * 1e3, "event p99, ms": float(percentiles[1]) * 1e3}


def watches(options: Namespace) -> Iterator[Row]:
    results = Comparison(options, watch_latency)
    yield results.ratio("event p99, ms", "<=", 1)
    yield {"figure": "put p99, ms", **results.summary("put p99, ms")}


MEMORY = {"resident, MiB": "VmRSS:", "without mapped files, MiB": "RssAnon:", "peak, MiB": "VmHWM:"}


def memory_when_full(options: Namespace, cluster: Cluster) -> Figures:
    put(options, cluster, options.keys, options.keys, 1)
    statuses = [Path(f"/proc/{process.pid}/status").read_text() for process in cluster.running.values()]
    return {name: max(int(status.split(field)[1].split()[0]) for status in statuses) / 1024
            for name, field in MEMORY.items()}


def memory(options: Namespace) -> Iterator[Row]:
    results = Comparison(options, memory_when_full, rounds=1)
    return ({"keys": options.keys, **results.ratio(name, "<=", 1)} for name in MEMORY)


def write_pause(_: Namespace, cluster: Cluster) -> Figures:
    """Probes do not wait for each other, so one that is lost with the leader does not add its timeout."""
    def probe(node: int) -> None:
        if cluster.call(node, "kv/put", key=encode("probe")):
            resumed.set()

    resumed, leader = Event(), cluster.leader()
    expect(cluster.call(leader, "kv/put", key=encode("before")), "a put failed")
    time.sleep(0.5 + random.random() / 2)  # anywhere between two heartbeats
    with ThreadPoolExecutor(max_workers=900) as probes:
        killed = time.monotonic()
        cluster.kill(leader)
        survivors = list(cluster.running)
        while not resumed.is_set() and time.monotonic() < killed + 10:
            probes.submit(probe, random.choice(survivors))
            resumed.wait(PROBE_SECONDS)
        pause = time.monotonic() - killed
        kept = cluster.call(survivors[0], "kv/range", key=encode("before")).get("kvs")
        for node in survivors:  # ends the remaining probes
            cluster.kill(node)
    expect(resumed.is_set() and kept, "writes did not resume, or an acknowledged one is lost")
    return {"pause": pause * 1e3}


def failover(options: Namespace) -> Iterator[Row]:
    results = Comparison(options, write_pause)
    for name, pauses in (("median", results.summary("pause")), ("longest", results.summary("pause", max))):
        yield {"figure": f"{name} pause, ms", **pauses, **verdict(pauses["synod"], "<=", 50)}


SECTIONS = {section.__name__: section for section in (puts, ranges, watches, memory, failover)}


def main() -> None:
    parser = ArgumentParser(prog="./dev bench etcd", description=__doc__, allow_abbrev=False)
    parser.add_argument("--quick", action="store_true", help="small default sizes, to check that everything runs")
    sizes = {"rounds": 3, "clients": 50, "requests": 20_000, "events": 300, "keys": 100_000}
    if "--quick" in sys.argv:
        sizes |= {"rounds": 1, "requests": 1000, "events": 120, "keys": 1000}
    options = parse_options(parser, SECTIONS, ("synod", "etcd", "benchmark"), sizes)
    sys.exit(run_sections(options, SECTIONS, {"etcd": version_of(options.etcd)}))


if __name__ == "__main__":
    main()
