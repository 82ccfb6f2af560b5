# SPDX-License-Identifier: BSL-1.0
"""rolling_upgrade.py WORK BIN: upgrades clusters of cf587d5 node by node, under load.

WORK keeps the programs that this script builds; BIN has today's synod-server.
"""

import contextlib
import subprocess
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from release_build import ReleaseWithApps
from server_process import cluster, free_ports, start_all, wait_until

WORK, BIN = Path(sys.argv.pop(1)).resolve(), Path(sys.argv.pop(1)).resolve()
OLD = ReleaseWithApps(WORK, "cf587d5")
STEPS = [(0, "new"), (0, "old"), (0, "new"), (1, "new"), (2, "new")]  # with one rollback


def git(*words):
    return subprocess.check_output(["git", *words], text=True).strip()


def ask(client, line):
    print(line, file=client.stdin, flush=True)
    return client.stdout.readline().strip()


@contextlib.contextmanager
def load(*writers):
    """Calls each writer in a loop. Yields their results, and a function that waits for more."""
    results = [[] for _ in writers]
    stop = threading.Event()

    def run(write, into):
        while not stop.is_set():
            if (result := write()) is not None:
                into.append(result)

    def progress():
        for each in results:
            goal = len(each) + 200
            wait_until(lambda each=each, goal=goal: len(each) > goal, "more writes")

    with ThreadPoolExecutor(len(writers)) as pool:
        running = pool.map(run, writers, results)
        try:
            yield results, progress
        finally:
            stop.set()
            list(running)


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def spawn(self, *words):
        with (self.folder / "output").open("a") as output:
            pipe = subprocess.PIPE
            process = subprocess.Popen(list(map(str, words)), stdin=pipe, stdout=pipe, stderr=output, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def upgrade_service(self, kind):
        today = ReleaseWithApps(WORK, git("stash", "create") or git("rev-parse", "HEAD"))
        programs = {"old": OLD.writer("upgrade_roles"), "new": today.writer("upgrade_roles")}
        addresses = [f"127.0.0.1:{port}" for port in free_ports(6)]
        peers = ",".join(f"{n + 1}={addresses[n + 3]}" for n in range(3))
        nodes = {}

        def restart(n, version, max_names=4):
            if n in nodes:
                self.assertIsNone(nodes[n].poll(), (self.folder / "output").read_text())
                nodes[n].kill()
                nodes[n].wait()
            nodes[n] = self.spawn(programs[version], kind, addresses[n], n + 1, peers, self.folder / str(n), max_names)

        for n in range(3):
            restart(n, "old")
        old, new, admin = (self.spawn(programs[v], kind, ",".join(addresses[:3])) for v in ("old", "new", "new"))
        # Topics with the same first letter are in one shard.
        for topic in ("a1", "a2", "a3", "a4"):
            self.assertEqual(ask(admin, f"produce {topic}"), "1")
        self.assertIn("too many", ask(admin, "produce a5"))
        with load(lambda: ask(old, "produce a1"), lambda: ask(new, "produce a2")) as (results, progress):
            for n, version in STEPS:
                progress()
                self.assertIn("some node does not know", ask(admin, "limit 9"))
                self.assertEqual([ask(admin, f"{verb} a3") for verb in ("delete", "produce")], ["done", "1"])
                restart(n, version)
            wait_until(lambda: ask(admin, "limit 4") == "done", "the new protocol")
            for n, max_names in enumerate((1, 9, 2)):
                restart(n, "new", max_names)
                warning = f"is 4 in the cluster; this node's initial value {max_names}"
                wait_until(lambda text=warning: text in (self.folder / "output").read_text(), "a warning")
                progress()
        for offsets in results:
            self.assertEqual(offsets, [str(n + 2) for n in range(len(offsets))])
        self.assertEqual([ask(old, f"{verb} a3") for verb in ("delete", "produce")], ["done", "2"])
        self.assertIn("too many", ask(old, "produce a5"))
        self.assertEqual([ask(admin, "limit 5"), ask(old, "produce a5")], ["done", "1"])
        self.assertEqual([node.poll() for node in nodes.values()], [None] * 3)

    def test_plain_service(self):
        self.upgrade_service("plain")

    def test_sharded_service(self):
        self.upgrade_service("sharded")

    def test_server(self):
        programs = {"old": OLD.server(), "new": BIN / "synod-server"}
        nodes = self.enterContext(cluster(programs["old"], self.folder, 3))
        start_all(nodes)

        def increment(node):
            with contextlib.suppress(OSError, RuntimeError):
                return node.call("EVAL", "return redis.call('INCR', 'n')", 0)
            return None

        with load(*(lambda node=node: increment(node) for node in nodes)) as (results, progress):
            for n, version in STEPS:
                progress()
                self.assertEqual(nodes[n].status("protocol_version"), "8")
                nodes[n].stop()
                nodes[n].command[0] = str(programs[version])
                start_all([nodes[n]])
            progress()
        for values in results:
            self.assertEqual(values, sorted(values))
        values = [value for each in results for value in each]
        self.assertEqual(len(values), len(set(values)))
        for node in nodes:
            self.assertGreaterEqual(int(node.call("GET", "n")), max(values))
            self.assertEqual(node.status("protocol_version"), "9")


unittest.main()
