# SPDX-License-Identifier: BSL-1.0
"""The directories and the backups that releases wrote in tests/packaging/compatibility/etcd_fixtures.py."""

import base64
import subprocess

from etcd_fixture import PROGRAM, EtcdTest, Member, b64
from server_support import ROOT

REVISION = 13
# Value, create revision, mod revision, version and lease.
KEYS = {
    "log/b": (b"\0\xff", 10, 10, 1, 0),
    "log/key": (b"new", 8, 9, 2, 2),
    "snapshot/b": (b"\0\xff", 4, 4, 1, 0),
    "snapshot/key": (b"new", 2, 3, 2, 1),
}


def stored_keys(node: Member, revision: int = 0) -> dict[str, tuple[object, ...]]:
    numbers = ("create_revision", "mod_revision", "version", "lease")
    response = node.call("/kv/range", key=b64("log/"), range_end=b64("t"), revision=revision)
    return {
        base64.b64decode(item["key"]).decode(): (
            base64.b64decode(item.get("value", "")),
            *(int(item.get(name, 0)) for name in numbers),
        )
        for item in response["kvs"]
    }


class Stored(EtcdTest):
    release = "32f306fa"

    def unpack(self) -> Member:
        archive = ROOT / f"tests/packaging/compatibility/fixtures/{self.release}-etcd.tar.gz"
        subprocess.run(["tar", "-xzf", archive], cwd=self.folder, check=True)
        return self.member()

    def check_contents(self, node: Member) -> None:
        self.assertEqual(stored_keys(node), KEYS)
        self.assertEqual(node.call("/lease/leases")["leases"], [{"ID": "1"}, {"ID": "2"}])
        for lease, place in enumerate(("snapshot", "log"), 1):
            found = node.call("/lease/timetolive", ID=lease, keys=True)
            self.assertEqual((found["grantedTTL"], found["keys"]), ("1000000", [b64(f"{place}/key")]))

    def check_history(self, node: Member) -> None:
        self.assertIn("compacted", node.call("/kv/range", key=b64("log/key"), revision=2)["message"])
        self.assertEqual(stored_keys(node, 3), {"snapshot/key": KEYS["snapshot/key"]})
        self.assertEqual(stored_keys(node, 4)["snapshot/a"], KEYS["snapshot/b"])
        self.assertEqual(stored_keys(node, 6)["snapshot/revoked"], (b"", 6, 6, 1, 11))
        self.assertEqual(stored_keys(node, 8)["log/key"], (b"old", 8, 8, 1, 0))
        self.assertEqual(stored_keys(node, 10), {**KEYS, "log/a": KEYS["log/b"]})
        self.assertEqual(stored_keys(node, 12), {**KEYS, "log/revoked": (b"", 12, 12, 1, 12)})

    def test_directory(self) -> None:
        node = self.unpack()
        node.data = self.folder / "data"
        alarm = {"memberID": "7", "alarm": "NOSPACE"}
        # The second start follows a crash, and the third an orderly stop.
        for start, end in enumerate((node.kill, node.stop, node.kill), 1):
            node.start()
            self.check_contents(node)
            self.check_history(node)
            self.assertEqual(node.call("/maintenance/alarm").get("alarms"), [alarm] if start == 1 else None)
            node.call("/maintenance/alarm", action="DEACTIVATE", **alarm)
            header = node.put("written", "value")["header"]
            self.assertEqual(int(header["revision"]), REVISION + start)
            self.assertEqual(header["cluster_id"], (self.folder / "cluster-id").read_text())
            end()

    def test_backup(self) -> None:
        node = self.unpack()
        restore = [PROGRAM.with_name("synod-log"), "restore", "--etcd", self.folder / "etcd.backup"]
        subprocess.run([*restore, node.data, node.peers], check=True, capture_output=True)
        node.start()
        self.check_contents(node)
        self.assertGreater(int(node.put("written", "value")["header"]["revision"]), REVISION)


class StoredBy1a226ec5(Stored):
    release = "1a226ec5"


class StoredByCf587d5(Stored):
    release = "cf587d5"
