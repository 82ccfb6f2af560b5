#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Starts today's synod-server on copies of the data directories in fixtures/."""

import argparse
import hashlib
import itertools
import shutil
import subprocess
import sys
import tempfile
import unittest
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from release_build import unpack
from server_fixtures import YEAR_9999
from server_process import Node, Reply, cluster, start_all, wait_until

FAST_ELECTIONS = ("--election-timeout-ms", "400", "--heartbeat-ms", "40", "--request-timeout-ms", "60000")
RELEASES = ("cf587d5", "1a226ec5", "32f306fa")  # those whose archives have the same contents
EXIT_COMMAND_LINE, EXIT_DATA = 2, 3
VALUES: dict[str, Reply] = {
    "binary": "".join(map(chr, range(256))),
    "empty": "",
    "text": "second",
    "number": "42",
    "once": "7",
    "ttl": "kept",
    "expiring": "x",
    "persisted": "x",
    "lock": "token",
    "absent": None,
    "deleted": None,
    "expired": None,
    "unlocked": None,
}


def file_hashes(directory: Path) -> dict[Path, str]:
    return {
        path: hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""
        for path in directory.rglob("*")
    }


class FixtureCase(unittest.TestCase):
    programs: Path

    def unpack(self, name: str, size: int = 1, inside: str = "") -> list[Node]:
        stack = ExitStack()
        self.addCleanup(stack.close)
        root = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        unpack(name, root)
        return stack.enter_context(cluster(self.programs / "synod-server", root / inside, size))

    def check_keys(self, node: Node, prefix: str) -> None:
        # A retry gets the stored response, and leaves the key `once` as it is.
        session = str(node.call("GET", f"{prefix}:session"))
        retry = ("SYNOD", "SESSION", "CALL", session, 1, 1, "INCRBY", f"{prefix}:once", 7)
        self.assertEqual(node.call(*retry), 7)
        with self.assertRaisesRegex(RuntimeError, "NOSESSION"):
            node.call("SYNOD", "SESSION", "KEEPALIVE", str(node.call("GET", f"{prefix}:closed")))
        self.check_values(node, prefix)

    def check_values(self, node: Node, prefix: str) -> None:
        self.assertEqual({key: node.call("GET", f"{prefix}:{key}") for key in VALUES}, VALUES)
        for key in ("ttl", "expiring", "lock"):
            self.assertIn(node.call("TTL", f"{prefix}:{key}"), range(86_100, 86_401))
        self.assertEqual(node.call("TTL", f"{prefix}:persisted"), -1)

    def check_batches(self, node: Node, prefix: str) -> None:
        self.assertEqual(node.call("GET", f"{prefix}:batch"), "50.5")
        self.assertEqual(node.call("EVALSHA", str(node.call("GET", f"{prefix}:script")), 0), prefix)

    def check_opens(self, nodes: list[Node], *options: str, later_commands: bool = False, batches: bool = False) -> None:
        """Checks the first start, a restart after a crash, and one from a new snapshot."""
        for start in (1, 2, 3):
            start_all(nodes, *FAST_ELECTIONS, *options)
            self.assertEqual(nodes[0].call("INCR", "starts"), start)
            for node in nodes:
                self.check_keys(node, "snapshot")
                self.check_keys(node, "log")
                self.assertEqual(node.call("DBSIZE"), 23 + 2 * later_commands + 4 * batches)
                if batches:
                    self.check_batches(node, "snapshot")
                    self.check_batches(node, "log")
                if later_commands:
                    self.assertEqual([node.call("GET", key) for key in "abc"], ["10", None, "3"])
                if start == 2:
                    node.take_snapshot()
            for node in nodes:
                node.kill()

    def check_with_batches(self, nodes: list[Node], *options: str) -> None:
        self.check_opens(nodes, *options, later_commands=True, batches=True)
        start_all(nodes, *FAST_ELECTIONS, *options)
        for node in nodes:
            self.assertEqual(node.status("cluster_id"), (node.data.parent / "cluster-id").read_text())
        for node in nodes:
            node.kill()

    def check_rejected(self, node: Node, text: str, *options: str, code: int = EXIT_DATA) -> None:
        before = file_hashes(node.data)
        status, output = node.run(*options)
        self.assertIn(text, output)
        self.assertNotIn("damaged", output)
        self.assertEqual(status, code)
        self.assertEqual(file_hashes(node.data), before)

    def show_log(self, node: Node) -> subprocess.CompletedProcess[str]:
        command = [str(self.programs / "synod-log"), "show", str(node.data)]
        return subprocess.run(command, capture_output=True, text=True, check=False)


