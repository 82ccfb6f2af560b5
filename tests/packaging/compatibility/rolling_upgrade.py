# SPDX-License-Identifier: BSL-1.0
"""Upgrades clusters of a release node by node, under load, with one rollback.

Builds only the release's programs; see release_build.py. Further arguments go to unittest.
"""

import argparse
import contextlib
import re
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from payment_cluster import PaymentCluster, ProcessCase, ask
from release_build import FIXTURES, LAST_RELEASE, ReleaseWithSchemas
from server_process import cluster, free_addresses, http_text, start_all, wait_until

STEPS = [(0, "new"), (0, "old"), (0, "new"), (1, "new"), (2, "new")]  # with one rollback
WRITES_PER_STEP = 50


def protocol_of(tree):
    header = next((tree / "include").rglob("protocol_version.hpp")).read_text()
    return int(re.search(r" protocol_version = (\d+);", header)[1])


@contextlib.contextmanager
def load(*writers):
    """Calls each writer in a loop. Yields their results, and a function that waits for more."""
    results = [[] for _ in writers]
    stop = threading.Event()

    def run(write, into):
        while not stop.is_set():
            if (result := write()) is not None:
                into.append(result)
            else:
                stop.wait(0.02)

    def progress():
        for each, goal in [(each, len(each) + WRITES_PER_STEP) for each in results]:
            wait_until(lambda each=each, goal=goal: len(each) > goal, "more writes")

    with ThreadPoolExecutor(len(writers)) as pool:
        running = pool.map(run, writers, results)
        try:
            yield results, progress
        finally:
            stop.set()
            list(running)


class Upgrade(ProcessCase):
    # Each by "old" and "new".
    roles: dict[str, Path]
    servers: dict[str, Path]
    protocols: dict[str, int]

    def upgrade_service(self, kind):
        addresses = free_addresses(9)
        clients, status = addresses[:3], addresses[6:]
        peers = ",".join(f"{n + 1}={addresses[n + 3]}" for n in range(3))
        nodes, versions = {}, {}

        def restart(n, version, max_names=4):
            versions[n] = version
            if n in nodes:
                self.assertIsNone(nodes[n].poll(), self.output())
                nodes[n].kill()
                nodes[n].wait()
            data = self.folder / str(n)
            nodes[n] = self.spawn(self.roles[version], kind, clients[n], n + 1, peers, data, max_names, status[n])

        def wait_for_protocol(version):
            line = f"\nsynod_protocol_version {self.protocols[version]}\n"
            for address in status if kind == "plain" else ():  # a sharded node has no such metric
                wait_until(lambda address=address: line in http_text(address, "/metrics"), line.strip())

        def wait_for_limits():
            wait_until(lambda: ask(admin, "limit 4") == "done", "a protocol with limits")

        def recreate_topic(client):
            self.assertEqual(ask(client, "delete a3"), "done")
            return int(ask(client, "produce a3"))

        for n in range(3):
            restart(n, "old")
        old, new, admin = (self.spawn(self.roles[v], kind, ",".join(clients)) for v in ("old", "new", "new"))
        wait_for_limits()
        # Topics with the same first letter are in one shard.
        for topic in ("a1", "a2", "a3", "a4"):
            self.assertEqual(ask(admin, f"produce {topic}"), "1")
        self.assertIn("too many", ask(admin, "produce a5"))
        offset = 1
        with load(lambda: ask(old, "produce a1"), lambda: ask(new, "produce a2")) as (results, progress):
            for n, version in STEPS:
                progress()
                wait_for_protocol("old")
                # An upgraded node rejects it until the last one is upgraded (docs/capacity.md), and any may lead.
                expected = "^done$|some node does not know" if "new" in versions.values() else "^done$"
                wait_until(lambda expected=expected: re.search(expected, ask(admin, "limit 4")), "a leader")
                offset += 1
                self.assertEqual(recreate_topic(admin), offset)
                restart(n, version)
            wait_for_protocol("new")
            wait_for_limits()
            for n, max_names in enumerate((1, 9, 2)):
                progress()
                restart(n, "new", max_names)
                warning = f"is 4 in the cluster; this node's initial value {max_names}"
                wait_until(lambda text=warning: text in self.output(), "a warning")
            progress()
        for offsets in results:
            self.assertEqual(offsets, [str(n + 2) for n in range(len(offsets))])
        self.assertEqual(recreate_topic(old), offset + 1)
        self.assertIn("too many", ask(old, "produce a5"))
        self.assertEqual([ask(admin, "limit 5"), ask(old, "produce a5")], ["done", "1"])
        self.assertEqual([node.poll() for node in nodes.values()], [None] * 3)

    def test_plain_service(self):
        self.upgrade_service("plain")

    def test_sharded_service(self):
        self.upgrade_service("sharded")

    def test_server(self):
        nodes = self.enterContext(cluster(self.servers["old"], self.folder, 3))
        options = ("--request-timeout-ms", "60000")
        start_all(nodes, *options)

        def increment(node):
            with contextlib.suppress(OSError, RuntimeError):
                return node.call("EVAL", "return redis.call('INCR', 'n')", 0)
            return None

        def wait_for_protocol(version):
            wanted = str(self.protocols[version])
            wait_until(lambda: all(node.status("protocol_version") == wanted for node in nodes), f"protocol {wanted}")

        with load(*(lambda node=node: increment(node) for node in nodes)) as (results, progress):
            for n, version in STEPS:
                progress()
                wait_for_protocol("old")
                nodes[n].stop()
                self.assertEqual(nodes[n].process.returncode, 0, self.output())
                nodes[n].command[0] = str(self.servers[version])
                start_all([nodes[n]], *options)
            wait_for_protocol("new")
            progress()
        for values in results:
            self.assertEqual(values, sorted(values))
        values = [value for each in results for value in each]
        self.assertEqual(len(values), len(set(values)))
        for node in nodes:
            self.assertGreaterEqual(int(node.call("GET", "n")), max(values))


