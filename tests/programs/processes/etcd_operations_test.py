# SPDX-License-Identifier: BSL-1.0
"""Options, data directories, alarms and backups."""

import shutil
import subprocess

from etcd_fixture import PROGRAM, EtcdTest, Member, b64
from server_support import PATIENCE, ROOT, eventually, free_ports
from server_support import PROGRAM as SERVER

NO_SPACE = "etcdserver: mvcc: database space exceeded"


class Operations(EtcdTest):
    def assert_exits(self, node: Member, code: int, cause: str, *options: object) -> None:
        node.spawn(*options)
        self.assertEqual(node.process.wait(PATIENCE), code, node.log())
        self.assertIn(cause, node.log())

    def test_bad_options(self) -> None:
        retention = "--auto-compaction-retention"
        for options in [
            ("--advertise-client-url", "localhost:2379"),
            ("--advertise-client-url", "http://"),
            ("--client-cert-auth", "true"),
            ("--cluster", "c" * 58),
            ("--max-request-bytes", "3M"),
            (retention, "5m", "--auto-compaction-mode", "revision"),
            *((retention, text) for text in ("", "1d", "1h30", "-1", "4000000000")),
        ]:
            with self.subTest(options):
                self.assert_exits(self.member(), 2, options[0], *options)

    def test_the_two_servers_reject_each_other(self) -> None:
        if not SERVER.exists():
            self.skipTest("synod-server is not built")
        peers = "1=127.0.0.1:{},2=127.0.0.1:{}".format(*free_ports(2))
        nodes = etcd, redis = [self.member(node=n, peers=peers) for n in (1, 2)]
        redis.program = SERVER
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_for("another cluster")
        etcd.program, redis.program = SERVER, PROGRAM
        for node in nodes:
            node.stop()
            self.assert_exits(node, 3, "(etcd)")

    def test_recovery_from_a_full_quota(self) -> None:
        node = self.start("--quota-mib", 1)
        eventually(lambda: node.put("key", "x" * 300_000).get("message") == NO_SPACE)
        self.assertEqual(node.call("/maintenance/alarm")["alarms"], [{"memberID": "1", "alarm": "NOSPACE"}])
        self.assertIn("ALARM NOSPACE", node.http("/health")[1])
        self.assertEqual(node.http("/health?exclude=NOSPACE")[0], 200)
        self.assertTrue(node.is_ready())
        deleted = node.call("/kv/deleterange", key=b64("key"))
        node.call("/kv/compaction", revision=deleted["header"]["revision"])
        self.assertIn("header", node.call("/maintenance/defragment"))
        self.assertIn("header", node.put("key", "small"))
        self.assertNotIn("alarms", node.call("/maintenance/alarm"))
        self.assertLess(int(node.call("/maintenance/status")["dbSize"]), 100_000)

    def test_a_manual_alarm(self) -> None:
        node = self.start()
        alarm = {"memberID": "7", "alarm": "NOSPACE"}
        for action, error in (("ACTIVATE", NO_SPACE), ("DEACTIVATE", None)):
            self.assertEqual(node.call("/maintenance/alarm", action=action, **alarm)["alarms"], [alarm])
            self.assertEqual(node.put("key", "value").get("message"), error)
            self.assertIn("header", node.call("/kv/deleterange", key=b64("key")))
        self.assertEqual(node.call("/maintenance/alarm", action="ACTIVATE", alarm="CORRUPT")["code"], 12)

    def test_backup_and_restore(self) -> None:
        node = self.start("--backup-dir", self.folder)
        large = "x" * 1_500_000
        node.put("key", large)
        self.assertEqual(node.call("/synod/backup", name="../up")["code"], 3)
        path = node.call("/synod/backup", name="daily")["path"]
        self.assertEqual(node.call("/synod/backup", name="daily")["code"], 9)
        copy = self.member(node=5)
        restore = [PROGRAM.with_name("synod-log"), "restore", path, copy.data, copy.peers]
        self.assertIn(b"a backup of 'synod-etcd'", subprocess.run(restore, check=False, capture_output=True).stderr)
        subprocess.run([*restore, "--etcd"], check=True, capture_output=True)
        copy.start()
        self.assertTrue(copy.get("key") == large)
        self.assertIn("--backup-dir", copy.call("/synod/backup", name="daily")["message"])

    def test_stored_data(self) -> None:
        node = self.member()
        shutil.unpack_archive(ROOT / "tests/packaging/compatibility/fixtures/etcd-1.tar.gz", node.data)
        node.start()
        for lease, place in enumerate(("snapshot", "log"), 1):
            self.assertEqual(node.get(place), "new")
            self.assertEqual(node.get(place, revision=4 * lease - 2), "old")
            self.assertIsNone(node.get(place + "-deleted"))
            self.assertEqual(node.call("/lease/timetolive", ID=lease, keys=True)["keys"], [b64(place)])
        self.assertIn("compacted", node.call("/kv/range", key=b64("log"), revision=1)["message"])
        self.assertEqual(node.call("/maintenance/alarm")["alarms"][0]["memberID"], "7")
