# SPDX-License-Identifier: BSL-1.0
"""synod-etcd with a connection that sends more writes than the node can execute."""

import collections
import json
import time
import unittest

import etcd_http2 as h2
from etcd_fixture import b64
from etcd_http2 import PUT, RANGE, TXN, field, framed, message
from etcd_transport_test import OK, TransportTest
from tool_case import is_sanitized

TOO_MANY = (8, "etcdserver: too many requests")
TIMED_OUT = (14, "etcdserver: request timed out")
DEADLINE = (4, "context deadline exceeded")
CANCEL = 8  # of RST_STREAM


def slow_put(key: str, compares: int) -> bytes:
    """Each comparison checks that the version of every key in k..l is above 0."""
    compare = field(1, b"\x08\x01" + field(3, b"k") + b"\x20\x00" + field(64, b"l"))
    return framed(compare * compares + field(2, field(2, field(1, key.encode()))))


class Flood(TransportTest):
    def serve_keys(self, *options: object) -> h2.Client:
        self.node = self.start(*options)
        for batch in range(100):
            puts = [{"request_put": {"key": b64(f"k{batch}.{i}")}} for i in range(100)]
            self.node.call("/kv/txn", success=puts)
        return self.client()

    def written(self) -> int:
        body = json.dumps({"key": b64("w"), "range_end": b64("x"), "count_only": True})
        return int(json.loads(self.node.http("/v3/kv/range", body)[1]).get("count", 0))

    def test_other_connections_and_its_own_reads_overtake_it(self) -> None:
        greedy = self.serve_keys("--request-timeout-ms=120000")
        compares = 4 if is_sanitized("synod-etcd") else 100  # a few milliseconds either way
        streams = [greedy.start(TXN, slow_put(f"w{i}", compares)) for i in range(600)]
        self.assertEqual(greedy.call(RANGE, message(b"k0.0")).status, OK)
        self.assertEqual(self.client().call(PUT, message(b"a", b"v")).status, OK)
        self.assertLess(self.written(), 400)
        self.assertEqual({greedy.result(each).status for each in streams}, {OK})
        self.assertEqual(self.written(), 600)

    def test_connections_take_turns_at_large_reads(self) -> None:
        greedy = self.serve_keys()
        scan = field(1, field(1, b"k") + field(2, b"l") + b"\x50" + h2.varint(1 << 40))  # min_mod_revision
        request = framed(field(2, scan) * 128)
        streams = [greedy.start(TXN, request) for _ in range(600)]
        self.assertEqual(greedy.call(RANGE, message(b"k0.0")).status, OK)
        self.assertEqual(self.client().call(TXN, request).status, OK)
        greedy.socket.sendall(h2.frame(h2.PING, 0, 0, bytes(8)))
        greedy.until(lambda: greedy.pongs == 1)
        self.assertLess(sum(greedy.streams[each].ended for each in streams), 400)

    def test_writes_that_would_be_late_are_rejected_and_not_executed(self) -> None:
        greedy, timeout = self.serve_keys(), {"grpc-timeout": "3S"}
        streams = [greedy.start(TXN, slow_put(f"w{i}", 128), timeout) for i in range(5000)]
        # A response that is still queued at its deadline is reset instead.
        results = [greedy.result(each) for each in streams]
        counts = collections.Counter(each.status if each.fields.keys() >= {"grpc-status"} else each.reset for each in results)
        self.assertLessEqual(set(counts), {OK, TOO_MANY, DEADLINE, TIMED_OUT, CANCEL})
        self.assertGreater(counts[TOO_MANY], len(streams) / 2)
        self.assertGreaterEqual(self.written(), counts[OK])
        self.assertLessEqual(self.written(), len(streams) - counts[TOO_MANY])

    def test_a_full_backlog_does_not_end_its_connections_keep_alives(self) -> None:
        greedy = self.serve_keys("--client-memory-mib=16")
        self.node.call("/lease/grant", ID=7, TTL=600)
        renewals = greedy.start("/etcdserverpb.Lease/LeaseKeepAlive", b"", end=False)
        streams = []
        for i in range(2000):
            streams.append(greedy.start(TXN, slow_put("w" * 8000 + str(i), 32)))
            if i % 10 == 0:
                greedy.send(renewals, framed(b"\x08\x07"), end=False)
        greedy.send(renewals, b"")
        self.assertEqual(greedy.result(renewals).status, OK)
        self.assertEqual({greedy.result(each).status[0] for each in streams}, {0, 8})

    def test_small_writes_to_many_small_keys_cause_few_snapshots(self) -> None:
        client = self.serve_keys()
        before = self.node.log().count("taking a snapshot")
        for _ in range(60):
            self.assert_serves(client)
            time.sleep(0.05)  # the node checks its size at intervals
        self.assertLess(self.node.log().count("taking a snapshot") - before, 8)

    def test_writes_without_a_leader_time_out_together(self) -> None:
        leader, self.node = self.start_cluster("--request-timeout-ms=2000", size=2)
        leader.kill()
        client = self.client()
        streams = [client.start(PUT, message(b"k", b"v"), {"grpc-timeout": "20S"}) for _ in range(500)]
        self.assertEqual({client.result(each).status for each in streams}, {TIMED_OUT})


if __name__ == "__main__":
    unittest.main()
