# SPDX-License-Identifier: BSL-1.0
"""synod-etcd's limits on memory, and on what the streams of its clients hold."""

import re

import etcd_http2 as h2
from etcd_http2 import PUT, RANGE, field, framed, integer, message
from etcd_maintenance_test import metric
from etcd_transport_test import MIB, OK, TransportTest
from server_support import PATIENCE, eventually

FAILED_PRECONDITION = 9
PATIENT = f"--request-timeout-ms={PATIENCE * 1000}"


class Memory(TransportTest):
    def test_too_small_for_the_stored_state(self) -> None:
        client = self.serve(PATIENT)
        for key in range(9):
            self.assertEqual(client.call(PUT, message(b"%d" % key, bytes(MIB))).status, OK)
        self.assertIn("header", self.node.call("/maintenance/defragment"))
        self.node.kill()
        self.node.spawn("--memory-mib=128")
        self.assertEqual(self.node.process.wait(PATIENCE), 2, self.node.log())
        needed = re.search(r"--memory-mib: 128 MiB is too small: the stored state needs (\d+) MiB", self.node.log())
        self.assertTrue(needed, self.node.log())
        self.node.start("--memory-mib", needed[1])
        self.assertGreater(len(self.client().call(RANGE, message(b"8")).body), MIB)

    def test_concurrent_writes_stop_near_the_derived_quota(self) -> None:
        client = self.serve("--memory-mib=128", PATIENT)
        statuses = set()
        for first in range(0, 400, 40):
            streams = [client.start(PUT, message(b"%d" % (first + i), bytes(60_000))) for i in range(40)]
            statuses |= {client.result(each).status for each in streams}
            if metric(self.node, "synod_quota_rejections_total"):
                break
        self.assertIn((8, "etcdserver: mvcc: database space exceeded"), statuses)
        self.assertIn("header", self.node.call("/maintenance/defragment"))  # measures the state
        self.assertLessEqual(metric(self.node, "synod_state_bytes"), 4.4 * MIB)


class Streams(TransportTest):
    def test_a_half_closed_stream_ends_unless_it_has_a_watch(self) -> None:
        client = self.serve()
        create, cancel = message(field(1, b"k")), framed(field(2, b""))
        watching = client.start(h2.WATCH, create)
        client.until(lambda: bool(client.streams[watching].body))
        for requests in ([], [create, cancel]):
            ended = client.call(h2.WATCH, b"".join(requests))
            self.assertEqual((ended.status, len(ended.messages())), (OK, len(requests)))
        for value in (b"first", b"second"):
            self.node.put("k", value)
            client.expect(watching, value)
        self.assertFalse(client.streams[watching].ended)

    def test_the_renewals_of_one_stream_share_commits(self) -> None:
        self.node = self.start("--sync-delay-ms=100", PATIENT)
        self.assertIn("header", self.node.call("/lease/grant", ID=7, TTL=600))
        count, syncs = 4096, "synod_sync_duration_seconds_count"
        before = metric(self.node, syncs)
        stream = self.client().call(h2.KEEP_ALIVE, framed(integer(1, 7)) * count)
        self.assertEqual(stream.status, OK)
        self.assertEqual(sum(each.endswith(integer(3, 600)) for each in stream.messages()), count)
        self.assertGreater(count / (metric(self.node, syncs) - before), 64)


class Downloads(TransportTest):
    def serve_state(self, *options: object) -> None:
        """It exceeds the buffer of a stream."""
        self.assertEqual(self.serve(PATIENT, *options).call(PUT, message(b"k", bytes(600_000))).status, OK)

    def stall(self) -> tuple[h2.Client, int]:
        client = self.client(window=1)
        number = client.start(h2.SNAPSHOT, message())
        stream = client.streams[number]
        client.until(lambda: stream.ended or bool(stream.body))
        self.assertFalse(stream.ended, stream.fields)
        return client, number

    def test_a_stalled_download_ends(self) -> None:
        self.serve_state("--client-timeout-ms=1500")
        client, stream = self.stall()
        self.node.wait_for("the client has not read for --client-timeout-ms")
        client.grant(stream)
        self.assertEqual(client.result(stream).status[0], FAILED_PRECONDITION)

    def test_the_ninth_download_is_rejected_until_one_ends(self) -> None:
        self.serve_state("--client-timeout-ms=600000")
        stalled = [self.stall() for _ in range(8)]
        ninth = self.client()
        self.assertEqual(
            ninth.call(h2.SNAPSHOT, message()).status,
            (FAILED_PRECONDITION, "synod-etcd: 8 other snapshots are being downloaded"),
        )
        client, stream = stalled[0]
        client.cancel(stream)
        eventually(lambda: ninth.call(h2.SNAPSHOT, message()).status == OK)