class PaymentUpgrade(ProcessCase):
    """The releases have different default values, which must decide nothing."""

    roles: dict[str, Path]

    def upgrade(self, kind, verb="pay"):
        cluster = PaymentCluster(self, kind)
        fees = {"old": "5", "new": "7"}
        cluster.start(self.roles["old"], FEE=fees["old"])
        old, new = (cluster.client(self.roles[version], FEE=fee) for version, fee in fees.items())
        line = f"{verb} ann 5"
        local = []
        with load(lambda: ask(old, line), lambda: ask(new, line)) as (results, progress):
            for n, version in STEPS:
                progress()
                cluster.start(self.roles[version], n, FEE=fees[version])
                local += [ask(node, line) for node in cluster.nodes.values()]
                cluster.wait_until_ready()
            progress()
        receipts = local + results[0] + results[1]
        total = 5 * len(receipts)
        self.assertCountEqual(receipts, [f"{n + 5} 5" for n in range(0, total, 5)])
        cluster.start(self.roles["new"], FEE="11")
        cluster.wait_until_ready()
        self.assertEqual(cluster.totals(), {str(total)})
        cluster.start(self.roles["new"], 0, UNSIGNED="1")
        self.wait_for_output("is uint32 here, but int32")

    def test_plain_service(self):
        self.upgrade("plain")

    def test_sharded_service(self):
        self.upgrade("sharded", "transact")

    def test_disk_machine(self):
        self.upgrade("disk")

    def test_bootstrap_with_both_releases(self):
        for kind in ("plain", "sharded"):
            cluster = PaymentCluster(self, kind)
            cluster.start(self.roles["new"], 0)
            cluster.start(self.roles["old"], 1)
            self.assertEqual(ask(cluster.nodes[0], "pay ann 1"), "1 1")
            for n in (2, 1):
                cluster.wait_until_ready()
                cluster.start(self.roles["new"], n)
                self.assertEqual(cluster.totals(), {"1"})
            cluster.kill()

    def test_from_protocol_0(self):
        """A plain cluster of 0.3.0 stays there until all its nodes have started."""
        cluster = PaymentCluster(self, "plain")
        cluster.start(self.roles["old"], 0, 1)
        old = cluster.client(self.roles["old"])
        self.assertEqual(ask(old, "pay ann 1"), "1 1")
        self.assertIn("\nsynod_protocol_version 0\n", http_text(cluster.status[0], "/metrics"))
        for total, n in enumerate((1, 0, 2), 2):
            cluster.start(self.roles["new"], n)
            cluster.wait_until_ready()
            self.assertEqual(ask(old, "pay ann 1"), f"{total} 1")
            self.assertEqual(cluster.totals(), {str(total)})


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work", type=Path, help="keeps the release's programs")
    parser.add_argument("bin", type=Path, help="has today's synod-server and synod-*-roles")
    arguments, rest = parser.parse_known_args()
    roles, server = (arguments.bin.resolve() / name for name in ("synod-upgrade-roles", "synod-server"))
    for program in (roles, server):
        if not program.is_file():
            parser.error(f"{program} is missing; build the target {program.name}")
    release = ReleaseWithSchemas(arguments.work.resolve(), LAST_RELEASE)
    old_roles, old_server = release.upgrade_programs()
    Upgrade.roles, Upgrade.servers = {"old": old_roles, "new": roles}, {"old": old_server, "new": server}
    Upgrade.protocols = {"old": protocol_of(release.root), "new": protocol_of(FIXTURES.parents[3])}
    PaymentUpgrade.roles = {"old": release.writer("payment_roles"), "new": roles.with_name("synod-payment-roles")}
    unittest.main(argv=[sys.argv[0], *rest], defaultTest=["Upgrade", "PaymentUpgrade"])


if __name__ == "__main__":
    main()
