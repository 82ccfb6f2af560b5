# SPDX-License-Identifier: BSL-1.0
"""A large RocksDB state survives kills, is copied to a new node, and is backed up and restored.

    run.py PROGRAM [MEGABYTES]      4000 by default; needs eight times as much free disk
"""

import collections
import contextlib
import pathlib
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import time

MAX_RESIDENT_MIB = 512
LEDGERS = range(10, 100)


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Node:
    peak_mib = 0

    def __init__(self, program, root, number):
        self.program, self.number = program, number
        self.directory = root / str(number)
        self.address = f"{number}=127.0.0.1:{free_port()}"
        self.process = None

    def start(self, peers, *more):
        """Returns the seconds until it has opened its log and its database."""
        began = time.monotonic()
        listed = ",".join(each.address for each in peers)
        with self.directory.with_suffix(".txt").open("a") as log:
            self.process = subprocess.Popen(
                [self.program, str(self.number), listed, self.directory, *more],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1,
            )
        assert self.receive() == "started"
        return time.monotonic() - began

    def send(self, line):
        self.process.stdin.write(line + "\n")

    def receive(self):
        line = self.process.stdout.readline()
        assert line, self.directory.with_suffix(".txt").read_text()[-3000:]
        return line.strip()

    def ask(self, line):
        self.send(line)
        return self.receive()

    def status(self):
        applied, installs, _ = map(int, self.ask("status").split())
        return applied, installs

    def kill(self):
        if self.process is None or self.process.poll() is not None:
            return
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        Node.peak_mib = max(Node.peak_mib, int(status.split("VmHWM:")[1].split()[0]) >> 10)
        self.process.kill()
        self.process.wait()


def until(condition, seconds=900):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "timed out"
        time.sleep(0.2)


class Scenario:
    def __init__(self, nodes, megabytes):
        self.nodes, self.megabytes = nodes, megabytes
        self.random = random.Random(1)
        self.acknowledged = set()
        self.tokens = 0

    def next_token(self):
        self.tokens += 1
        return f"{LEDGERS[self.tokens % len(LEDGERS)]}.{self.tokens}"

    def append(self, node, meanwhile=lambda: None):
        token = self.next_token()
        node.send(f"append {token}")
        meanwhile()
        if node.receive() == "done":
            self.acknowledged.add(token)

    def fill_under_kills(self, group):
        for each in group:
            each.start(group)
        restarts = []
        for number in range(self.megabytes):
            writer, victim = self.random.sample(group, 2)
            until(lambda: writer.ask(f"fill {number}") == "done")  # noqa: B023
            if self.random.randrange(self.megabytes // 30) != 0:
                self.append(writer)
                continue
            pause = self.random.random() / 200
            self.append(writer, lambda: (time.sleep(pause), victim.kill()))  # noqa: B023
            restarts.append((number, victim.start(group)))
        for quarter in range(4):
            times = sorted(took for at, took in restarts if 4 * at // self.megabytes == quarter)
            if times:
                print(f"quarter {quarter + 1}: {len(times)} kills, median restart {times[len(times) // 2]:.2f} s")

    def verify(self, node):
        found = collections.Counter(token for each in LEDGERS for token in node.ask(f"get {each}").split(","))
        del found[""], found["nothing"]
        assert set(found.values()) == {1}, "a call was applied twice"
        assert self.acknowledged <= found.keys(), "an acknowledged call was lost"
        until(lambda: node.ask(f"check {self.megabytes - 1}") == "equal", 60)
        assert all(node.ask(f"check {number}") == "equal" for number in range(self.megabytes))

    def copy_to(self, newcomer, group):
        peers = [*group, newcomer]
        newcomer.start(peers, "join")

        def has_loaded_some():
            self.append(group[0])
            with contextlib.suppress(FileNotFoundError):
                tables = newcomer.directory.glob("database/*.sst")
                return sum(each.stat().st_size for each in tables) > self.megabytes * 100_000
            return False

        until(has_loaded_some)
        newcomer.kill()
        print(f"killed while loading; the next start took {newcomer.start(peers, 'join'):.0f} s")
        goal = group[0].status()[0]
        until(lambda: newcomer.status()[0] >= goal)

    def run(self, backup):
        *group, newcomer, restored = self.nodes
        yield "fill", lambda: self.fill_under_kills(group)
        yield "verify", lambda: [self.verify(each) for each in group]
        yield "copy", lambda: self.copy_to(newcomer, group)
        yield "verify", lambda: self.verify(newcomer)
        yield "backup", lambda: newcomer.ask(f"backup {backup}")
        for each in [*group, newcomer]:
            each.kill()
            shutil.rmtree(each.directory)
        yield "restore", lambda: restored.start([restored], backup)
        yield "verify", lambda: self.verify(restored)


def main(program, megabytes="4000"):
    with tempfile.TemporaryDirectory() as folder:
        nodes = [Node(program, pathlib.Path(folder), number) for number in range(1, 6)]
        scenario = Scenario(nodes, int(megabytes))
        try:
            for name, step in scenario.run(f"{folder}/backup"):
                began = time.monotonic()
                step()
                print(f"{name}: {time.monotonic() - began:.0f} s", flush=True)
        finally:
            for each in nodes:
                each.kill()
    print(f"{len(scenario.acknowledged)} acknowledged calls applied once; at most {Node.peak_mib} MiB resident")
    return Node.peak_mib > MAX_RESIDENT_MIB


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
