# SPDX-License-Identifier: BSL-1.0
"""Three nodes of any of the servers, on loopback."""

import re
import subprocess
from pathlib import Path
from tempfile import mkdtemp
from typing import Self

from harness.outcome import expect, wait_until  # type: ignore[import-not-found]
from harness.processes import end, free_ports, spawn  # type: ignore[import-not-found]
from targets import metrics

MIB = 1 << 20
PATIENCE = 300  # seconds; enough for unoptimized programs
IDS = (1, 2, 3)


class Nodes:
    def __init__(self, program: Path, work: Path, *options: object, data_limit_mib: int = 0) -> None:
        self.program, self.options = program, options
        self.launcher = ["prlimit", f"--data={data_limit_mib * MIB}", "--"] if data_limit_mib else []
        self.folder = Path(mkdtemp(prefix=f"{program.name}-", dir=work))
        self.ports, self.peers, self.status = (dict(zip(IDS, free_ports(3), strict=True)) for _ in range(3))
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.check_running()
        finally:
            for process in self.running.values():
                end(process)

    def check_running(self) -> None:
        for node, process in self.running.items():
            if process.poll() is not None:
                expect(False, f"node {node} exited with {process.returncode}: {self.log(node)[-300:]}")

    def address(self, node: int) -> tuple[str, int]:
        return "127.0.0.1", self.ports[node]

    def endpoint(self, node: int) -> str:
        return f"127.0.0.1:{self.ports[node]}"

    def log(self, node: int) -> str:
        return (self.folder / f"{node}.log").read_text()

    def start(self, *nodes: int) -> None:
        """Returns once they respond."""
        peers = ",".join(f"{node}=127.0.0.1:{port}" for node, port in self.peers.items())
        for node in nodes:
            command = [self.program, "--id", node, "--peers", peers, "--data", self.folder / str(node),
                       "--listen", self.endpoint(node), "--status", f"127.0.0.1:{self.status[node]}", *self.options]
            self.running[node] = spawn(command, self.folder / f"{node}.log", inside=self.launcher)
        for node in nodes:
            self.metrics(node)

    def stop(self, *nodes: int, gracefully: bool = False) -> None:
        self.check_running()
        for node in nodes:
            status = end(self.running.pop(node), PATIENCE if gracefully else 0)
            expect(status == 0 or not gracefully, f"node {node} exited with {status} after SIGTERM")

    def metrics(self, node: int) -> dict[str, int]:
        """Without the prefix `synod_`."""
        def read() -> list[tuple[str, str]]:
            self.check_running()
            return re.findall(r"(?m)^synod_(\w+) (\d+)$", metrics(f"127.0.0.1:{self.status[node]}"))

        return {name: int(value) for name, value in wait_until(read, PATIENCE, f"node {node} has metrics")}

    def each(self, metric: str) -> list[int]:
        return [self.metrics(node)[metric] for node in self.running]

    def leader(self) -> int:
        """Waits until the running nodes agree on one of them."""
        def agreed() -> int:
            named = set(self.each("leader"))
            return named.pop() if len(named) == 1 and named <= set(self.running) else 0

        return int(wait_until(agreed, PATIENCE, "all nodes know the leader", every=0.1))

    def catch_up(self, at_least: int = 0) -> int:
        """Waits until all running nodes have applied what is committed, and returns that index."""
        index = max(at_least, *self.each("committed_index"))
        wait_until(lambda: min(self.each("applied_index")) >= index, PATIENCE, f"all nodes apply {index}", every=0.1)
        return index

    def memory_mib(self, field: str, *nodes: int) -> float:
        """The largest VmHWM or VmRSS among the nodes."""
        texts = [Path(f"/proc/{self.running[node].pid}/status").read_text() for node in nodes]
        self.check_running()
        return max(int(text.split(f"{field}:")[1].split()[0]) for text in texts) / 1024
