# SPDX-License-Identifier: BSL-1.0
"""Fills a cluster, installs a snapshot and restarts, under the memory limit of the sizing rule."""

import time
from argparse import Namespace
from collections.abc import Iterator
from pathlib import Path

from budget_nodes import IDS, MIB, PATIENCE, Nodes
from budget_writers import Writer
from harness.outcome import expect, say, wait_until  # type: ignore[import-not-found]
from sections import verdict  # type: ignore[import-not-found]
from targets import Row

WARNING = "ulimit -d allows"


def check_warning(program: Path, work: Path) -> None:
    """Not in tests/programs/processes, since sanitizers cannot run under RLIMIT_DATA."""
    with Nodes(program, work, "--memory-mib", 512, data_limit_mib=256) as nodes:
        nodes.start(1)
        wait_until(lambda: f"{WARNING} 256 MiB, but these settings may need 512 MiB" in nodes.log(1), 10,
                   "a warning about ulimit -d")


def fill(nodes: Nodes, writer: Writer, size_mib: int) -> None:
    writer.node = nodes.leader()
    largest, grown_at = 0, time.monotonic()
    while True:
        errors = writer.write()
        now = nodes.metrics(writer.node)
        if errors and now["over_quota"]:
            break
        if now["state_bytes"] > largest:
            largest, grown_at = now["state_bytes"], time.monotonic()
        expect(largest < size_mib * MIB, "the quota is not enforced")
        expect(time.monotonic() < grown_at + PATIENCE, f"the state stays at {largest} bytes: {errors}")
        if errors:
            time.sleep(0.05)
    nodes.catch_up()
    writer.save()


def empty(nodes: Nodes, writer: Writer) -> None:
    writer.node = nodes.leader()
    writer.delete_all()
    wait_until(lambda: not any(nodes.each("over_quota")), PATIENCE, "deleting everything frees the quota", every=0.1)


def outrun_stopped_node(nodes: Nodes, writer: Writer, size_mib: int) -> None:
    """Replaces the state until no running node has the entries that the stopped one needs."""
    index = nodes.catch_up()
    for _ in range(8):
        empty(nodes, writer)
        fill(nodes, writer, size_mib)
        if min(nodes.each("compacted_index")) > index + 1:
            return
    expect(False, f"the log still holds entry {index}, after the state was replaced eight times")


def memory(program: str, kind: type[Writer], value_bytes: int, options: Namespace) -> Iterator[Row]:
    allowance_mib = 32 * options.scale
    size_mib = 112 + 4 * allowance_mib
    check_warning(options.programs / program, options.work)
    with Nodes(options.programs / program, options.work, "--memory-mib", size_mib, data_limit_mib=size_mib) as nodes:
        def measure(phase: str, factor: float, extra_mib: int, *which: int) -> Row:
            peak = nodes.memory_mib("VmHWM", *which)
            fullest = max(map(nodes.metrics, which), key=lambda each: each["state_bytes"] / each["quota_bytes"])
            saved, quota = fullest["state_bytes"] / MIB, fullest["quota_bytes"] / MIB
            state = saved + allowance_mib - quota  # the quota is the allowance less the overhead in memory
            say(f"{program}, {phase}: {saved:.1f} MiB of a quota of {quota:.1f} MiB; peak {peak:.0f} of {size_mib} MiB")
            expect(peak <= size_mib, f"{phase}: a peak of {peak:.0f} MiB with --memory-mib {size_mib}")
            expect(saved <= 1.1 * quota, f"{phase}: the state exceeds its quota by {saved / quota - 1:.1%}")
            return {"memory_in_MiB": phase, "limit": size_mib, "quota": quota, "saved_state": saved,
                    "state_in_memory": state, **verdict(peak, "<=", round(factor * state + extra_mib))}

        nodes.start(*IDS)
        writer = kind(nodes, value_bytes)
        fill(nodes, writer, size_mib)
        expect(WARNING not in nodes.log(1), "a warning about a sufficient ulimit -d")
        yield measure("peak while filling", 1.5, 64, *IDS)

        follower = min(set(IDS) - {nodes.leader()})
        nodes.stop(follower, gracefully=True)
        outrun_stopped_node(nodes, writer, size_mib)
        nodes.start(follower)
        index = nodes.catch_up()
        wait_until(lambda: nodes.metrics(follower)["snapshots_installed_total"], 10, "a snapshot is installed")
        yield measure("peak while running", 1.5, 64, *set(IDS) - {follower})
        yield measure("peak while installing", 2.2, 0, follower)
        expect(not any(nodes.each("snapshots_failed_total")), "a snapshot failed")

        nodes.stop(*IDS)
        nodes.start(*IDS)
        nodes.leader()
        nodes.catch_up(index)
        yield measure("peak at restart", 1.5, 64, *IDS)

        empty(nodes, writer)
        time.sleep(12)  # the heap is trimmed at least every ten seconds
        expect(nodes.memory_mib("VmHWM", *IDS) <= size_mib, f"deleting took more than --memory-mib {size_mib}")
        yield {"memory_in_MiB": "after deleting", "limit": size_mib, **verdict(nodes.memory_mib("VmRSS", *IDS), "<=", 64)}
