# SPDX-License-Identifier: BSL-1.0
"""synod-etcd's Lease service, and the limits of its store."""

import json
import time
import unittest
from typing import Any

from etcd_fixture import EtcdTest, Member, b64
from server_support import eventually


def brief(response: dict[str, Any]) -> object:
    """An error's code and text, or the revision and the other fields."""
    if "code" in response:
        return response["code"], response["message"].removeprefix("etcdserver: ")
    return int(response.pop("header")["revision"]), response


def keep_alive(node: Member, ids: list[int]) -> list[object]:
    body = node.http(
        "/v3/lease/keepalive", "\n".join(json.dumps({"ID": n}) for n in ids)
    )[1]
    return [brief(json.loads(line)["result"]) for line in body.splitlines()]


class LeaseTest(EtcdTest):
    def test_responses(self) -> None:
        node = self.start()

        def check(method: str, *wanted: object, **request: object) -> None:
            self.assertEqual(brief(node.call("/lease/" + method, **request)), wanted)

        check("grant", 1, {"ID": "1", "TTL": "9000000000"}, ID=1, TTL=9_000_000_000)
        check("grant", 1, {"ID": "-5", "TTL": "600"}, ID=-5, TTL=600)
        check("grant", 9, "lease already exists", ID=-5, TTL=60)
        for ttl in (9_000_000_001, 18_446_744_075, 2**63 - 1):
            check("grant", 11, "too large lease TTL", ID=1, TTL=str(ttl))
        check("leases", 1, {"leases": [{"ID": "-5"}, {"ID": "1"}]})
        for key in "ab":
            node.put(key, "v", lease=-5)
        found = node.call("/kv/lease/timetolive", ID=-5, keys=True)
        self.assertEqual(
            (found["grantedTTL"], sorted(found["keys"])), ("600", [b64("a"), b64("b")])
        )
        self.assertIn(int(found["TTL"]), range(500, 600))
        self.assertNotIn("keys", node.call("/lease/timetolive", ID=-5))
        self.assertEqual(keep_alive(node, [-5]), [(3, {"ID": "-5", "TTL": "600"})])
        check("revoke", 4, {}, ID=-5)
        self.assertIsNone(node.get("a"))
        check("revoke", 5, "requested lease not found", ID=-5)
        check("revoke", 5, "requested lease not found")
        check("timetolive", 4, {"ID": "-5", "TTL": "-1"}, ID=-5, keys=True)
        self.assertEqual(keep_alive(node, [-5]), [(4, {"ID": "-5"})])
        check("revoke", 4, {}, ID=1)
        for ttl in (-1, 0, 1):
            granted = node.call("/lease/grant", TTL=ttl)
            self.assertEqual((granted["TTL"], int(granted["ID"]) > 0), ("2", True))

    def test_renewal_and_expiry_after_a_leader_change(self) -> None:
        leader, node, _ = self.start_cluster()
        node.call("/lease/grant", ID=70, TTL=600)
        began = time.monotonic()
        node.put("short", "v", lease=node.call("/lease/grant", TTL=2)["ID"])
        leader.kill()
        eventually(lambda: node.get("short", serializable=True) is None)
        self.assertGreater(time.monotonic() - began, 1.9)
        self.assertLess(int(node.call("/lease/timetolive", ID=70)["TTL"]), 599)

        node.call("/lease/grant", ID=1000, TTL=600)
        ids = list(range(1, 300))  # several windows
        wanted = [
            (3, {"ID": str(n)} | ({"TTL": "600"} if n == 70 else {})) for n in ids
        ]
        self.assertEqual(keep_alive(node, ids), wanted)
        self.assertEqual(
            node.call("/lease/leases")["leases"], [{"ID": "1000"}, {"ID": "70"}]
        )


class StoreLimitsTest(EtcdTest):
    def test_largest_values_replicate_and_survive_a_restart(self) -> None:
        _, node, absent = self.start_cluster()
        absent.kill()
        old, new = (letter * (1536 * 1024 - 100) for letter in "ab")
        node.put("k", old)
        put = {"request_put": {"key": b64("k"), "value": b64(new), "prev_kv": True}}
        done = node.call(
            "/kv/txn", success=[put, {"request_range": {"key": b64("k")}}]
        )["responses"]
        self.assertTrue(done[0]["response_put"]["prev_kv"]["value"] == b64(old))
        self.assertTrue(done[1]["response_range"]["kvs"][0]["value"] == b64(new))
        node.stop()
        for each in (node, absent):
            each.start()
            eventually(each.is_ready)
            self.assertTrue(each.get("k", revision=2) == old)

    def test_periodic_compaction(self) -> None:
        node = self.start("--auto-compaction-retention", "1s")
        node.put("k", "old")
        began = time.monotonic()
        node.put("k", "new")
        eventually(lambda: "code" in node.call("/kv/range", key=b64("k"), revision=2))
        self.assertGreater(time.monotonic() - began, 0.9)
        self.assertEqual(node.get("k", revision=3), "new")

    def test_deleting_and_compacting_frees_the_quota(self) -> None:
        node = self.start("--quota-mib", 1)
        node.call("/lease/grant", ID=1, TTL=600)
        node.put("k", "v" * 1_400_000, lease=1)
        full = (8, "mvcc: database space exceeded")
        eventually(lambda: brief(node.call("/lease/grant", TTL=600)) == full)
        self.assertEqual(keep_alive(node, [1]), [(2, {"ID": "1", "TTL": "600"})])
        self.assertEqual(brief(node.call("/lease/revoke", ID=1)), (3, {}))
        self.assertEqual(brief(node.put("k", "v")), full)
        node.call("/kv/compaction", revision=3)
        eventually(lambda: "header" in node.put("k", "v"))


if __name__ == "__main__":
    unittest.main()
