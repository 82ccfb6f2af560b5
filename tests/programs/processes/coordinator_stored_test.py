# SPDX-License-Identifier: BSL-1.0
"""The directories and the backups that releases wrote in tests/packaging/compatibility/coordinator_fixtures.py."""

import subprocess

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, ROOT

PLACES = ("snapshot", "log")
HOUR_MS = 3_600_000


class Stored(CoordinatorTest):
    release = "1a226ec5"
    cause = "unknown"  # of a dead letter

    def setUp(self):
        super().setUp()
        archive = ROOT / f"tests/packaging/compatibility/fixtures/{self.release}-coordinator.tar.gz"
        subprocess.run(["tar", "-xzf", archive], cwd=self.folder, check=True)

    def rows(self, command, columns):
        return [tuple(row[name] for name in columns.split()) for row in self.json(*command.split())]

    def offsets(self, topic):
        return [row["offset"] for row in self.json("queues", "peek", topic)]

    def check_locks(self, place):
        self.assertEqual(
            self.rows(f"locks list {place}", "name state permits host process value"),
            [
                (place, "holding", "all", "", "", "proclaimed"),
                (place, "waiting", "all", "", "", "w"),
                (f"{place}/forced", "delayed", "all", "", "", ""),
                (f"{place}/owned", "holding", "all", "east", "a[1]", ""),
                (f"{place}/owned", "waiting", "all", "west", "b[2]", ""),
                (f"{place}/pool", "holding", "2", "", "", ""),
            ],
        )
        self.assertRegex(self.json("locks", "list", f"{place}/owned")[0]["since"], "^2023-11-14.22:13:20")

    def check_queues(self, place):
        counts = "group depth backlog in_flight delayed dead_letters dropped waiters"
        for topic, expected in {
            place: [("audit", 7, 7, 0, 0, 0, 0, 0), ("workers", 7, 5, 1, 1, 1, 0, 0)],
            f"{place}/idle": [("workers", 0, 0, 0, 0, 0, 0, 1)],
            f"{place}/later": [("workers", 2, 2, 0, 1, 0, 0, 0)],
            f"{place}/capped": [("workers", 3, 3, 1, 0, 0, 1, 0)],
        }.items():
            self.assertEqual(self.rows(f"queues list {topic}", counts), expected, topic)
        self.assertEqual(self.rows(f"queues dead-letters {place} workers", "offset key body"), [(2, "b", "dead")])
        self.assertEqual(self.rows(f"queues peek {place}/later", "offset body"), [(1, "later"), (2, "now")])
        self.assertEqual(self.offsets(f"{place}/capped"), [1, 2, 4])

    def check_contents(self):
        for place in PLACES:
            self.check_locks(place)
            self.check_queues(place)
            keys = [(f"{place}/atomic", "fenced"), (f"{place}/b", "2"), (f"{place}/key", "new")]
            self.assertEqual(self.rows(f"store get --prefix {place}", "key value"), keys)
            instances = [("first", 2.5, "east", "blue"), ("second", 1, "west", "green")]
            self.assertEqual(self.rows(f"registry list {place}", "address weight zone metadata"), instances)
        limits = dict(self.rows("limits", "name value"))
        self.assertEqual((limits["locks.max_waiters"], limits["queues.max_names"]), (77, 77))

    def test_dead_letters(self):
        (self.folder / "node-1").rename(self.folder / "1")
        self.start()
        place = PLACES[0]
        self.assertEqual(self.rows(f"queues dead-letters {place} workers", "time cause reason"), [("", self.cause, "")])
        self.ctl("queues", "discard", place, "workers", 1, code=1)
        self.assertEqual(self.json("queues", "discard", place, "workers", "--all"), {"discarded": 1})
        self.assertEqual(self.json("queues", "dead-letters", place, "workers"), [])
        self.assertEqual(self.json("queues", "replay", PLACES[1], "workers", 2, 2), {"replayed": 1})

    def test_directory(self):
        (self.folder / "node-1").rename(self.folder / "1")
        node = self.start()
        # The second start follows a crash, and the third an orderly stop.
        for start, end in enumerate((subprocess.Popen.kill, subprocess.Popen.terminate), 1):
            self.check_contents()
            self.assertEqual(self.json("store", "put", "written", "value"), {"revision": 17 + start})
            end(node)
            node.wait(PATIENCE)
            node = self.start()
        self.check_contents()

    def test_state_that_no_query_returns(self):
        (self.folder / "node-1").rename(self.folder / "1")
        self.start()
        for place in PLACES:
            self.assertEqual(self.json("queues", "produce", f"{place}/gone", "body"), {"offset": 3})
            # Retention drops the message that was returned, and then continues after the one in flight.
            for kept in ([2, 4, 5], [2, 5, 6]):
                self.ctl("queues", "produce", f"{place}/capped", "body")
                self.assertEqual(self.offsets(f"{place}/capped"), kept)
            self.ctl("locks", "release", f"{place}/owned", "--now")
            self.assertEqual(self.rows(f"locks list {place}/owned", "state host"), [("holding", "west")])

    def test_backup(self):
        restore = [BIN / "synod-log", "restore", "--coordinator", "coordinator.backup", "1", f"1={self.peers[1]}"]
        subprocess.run(restore, cwd=self.folder, check=True, capture_output=True)
        self.start()
        self.check_contents()
        self.assertGreater(self.json("store", "put", "written", "value")["revision"], 17)


class StoredBy32f306fa(Stored):
    """It also has version 2 of the queues."""

    release = "32f306fa"
    cause = "given_up"

    def check_queues(self, place):
        super().check_queues(place)
        topic = f"{place}/retried"
        self.assertEqual(self.rows(f"queues list {topic}", "backlog delayed dead_letters"), [(1, 1, 1)])
        settings = self.json("queues", "configure", topic)
        self.assertEqual((settings["backoff_ms"], settings["max_backoff_ms"]), (500 * HOUR_MS, 900 * HOUR_MS))
        [letter] = self.json("queues", "dead-letters", topic, "workers")
        self.assertEqual((letter["body"], letter["cause"], letter["reason"]), ("dead", "given_up", "no such user"))
        self.assertRegex(letter["time"], "^2023-11-14.22:13:2")

    def test_retention_spares_messages_that_are_not_due(self):
        (self.folder / "node-1").rename(self.folder / "1")
        self.start()
        for place in PLACES:
            self.ctl("queues", "produce", f"{place}/due", "body")
            self.assertEqual(self.offsets(f"{place}/due"), [1, 3])
