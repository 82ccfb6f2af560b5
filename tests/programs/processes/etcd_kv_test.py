# SPDX-License-Identifier: BSL-1.0
"""synod-etcd's KV service. The expectations in LikeEtcd are those of etcd 3.7."""

import base64
import json
import unittest

from etcd_fixture import EtcdTest, b64

ALL = {"key": b64("\0"), "range_end": b64("\0")}
A = {"key": b64("a")}
COMPACTED = "mvcc: required revision has been compacted"
FUTURE = "mvcc: required revision is a future revision"


def put(key, value="", **more):
    return {"request_put": {"key": b64(key), "value": b64(value), **more}}


def nested(*operations):
    return {"request_txn": {"success": list(operations)}}


def joined(response, field="key", items="kvs"):
    return "".join(
        base64.b64decode(kv.get(field, "")).decode() for kv in response.get(items, [])
    )


class LikeEtcd(EtcdTest):
    def setUp(self):
        super().setUp()
        self.node = self.start("--max-request-bytes", 100_000)
        for key, value in ("d1", "c4", "b2", "a3", "c0"):  # revisions 2 to 6
            self.node.put(key, value)

    def expect_error(self, code, text, method, **request):
        response = self.node.call("/kv/" + method, **request)
        self.assertEqual(
            (response.get("code"), response.get("message")),
            (code, "etcdserver: " + text),
        )

    def test_negative_revision_in_a_txn(self):
        latest, older = ([{"request_range": {**A, "revision": at}}] for at in (-1, -2))
        self.assertTrue(self.node.call("/kv/txn", success=latest)["succeeded"])
        self.expect_error(11, COMPACTED, "txn", success=older)
        self.node.call("/kv/compaction", revision=1)
        self.expect_error(11, COMPACTED, "txn", success=latest)

    def test_range_options(self):
        for options, expected in (
            ({}, ("abcd", 4, False)),
            ({"limit": 2}, ("ab", 4, True)),
            ({"limit": 4}, ("abcd", 4, False)),
            ({"limit": -1, "revision": -1}, ("abcd", 4, False)),
            ({"limit": 1, "revision": 3}, ("c", 2, True)),
            ({"limit": 1, "count_only": True}, ("", 4, False)),
            ({"limit": 3, "sort_order": "DESCEND"}, ("dcb", 4, True)),
            ({"sort_target": "VALUE", "keys_only": True}, ("cdba", 4, False)),
            ({"sort_target": "VERSION", "sort_order": "DESCEND"}, ("cabd", 4, False)),
            ({"sort_target": "MOD"}, ("dbac", 4, False)),
            (
                {"sort_target": "CREATE", "sort_order": "ASCEND", "limit": 1},
                ("d", 4, True),
            ),
            ({"sort_target": "CREATE", "limit": 1}, ("b", 4, True)),
            ({"min_mod_revision": 4, "max_mod_revision": 5}, ("ab", 4, False)),
            ({"min_create_revision": 3, "max_create_revision": 4}, ("bc", 4, False)),
            ({"key": b64("c"), "range_end": b64("b")}, ("", 0, False)),
        ):
            request = ALL | options
            txn = self.node.call("/kv/txn", success=[{"request_range": request}])
            for got in (
                self.node.call("/kv/range", **request),
                txn["responses"][0]["response_range"],
            ):
                with self.subTest(options):
                    self.assertEqual(
                        (joined(got), int(got.get("count", 0)), "more" in got), expected
                    )
                    self.assertEqual(got["header"]["revision"], "6")

    def test_each_operation_sees_the_earlier_ones(self):
        read = {"request_range": ALL}
        erase = {"request_delete_range": {**A, "range_end": b64("c"), "prev_kv": True}}
        steps = [
            read,
            erase,
            read,
            put("c", "9", prev_kv=True),
            nested(read),
            put("e", "5"),
        ]
        response = self.node.call("/kv/txn", success=steps)
        got = [next(iter(each.values())) for each in response["responses"]]
        old, new = {"revision": "6"}, {"revision": "7"}
        self.assertEqual(
            [each["header"] for each in got], [old, new, new, new, {}, new]
        )
        self.assertEqual(joined(got[0], "value"), "3201")
        self.assertEqual(
            (joined(got[1], "value", "prev_kvs"), got[1]["deleted"]), ("32", "2")
        )
        self.assertEqual(joined(got[2], "value"), "01")
        self.assertEqual(got[3]["prev_kv"]["value"], b64("0"))
        self.assertEqual(
            joined(got[4]["responses"][0]["response_range"], "value"), "91"
        )

        deep = put("deep", "yes")
        for _ in range(20):
            deep = nested(deep)
        self.assertIn("succeeded", self.node.call("/kv/txn", success=[deep]))
        self.assertEqual(self.node.get("deep"), "yes")

    def test_compares(self):
        for compare, holds in (
            ({"version": 1}, True),
            ({**ALL, "version": 1}, False),
            ({"target": "CREATE", "result": "GREATER", "create_revision": 4}, True),
            ({"target": "MOD", "result": "LESS", "mod_revision": 6}, True),
            ({"target": "MOD", "version": 5}, False),
            ({"target": "LEASE", "result": "NOT_EQUAL"}, False),
            ({"target": "VALUE", "value": b64("3")}, True),
            ({"target": "VALUE", "key": b64("missing")}, False),
            ({"target": 9}, True),
            ({"target": 9, "result": "LESS"}, False),
            ({"result": 9}, True),
        ):
            response = self.node.call(
                "/kv/txn", compare=[A | compare], failure=[{"request_range": A}]
            )
            self.assertEqual(
                ("succeeded" in response, "responses" in response),
                (holds, not holds),
                compare,
            )

    def test_errors_change_nothing(self):
        expect = self.expect_error
        for method in "range", "put", "deleterange":
            expect(3, "key is not provided", method)
        expect(3, "invalid sort option", "range", **A, sort_order=7)
        expect(3, "value is provided", "put", **A, value=b64("x"), ignore_value=True)
        expect(3, "lease is provided", "put", **A, lease=1, ignore_lease=True)
        expect(3, "key not found", "put", key=b64("x"), ignore_value=True)
        expect(3, "request is too large", "put", **A, value=b64("x" * 99_990))
        expect(
            5, "requested lease not found", "txn", success=[put("a"), put("b", lease=1)]
        )
        expect(
            3, "key is not provided", "txn", success=[put("a")] * 2, failure=[put("")]
        )
        expect(3, "key not found", "txn", failure=[{}])
        expect(
            3,
            "duplicate key given in txn request",
            "txn",
            failure=[put("a"), nested(put("a"))],
        )
        expect(
            3,
            "too many operations in txn request",
            "txn",
            success=[nested(*[put("")] * 128)],
        )
        expect(11, FUTURE, "range", **A, revision=7)
        expect(11, FUTURE, "compaction", revision=7)
        self.assertEqual(
            self.node.call("/kv/compaction", revision=4)["header"]["revision"], "6"
        )
        expect(11, COMPACTED, "compaction", revision=4)
        expect(11, COMPACTED, "range", **A, revision=3)
        expect(
            11,
            COMPACTED,
            "txn",
            success=[put("a"), {"request_range": {**A, "revision": 3}}],
        )
        self.assertEqual(self.node.get("c", revision=4), "4")
        self.assertEqual(self.node.put("a", "")["header"]["revision"], "7")


