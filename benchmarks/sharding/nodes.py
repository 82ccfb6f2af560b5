# SPDX-License-Identifier: BSL-1.0
"""Three processes of either system. Each answers a line of input with a line of numbers, and exits when input ends.

leads                            the groups that the node leads
asleep                           how many of its replicas are asleep
count GROUP...                   the writes that these groups have applied, read linearizably
write CALLERS MS GROUP...        writes to random ones of these groups; responds with: done, unknown
transact CALLERS MS GROUP...     the same with transactions that also write to any other group (only synod)
touch DEAD_NODE GROUP...         the same with one write to each, all at once
grow GROUPS                      creates groups up to this number (only dragonboat)
"""

import json
import select
import subprocess
import time
from argparse import Namespace
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp

from harness.outcome import Failure  # type: ignore[import-not-found]
from harness.processes import end  # type: ignore[import-not-found]
from systems import three_addresses  # type: ignore[import-not-found]

RESPONSE_TIMEOUT_SECONDS = 60
SETTLE_SECONDS = 30


@dataclass
class Node:
    id: int
    process: subprocess.Popen[bytes]

    def send(self, *words: object) -> None:
        assert self.process.stdin is not None
        try:
            self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
            self.process.stdin.flush()
        except BrokenPipeError as error:
            raise Failure(f"{self.process.args!r} has exited") from error

    def responds_within(self, seconds: float) -> bool:
        assert self.process.stdout is not None
        return bool(select.select([self.process.stdout], [], [], seconds)[0])

    def receive(self, work_seconds: float = 0) -> list[int]:
        assert self.process.stdout is not None
        if not self.responds_within(work_seconds + RESPONSE_TIMEOUT_SECONDS):
            raise Failure(f"{self.process.args!r} does not respond")
        if not (line := self.process.stdout.readline()):
            raise Failure(f"{self.process.args!r} has exited")
        return list(map(int, line.split()))

    def request(self, *words: object) -> list[int]:
        self.send(*words)
        return self.receive()


def wait_until(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)
    return True


@dataclass
class Cluster:
    nodes: list[Node]
    groups: int
    done: int = 0
    unknown: int = 0

    def leads(self) -> list[list[int]]:
        return [node.request("leads") for node in self.nodes]

    def has_leaders(self) -> bool:
        return sorted(group for led in self.leads() for group in led) == list(range(self.groups))

    def asleep(self) -> int:
        return min(node.request("asleep")[0] for node in self.nodes)

    def grow(self, groups: int, seconds: float) -> None:
        """Stops short when the time is up: dragonboat takes quadratic time to create groups."""
        deadline = time.monotonic() + seconds
        while self.groups < groups and time.monotonic() < deadline:
            self.groups = min(groups, self.groups + 128)
            for node in self.nodes:
                node.send("grow", self.groups)
            for node in self.nodes:
                node.receive()

    def settle(self) -> bool:
        return wait_until(lambda: self.asleep() == self.groups and self.has_leaders(), SETTLE_SECONDS)

    def record(self, response: list[int], writes_each: int = 1) -> int:
        done, unknown = response
        self.done += done * writes_each
        self.unknown += unknown * writes_each
        return done

    def rate(self, workload: str, callers: int, seconds: float) -> float:
        """Operations per second. Each node gets its share of the callers, for the groups that it leads."""
        if not wait_until(self.has_leaders, RESPONSE_TIMEOUT_SECONDS):
            raise Failure("a group has no leader")
        leads = self.leads()
        leaders = [node for node, led in zip(self.nodes, leads, strict=True) for _ in led]
        homes = [leaders[caller * len(leaders) // callers] for caller in range(callers)]
        start = time.monotonic()
        for node, led in zip(self.nodes, leads, strict=True):
            node.send(workload, homes.count(node), round(seconds * 1000), *led)
        done = sum(self.record(node.receive(seconds), 2 if workload == "transact" else 1) for node in self.nodes)
        return done / (time.monotonic() - start)

    def verify(self, groups: list[int] | None = None) -> None:
        found, = self.nodes[0].request("count", *(groups or range(self.groups)))
        if not 0 < self.done <= found <= self.done + self.unknown:
            raise Failure(f"{found} writes applied, but {self.done} acknowledged and {self.unknown} unknown")


@contextmanager
def cluster(program: Path, folder: Path, data: Path, groups: int, *settings: object) -> Iterator[Cluster]:
    peers = ",".join(f"{i}={address}" for i, address in enumerate(three_addresses(), 1))
    with ExitStack() as running:
        nodes = []
        for i in (1, 2, 3):
            command = list(map(str, [program.resolve(), i, peers, data / str(i), groups, *settings]))
            with open(folder / f"{i}.log", "wb") as log:
                process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                           cwd=folder, process_group=0)
            running.callback(end, process)
            nodes.append(Node(i, process))
        yield Cluster(nodes, groups)


def synod(options: Namespace, groups: int, kind: str = "sharded") -> AbstractContextManager[Cluster]:
    folder = Path(mkdtemp(prefix="synod-", dir=options.work))
    return cluster(options.synod, folder, folder, groups, kind)


@contextmanager
def dragonboat(options: Namespace, groups: int, log_on_disk: bool = True) -> Iterator[Cluster]:
    folder = Path(mkdtemp(prefix="dragonboat-", dir=options.work))
    # Its queues are preallocated per group, so size them for the load. The send queue is shared by all groups.
    queue = max(16, 32 * options.callers // groups)
    settings = {"IncomingProposalQueueLength": queue, "ReceiveQueueLength": 2 * queue,
                "IncomingReadIndexQueueLength": 16, "SendQueueLength": max(2048, 4 * groups), "StreamConnections": 1}
    # By default it allocates 512 entries whenever a group has applied all of its own.
    settings |= {"InMemEntrySliceSize": max(4, queue // 16), "MinEntrySliceFreeSize": 1, "PendingProposalShards": 1}
    (folder / "dragonboat-soft-settings.json").write_text(json.dumps(settings))
    tick_ms = max(100, groups // 50)  # slow enough for two cores to carry the heartbeats until the groups sleep
    # It creates and syncs a directory for each group, which takes minutes on a disk.
    with TemporaryDirectory(prefix="synod-bench-", dir="/dev/shm") as memory:
        with cluster(options.dragonboat, folder, folder if log_on_disk else Path(memory), 1, tick_ms,
                     Path(memory) / "hosts") as running:
            running.grow(groups, options.patience)
            yield running
