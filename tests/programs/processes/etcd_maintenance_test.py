# SPDX-License-Identifier: BSL-1.0
"""What operators ask of synod-etcd: hashes, snapshots, the state of authentication, and metrics."""

import base64
import hashlib
import json
import re
import subprocess

from etcd_fixture import PROGRAM, EtcdTest, b64
from server_support import ROOT, eventually

LOG_TOOL = PROGRAM.with_name("synod-log")


def metric(node, pattern):
    return float(re.search(rf"^{pattern} (\S+)$", node.http("/metrics")[1], re.MULTILINE)[1])


class Maintenance(EtcdTest):
    def test_members_hash_one_revision_alike(self):
        nodes = self.start_cluster()
        for key in "abc":
            revision = nodes[0].put(key, key * 200_000)["header"]["revision"]
        latest = nodes[0].put("c", "changed")["header"]["revision"]

        def hash_at(node, at):
            self.assertEqual(node.get("c"), "changed")
            return node.call("/maintenance/hashkv", revision=at)

        hashes = {hash_at(node, revision)["hash"] for node in nodes}
        self.assertEqual(len(hashes), 1)
        self.assertNotIn(hash_at(nodes[1], 0)["hash"], hashes)
        self.assertIn("future revision", hash_at(nodes[0], 99)["message"])
        nodes[0].call("/kv/compaction", revision=latest)
        self.assertIn("compacted", hash_at(nodes[0], revision)["message"])
        self.assertEqual(nodes[0].etcdctl("endpoint", "hashkv").returncode, 0)

    def test_a_followers_snapshot_has_every_acknowledged_write(self):
        leader, follower, _ = self.start_cluster()
        leader.put("key", "value")
        lines = follower.http("/v3/maintenance/snapshot", "{}")[1].splitlines()
        data = b"".join(base64.b64decode(json.loads(each)["result"]["blob"]) for each in lines)
        self.assertEqual(len(data) % 512, 32)
        self.assertEqual(hashlib.sha256(data[:-32]).digest(), data[-32:])
        file = self.folder / "snapshot.db"
        file.write_bytes(data)
        self.assertEqual(self.restore(file).get("key"), "value")
        for damaged in data[:-1], data[:-512], data[:100] + b"?" + data[101:]:
            file.write_bytes(damaged)
            done = subprocess.run([LOG_TOOL, "verify", file], check=False, capture_output=True)
            self.assertEqual(done.returncode, 1)

    def test_stored_snapshot(self):
        copy = self.restore(ROOT / "tests/packaging/compatibility/fixtures/etcdctl-snapshot-1.db")
        self.assertEqual(copy.get("key"), "value")

    def restore(self, file):
        copy = self.member()
        restore = [LOG_TOOL, "restore", file, copy.data, copy.peers, "--etcd"]
        subprocess.run(restore, check=True, capture_output=True)
        copy.start()
        return copy

    def test_authentication_is_off(self):
        node = self.start()
        self.assertEqual(set(node.call("/auth/status")), {"header", "authRevision"})
        refused = node.call("/auth/authenticate", name="root", password="x")
        self.assertEqual(refused["message"], "etcdserver: authentication is not enabled")
        self.assertEqual(node.etcdctl("--user=root:x", "put", "k", "v").stdout, "OK\n")

    def test_the_metrics_of_the_standard_alerts_move(self):
        leader, node, other = self.start_cluster("--request-timeout-ms=1000")
        node.put("key", "value")
        node.call("/kv/put", key=b64(""))
        put = '{grpc_code="%s",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}'
        for code in "OK", "InvalidArgument":
            self.assertEqual(metric(node, "grpc_server_handled_total" + put % code), 1)
        for name in "etcd_disk_wal_fsync_duration_seconds_count", "process_open_fds":
            self.assertGreater(metric(node, name), 0)
        changes = metric(node, "etcd_server_leader_changes_seen_total")
        leader.kill()
        eventually(lambda: metric(node, "etcd_server_leader_changes_seen_total") > changes)
        lost = f'etcd_network_peer_sent_failures_total{{To="{leader.id}"}}'
        eventually(lambda: metric(node, lost) > 0)
        eventually(lambda: f'synod_node_down{{node="{leader.id}"}} 1\n' in node.http("/metrics")[1])
        self.assertEqual(metric(node, "synod_nodes"), 3)
        eventually(lambda: metric(node, "synod_ready") == 1)
        other.kill()
        self.assertIn("code", node.put("key", "lost"))
        self.assertEqual(metric(node, "etcd_server_proposals_failed_total"), 1)
        eventually(lambda: metric(node, "synod_ready") == 0)
