# SPDX-License-Identifier: BSL-1.0
"""Measures many groups per process against their targets and dragonboat. See README.md for the method."""

import os
import random
import sys
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from statistics import median

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("benchmarks/cluster", "benchmarks/coordination", "tests/programs/cluster")]

from harness.outcome import Failure  # type: ignore[import-not-found]  # noqa: E402
from harness.processes import cpu_seconds, open_files, resident_bytes  # type: ignore[import-not-found]  # noqa: E402
from nodes import Cluster, dragonboat, synod  # noqa: E402
from sections import parse_options, run_sections, verdict  # type: ignore[import-not-found]  # noqa: E402

Row = dict[str, object]


def idle_cost(options: Namespace, starting: AbstractContextManager[Cluster], seconds: float) -> dict[str, float]:
    """Of the worst process, once all groups are asleep or have had the time to."""
    with starting as cluster:
        cluster.settle()
        pids = [node.process.pid for node in cluster.nodes]
        start, before = time.monotonic(), {pid: cpu_seconds(pid) for pid in pids}
        time.sleep(seconds)
        return {"% of a core": 100 * max(cpu_seconds(pid) - before[pid] for pid in pids) / (time.monotonic() - start),
                "MiB": max(map(resident_bytes, pids)) / 2**20,
                "threads": max(len(os.listdir(f"/proc/{pid}/task")) for pid in pids),
                "descriptors": max(map(open_files, pids)),
                "groups created": cluster.groups,
                "groups asleep": cluster.asleep(),
                "groups with a leader": len({group for led in cluster.leads() for group in led})}


def idle(options: Namespace) -> Iterator[Row]:
    one = idle_cost(options, synod(options, 1), 0.1)
    ours = idle_cost(options, synod(options, options.idle_groups), 4 * options.seconds)
    theirs = idle_cost(options, dragonboat(options, options.idle_groups, log_on_disk=False), 4 * options.seconds)
    limits = {"% of a core": 1, "MiB": 300, "threads": one["threads"], "descriptors": one["descriptors"]}
    for name, value in ours.items():
        target = ("<=", limits[name]) if name in limits else (">=", options.idle_groups)
        row: Row = {"per_process": name, "synod": value, "dragonboat": theirs[name]}
        yield row if name == "groups created" else row | verdict(value, *target)


def writes(options: Namespace) -> Iterator[Row]:
    many, transactions = f"{options.groups} groups", "two-shard transactions"
    with (synod(options, options.groups) as ours, synod(options, 1) as one, synod(options, 1, "plain") as plain,
          dragonboat(options, options.groups) as theirs):
        if theirs.groups != ours.groups:
            raise Failure("dragonboat did not create all groups; raise --patience")
        loads = {many: (ours, "write"), transactions: (ours, "transact"), "one shard": (one, "write"),
                 "unsharded service": (plain, "write"), "dragonboat": (theirs, "write")}
        rates: dict[str, list[float]] = {name: [] for name in loads}
        for _ in range(1 + options.rounds):  # the first warms up
            for name, (cluster, workload) in random.sample(list(loads.items()), len(loads)):
                rates[name].append(cluster.rate(workload, options.callers, options.seconds))
        for cluster in (ours, one, plain, theirs):
            cluster.verify()
    for name, baseline, target in ((many, "one shard", 0.5), (many, "unsharded service", 0.6),
                                   (many, "dragonboat", 8), (transactions, many, 0.25)):
        rate, baseline_rate = median(rates[name][1:]), median(rates[baseline][1:])
        yield {"load": name, "callers": options.callers, "per_second": rate, "baseline": baseline,
               "baseline_per_second": baseline_rate, **verdict(rate / baseline_rate, ">=", target)}


def recovery(options: Namespace, cluster: Cluster) -> tuple[Row, float | None]:
    """Kills a node. Returns the milliseconds until each group that it led has taken a write, unless patience ends."""
    if not cluster.settle() and not cluster.has_leaders():
        return {"result": "did not elect all leaders"}, None
    victim, led = min(zip(cluster.nodes, cluster.leads(), strict=True),
                      key=lambda each: (not each[1], abs(len(each[1]) - options.led_groups)))
    row: Row = {"groups": cluster.groups, "asleep": cluster.asleep(), "led_by_killed_node": len(led)}
    cluster.nodes.remove(victim)
    start = time.monotonic()
    victim.process.kill()
    cluster.nodes[0].send("touch", victim.id, *led)
    if not cluster.nodes[0].responds_within(options.patience):
        return row | {"result": f"> {options.patience * 1000:.0f}"}, None
    elapsed_ms = (time.monotonic() - start) * 1000
    if cluster.record(cluster.nodes[0].receive()) != len(led):
        raise Failure("a group was not written to")
    cluster.verify(led)
    return row | {"result": elapsed_ms}, elapsed_ms


def failover(options: Namespace) -> Iterator[Row]:
    with synod(options, 3 * options.led_groups) as ours:
        row, elapsed_ms = recovery(options, ours)
    if elapsed_ms is None:
        raise Failure(f"synod did not recover within --patience: {row}")
    yield {"ms_until_all_are_writable": "synod", **row, **verdict(elapsed_ms, "<=", 250)}
    with dragonboat(options, 3 * options.led_groups) as theirs:
        yield {"ms_until_all_are_writable": "dragonboat", **recovery(options, theirs)[0]}


def main() -> None:
    sections = {section.__name__: section for section in (idle, writes, failover)}
    sizes = {"rounds": 3, "seconds": 1.0, "callers": 256, "groups": 128, "idle-groups": 10_000, "led-groups": 1000,
             "patience": 20.0}
    parser = ArgumentParser(prog="./dev bench sharding", description=__doc__)
    options = parse_options(parser, sections, ("synod", "dragonboat"), sizes)
    if options.groups < 2:
        parser.error("--groups must be at least 2")
    modules = (Path(__file__).parent / "dragonboat" / "go.mod").read_text().split()
    sys.exit(run_sections(options, sections, {"dragonboat": modules[modules.index("github.com/lni/dragonboat/v4") + 1]}))


if __name__ == "__main__":
    main()
