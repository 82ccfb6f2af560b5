# SPDX-License-Identifier: BSL-1.0
"""redis-py's Lock, default pipeline and WATCH, unchanged, while leaders are killed."""

import pathlib
import sys
import threading
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from harness.case import Context, case
from harness.outcome import Skipped, expect_equal, say, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[4]
sys.path += map(
    str, ROOT.glob("build/venv/lib/*/site-packages")
)  # where ./dev installs it
try:
    import redis
except ImportError:
    redis = None


def locked_increment(client: redis.Redis) -> None:
    with client.lock("py:lock", timeout=60, sleep=0.005, blocking_timeout=30) as lock:
        value = int(client.get("locked_increment") or 0)
        lock.extend(1)
        lock.reacquire()
        client.set("locked_increment", value + 1)


def pipelined_increment(client: redis.Redis) -> None:
    first, second = (
        client.pipeline().incr("pipelined_increment").incr("py:twin").execute()
    )
    expect_equal(first, second, "two counters of one transaction")


def watched_increment(client: redis.Redis) -> None:
    def body(pipe: redis.client.Pipeline) -> None:
        value = int(pipe.get("watched_increment") or 0)
        pipe.multi()
        pipe.set("watched_increment", value + 1)

    client.transaction(body, "watched_increment")


WORKLOADS = (locked_increment, pipelined_increment, watched_increment)


def run_across(
    fault: Callable[[], None], addresses: list[tuple[str, int]]
) -> list[str]:
    """Runs each workload at each address. Returns the name of every completed operation."""
    stop, completed = threading.Event(), []

    def repeat(workload: Callable, address: tuple[str, int]) -> None:
        with redis.Redis(*address, socket_timeout=30) as client:
            while not stop.wait(0.005):
                workload(client)
                completed.append(workload.__name__)

    def has_progressed(since: int) -> bool:
        counts = Counter(completed[since:])
        return any(each.done() for each in running) or all(
            counts[each.__name__] >= 20 for each in WORKLOADS
        )

    with ThreadPoolExecutor(len(WORKLOADS) * len(addresses)) as pool:
        running = [
            pool.submit(repeat, each, address)
            for each in WORKLOADS
            for address in addresses
        ]
        try:
            wait_until(lambda: has_progressed(0), 30, "progress before the fault")
            fault()
            before = len(completed)
            wait_until(lambda: has_progressed(before), 30, "progress after the fault")
        finally:
            stop.set()
    for each in running:
        each.result()
    return completed


@case(seconds=120, requests=0)
def redis_py(context: Context) -> None:
    """redis-py's Lock and transactions see no error at the surviving nodes, and count exactly"""
    if redis is None:
        raise Skipped("redis-py is not installed")
    with context.cluster() as cluster:
        cluster.timeout_options = ["--request-timeout-ms", "20000"]
        cluster.start()
        counts: Counter[str] = Counter()
        for _ in range(context.rounds(2, 5)):
            leader = cluster.wait_leader()
            counts.update(
                run_across(
                    leader.kill, [node.client for node in cluster.followers(leader)]
                )
            )
            leader.start()
            cluster.wait_caught_up()
        for name, count in counts.items():
            expect_equal(int(leader.ask("GET", name, timeout=20)), count, name)
        say(str(dict(counts)))
