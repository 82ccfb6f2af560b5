# SPDX-License-Identifier: BSL-1.0
"""A large state survives kills, is copied to a new node, and is backed up and restored. Then an existing
database of that size is adopted, copied to two nodes and migrated, under load.

    run.py PROGRAM [MEGABYTES [DATABASE...]]      1000 and all three by default; needs eight times as much free disk
"""

import collections
import contextlib
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "programs/cluster"))
from harness.processes import free_ports  # noqa: E402

MAX_RESIDENT_MIB = 512
LEDGERS = range(10, 100)


class Node:
    peak_mib = 0

    def __init__(self, program, root, number):
        self.program, self.number = program, number
        self.directory = root / str(number)
        self.address = f"{number}=127.0.0.1:{free_ports(1)[0]}"
        self.process = None
        self.version = 0

    def start(self, peers, *more):
        """Returns the seconds until it has opened its log and its database."""
        began = time.monotonic()
        listed = ",".join(each.address for each in peers)
        with self.directory.with_suffix(".txt").open("a") as log:
            self.process = subprocess.Popen(
                [*self.program, str(self.version), str(self.number), listed, self.directory, *more],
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

    def tokens_in(self, ledger):
        """Repeats a read that fails, as it does if a migration outlasts its timeout."""
        end = time.monotonic() + 900
        while not re.fullmatch(r"nothing|(\d+\.\d+,)+", response := self.ask(f"get {ledger}")):
            print(f"a read at node {self.number} failed: {response[:200]}", flush=True)
            assert time.monotonic() < end, "timed out"
            time.sleep(1)
        return response.split(",")[:-1]

    def status(self):
        applied, installs, verified = map(int, self.ask("status").split())
        return applied, installs, verified

    def size_of(self, pattern):
        with contextlib.suppress(FileNotFoundError):
            return sum(each.stat().st_size for each in self.directory.glob(pattern))
        return 0

    def kill(self):
        if self.process is None or self.process.poll() is not None:
            return
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        field = "RssAnon:" if "lmdb" in self.program else "VmHWM:"  # LMDB maps its file
        Node.peak_mib = max(Node.peak_mib, int(status.split(field)[1].split()[0]) >> 10)
        self.process.kill()
        self.process.wait()


def until(condition, seconds=900, pause=0.2):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "timed out"
        time.sleep(pause)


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

    def under_load(self, node, condition):
        until(lambda: self.append(node) or condition(), pause=0.01)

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
        found = collections.Counter(token for each in LEDGERS for token in node.tokens_in(each))
        assert set(found.values()) == {1}, f"a call was applied twice: {found.most_common(3)}"
        assert self.acknowledged <= found.keys(), "an acknowledged call was lost"
        until(lambda: node.ask(f"check {self.megabytes - 1}") == "equal", 60)
        assert all(node.ask(f"check {number}") == "equal" for number in range(self.megabytes))

    def copy_to(self, newcomer, group):
        peers = [*group, newcomer]
        newcomer.start(peers, "join")

        self.under_load(group[0], lambda: newcomer.size_of("log/snapshot-*") > self.megabytes * 400_000)
        newcomer.kill()
        kept = newcomer.size_of("log/snapshot-*")
        newcomer.start(peers, "join")
        assert newcomer.size_of("log/snapshot-*") >= kept, "the transfer began again"
        self.under_load(group[0], lambda: newcomer.size_of("database/*") > self.megabytes * 100_000)
        newcomer.kill()
        print(f"killed while loading; the next start took {newcomer.start(peers, 'join'):.0f} s")
        goal = group[0].status()[0]
        until(lambda: newcomer.status()[0] >= goal)

    def grow(self, group):
        for size in (2, 3):
            group[size - 1].start(group[:size], "join")
            self.under_load(group[0], lambda: group[size - 1].status()[1] == 1)  # noqa: B023

    def migrate(self, group):
        writer, victim, _ = group
        for each in group:
            self.append(writer)
            each.kill()
            each.version = 1
            each.start(group)

        def interrupt():
            until(lambda: "migrat" in victim.directory.with_suffix(".txt").read_text(), pause=0.01)
            victim.kill()
            victim.start(group)

        self.append(writer, interrupt)
        migrated = victim.status()[0]
        self.under_load(writer, lambda: all(each.status()[0] > migrated + 100 for each in group))

    def compare(self, group):
        """A restart ends the pause between state checks."""
        for each in group:
            each.kill()
        for each in group:
            each.start(group)
        applied = group[0].status()[0]
        until(lambda: all(each.status()[2] > applied for each in group))

    def adopt(self):
        group = self.nodes[:3]
        create = [*group[0].program, "create", str(self.megabytes), group[0].directory]
        yield "create", lambda: subprocess.run(create, check=True)
        yield "adopt", lambda: group[0].start(group[:1])
        yield "copy twice", lambda: self.grow(group)
        yield "migrate", lambda: self.migrate(group)
        yield "verify", lambda: [self.verify(each) for each in group]
        yield "compare", lambda: self.compare(group)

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


def run_scenario(program, megabytes, adopts):
    with tempfile.TemporaryDirectory() as folder:
        nodes = [Node(program, pathlib.Path(folder), number) for number in range(1, 6)]
        scenario = Scenario(nodes, int(megabytes))
        try:
            for name, step in scenario.adopt() if adopts else scenario.run(f"{folder}/backup"):
                began = time.monotonic()
                step()
                print(f"{name}: {time.monotonic() - began:.0f} s", flush=True)
        finally:
            for each in nodes:
                each.kill()
    print(f"{len(scenario.acknowledged)} acknowledged calls applied once; at most {Node.peak_mib} MiB resident")


def main(program, megabytes="1000", *databases):
    for database in databases or ("rocksdb", "sqlite", "lmdb"):
        print(f"== {database}", flush=True)
        for adopts in (False, True):
            run_scenario([program, database], megabytes, adopts)
    return Node.peak_mib > MAX_RESIDENT_MIB


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