class Serving(EtcdTest):
    def test_range_stream_adds_up_to_the_range(self):
        node = self.start()
        node.call("/kv/txn", success=[put(f"{i:02}", "x") for i in range(50)])
        node.put("25", "later")

        def stream(**options):
            text = node.http("/v3/kv/rangestream", json.dumps(ALL | options))[1]
            return [json.loads(line) for line in text.splitlines()]

        self.assertEqual(len(stream()), 3)
        for options in (
            {},
            {"limit": 30},
            {"limit": 50},
            {"revision": 2},
            {"count_only": True},
        ):
            chunks = [each["result"]["range_response"] for each in stream(**options)]
            merged = chunks[-1] | {
                "kvs": [kv for each in chunks for kv in each.get("kvs", [])]
            }
            self.assertEqual(
                merged, {"kvs": []} | node.call("/kv/range", **ALL, **options)
            )
        self.assertIn(FUTURE, str(stream(revision=9)))
        self.assertIn("custom sort orders", str(stream(sort_order="DESCEND")))
        self.assertIn("revision filters", str(stream(min_mod_revision=1)))

    def test_response_limit(self):
        node = self.start("--max-response-mib", 1)
        for key in "abc":
            node.put(key, "x" * 400_000)
        self.assertEqual(joined(node.call("/kv/range", **ALL, limit=2)), "ab")
        self.assertIn("--max-response-mib", node.call("/kv/range", **ALL)["message"])
        self.assertIn(
            "was executed", node.call("/kv/deleterange", **ALL, prev_kv=True)["message"]
        )
        self.assertIsNone(node.get("a"))

    def test_only_serializable_reads_work_without_a_majority(self):
        leader, other, follower = self.start_cluster("--request-timeout-ms", 2000)
        leader.put("a", "1")
        self.assertEqual(follower.get("a"), "1")
        self.assertEqual(
            follower.put("a", "2", prev_kv=True)["prev_kv"]["value"], b64("1")
        )
        other.kill()
        leader.kill()
        self.assertEqual(follower.call("/kv/range", **A)["code"], 14)
        self.assertEqual(follower.get("a", serializable=True), "2")
        read = {"request_range": {**A, "serializable": True}}
        self.assertIn("succeeded", follower.call("/kv/txn", success=[read]))


if __name__ == "__main__":
    unittest.main()