class EveryBuild(FixtureCase):
    def test_file_log(self) -> None:
        [node] = self.unpack("server-file-log-1")
        self.assertIn("node 1 of cluster 'fixture'", self.show_log(node).stdout)
        self.check_opens([node], later_commands=True)

    def test_protocol_8(self) -> None:
        [node] = self.unpack("server-protocol-8")
        self.check_opens([node], later_commands=True)
        start_all([node])
        self.assertEqual(node.status("cluster_id"), (node.data.parent / "cluster-id").read_text())

    def test_released_clusters(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                self.check_with_batches(self.unpack(f"{release}-server", 3))

    def test_paxos_and_zab(self) -> None:
        for release, protocol in itertools.product(RELEASES[1:], ("paxos", "zab")):
            with self.subTest(release, protocol=protocol):
                self.check_with_batches(self.unpack(f"{release}-server-{protocol}"), "--protocol", protocol)

    def test_cluster_at_protocol_0(self) -> None:
        self.check_opens(self.unpack("32f306fa-protocol-0-server", 3)[:2], later_commands=True)

    def test_cluster_at_protocol_0_gets_its_last_node(self) -> None:
        nodes = self.unpack("32f306fa-protocol-0-server", 3)
        self.check_opens(nodes, later_commands=True)
        start_all(nodes, *FAST_ELECTIONS)
        for node in nodes:
            wait_until(partial(node.has_protocol, 10), "protocol 10")
            self.assertEqual(node.call("EVAL", "return redis.call('GET', 'log:text')", 0), "second")

    def test_era_and_joined_node(self) -> None:
        for release in RELEASES[1:]:
            with self.subTest(release):
                self.check_era_and_joined_node(self.unpack(f"{release}-server-restored", 2))

    def check_era_and_joined_node(self, nodes: list[Node]) -> None:
        for start in (1, 2):
            start_all(nodes, *FAST_ELECTIONS)
            self.assertEqual(nodes[1].call("INCR", "starts"), start)
            for node in nodes:
                for prefix in ("snapshot", "log"):
                    self.check_values(node, prefix)
                    self.check_batches(node, prefix)
                    self.assertEqual(node.call("EXPIRETIME", f"{prefix}:far"), YEAR_9999)
                    self.assertEqual(node.call("GET", f"{prefix}:math"), "0.8414709848078965")
                    self.assertEqual(node.call("GET", f"{prefix}:parts"), "last")
                self.assertEqual(node.status("members"), "voters 1 2")
                self.assertEqual(node.status("cluster_id"), node.data.with_name("cluster-id").read_text())
                # The era's floor is a time in microseconds.
                self.assertGreater(int(str(node.call("SYNOD", "SESSION", "OPEN", 1000))), 10**15)
            for node in nodes:
                node.kill()

    def test_released_backups(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                self.check_backup(*self.unpack(f"{release}-server"))

    def check_backup(self, node: Node) -> None:
        shutil.rmtree(node.data)
        restore = [self.programs / "synod-log", "restore", "--cluster", "fixture"]
        backup = node.data.with_name("server.backup")
        subprocess.run([*restore, backup, node.data, node.peers], stdout=subprocess.DEVNULL, check=True)
        start_all([node], *FAST_ELECTIONS)
        for prefix in ("snapshot", "log"):
            self.check_values(node, prefix)
            self.check_batches(node, prefix)
        self.assertEqual(node.call("DBSIZE"), 28)
        self.assertNotEqual(node.status("cluster_id"), node.data.with_name("cluster-id").read_text())
        self.assertEqual(node.call("INCR", "a"), 11)

    def test_newer_file_log(self) -> None:
        [node] = self.unpack("newer", inside="file-log")
        self.check_rejected(node, "file log format 99 is too new")
        self.assertIn("file log format 99 is too new", self.show_log(node).stderr)

    def test_newer_snapshot(self) -> None:
        [node] = self.unpack("newer", inside="file-snapshot")
        self.check_rejected(node, "snapshot format 99 is too new")

    def test_log_tool_names_rocksdb(self) -> None:
        [node] = self.unpack("server-rocksdb-2")
        self.assertIn("cannot read RocksDB", self.show_log(node).stderr)


class WithRocksDB(FixtureCase):
    def test_format_1(self) -> None:
        self.check_opens(self.unpack("server-rocksdb-1"))

    def test_format_2(self) -> None:
        self.check_opens(self.unpack("server-rocksdb-2"), later_commands=True)

    def test_releases(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                self.check_with_batches(self.unpack(f"{release}-server-rocksdb"))

    def test_format_1_cluster(self) -> None:
        self.check_opens(self.unpack("cluster-rocksdb-1", 3))

    def test_format_1_remembers_the_disks_of_peers(self) -> None:
        nodes = self.unpack("cluster-rocksdb-1", 3)
        start_all(nodes[:2], *FAST_ELECTIONS)
        nodes[2].data.rename(nodes[2].data.with_name("lost"))
        status, output = nodes[2].run()
        self.assertIn("another disk", output)
        self.assertEqual(status, EXIT_DATA)

    def test_format_1_cluster_can_change_members(self) -> None:
        nodes = self.unpack("cluster-rocksdb-1", 3)
        start_all(nodes, *FAST_ELECTIONS)
        wait_until(lambda: nodes[2].has_protocol(7), "protocol 7")
        follower = 2 if nodes[2].status("leader") == "1" else 1
        self.assertEqual(nodes[2].call("SYNOD", "REMOVE", follower), "OK")
        wait_until(lambda: str(follower) not in nodes[2].status("members"), "the removal")
        self.check_keys(nodes[2], "log")

    def test_format_1_stays_raft(self) -> None:
        [node] = self.unpack("server-rocksdb-1")
        status, output = node.run("--protocol", "zab")
        self.assertIn("another protocol", output)
        self.assertEqual(status, EXIT_DATA)

    def test_format_1_of_another_node(self) -> None:
        first, second, _ = self.unpack("cluster-rocksdb-1", 3)
        first.data.rename(first.data.with_name("aside"))
        second.data.rename(first.data)
        self.check_rejected(first, "belongs to node 2")

    def test_newer_formats(self) -> None:
        for kind in ("log", "snapshot"):
            [node] = self.unpack("newer", inside=f"rocksdb-{kind}")
            self.check_rejected(node, f"{kind} format 99 is too new")

    def test_interrupted_first_start(self) -> None:
        for store, first_file in (("files", "segment-1"), ("rocksdb", "CURRENT")):
            [node] = self.unpack("newer", inside="file-log")
            (node.data / "log/segment-1").unlink()  # leaves LOCK, which both stores create
            start_all([node], "--store", store, *FAST_ELECTIONS)
            self.assertTrue((node.data / "log" / first_file).exists())

    def test_unknown_kind_of_log(self) -> None:
        [node] = self.unpack("newer", inside="file-log")
        (node.data / "log/segment-1").rename(node.data / "log/journal")
        for store in ("files", "rocksdb"):
            self.check_rejected(node, "other files, such as journal", "--store", store)


class WithoutRocksDB(FixtureCase):
    def test_directory(self) -> None:
        for name in ("server-rocksdb-1", "server-rocksdb-2"):
            [node] = self.unpack(name)
            self.check_rejected(node, "built without RocksDB")
            self.check_rejected(node, "built without RocksDB", "--alone")

    def test_option(self) -> None:
        [node] = self.unpack("newer", inside="absent")
        self.check_rejected(node, "without RocksDB", "--store", "rocksdb", code=EXIT_COMMAND_LINE)
        self.assertFalse(node.data.exists())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="has synod-server and synod-log")
    parser.add_argument("--without-rocksdb", action="store_true", help="as the server was built")
    arguments = parser.parse_args()
    FixtureCase.programs = arguments.bin.resolve()
    cases = (EveryBuild, WithoutRocksDB if arguments.without_rocksdb else WithRocksDB)
    suite = unittest.TestSuite(map(unittest.defaultTestLoader.loadTestsFromTestCase, cases))
    return 0 if unittest.TextTestRunner(verbosity=2).run(suite).wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
