# SPDX-License-Identifier: BSL-1.0
"""synod-etcd's Watch service. The expectations in LikeEtcd are those of etcd 3.7."""

import base64
import json
import random
import signal
import time
import unittest

from etcd_fixture import EtcdTest, b64
from server_support import eventually

ALL = {"key": b64("\0"), "range_end": b64("\0")}
PROGRESS = {"progress_request": {}}


def create(key, end="", **options):
    return {"create_request": {"key": b64(key), "range_end": b64(end), **options}}


def cancel(watch_id):
    return {"cancel_request": {"watch_id": watch_id}}


def describe(event):
    """Such as `a=new@3<old`, or `a-@4` for a deletion."""

    def text(item, field):
        return base64.b64decode(event[item].get(field, "")).decode()

    change = "-" if event.get("type") == "DELETE" else "=" + text("kv", "value")
    previous = "<" + text("prev_kv", "value") if "prev_kv" in event else ""
    return f"{text('kv', 'key')}{change}@{event['kv']['mod_revision']}{previous}"


class Stream:
    def __init__(self, test, node, *requests):
        self.connection = node.connect()
        self.connection.request(
            "POST", "/v3/watch", "\n".join(map(json.dumps, requests))
        )
        self.response = self.connection.getresponse()
        test.addCleanup(self.close)

    def close(self):
        self.response.close()
        self.connection.close()

    def next(self):
        """The next response, with `at` for its header's revision."""
        result = json.loads(self.response.readline())["result"]
        result["at"] = int(result.pop("header").get("revision", 0))
        if "events" in result:
            result["events"] = [describe(each) for each in result["events"]]
        return result


class WatchTest(EtcdTest):
    def watch(self, node, key, end="", **options):
        stream = Stream(self, node, create(key, end, **options))
        self.assertEqual(set(stream.next()), {"created", "at"})
        return stream


class LikeEtcd(WatchTest):
    def test_live_past_and_future_events(self):
        node = self.start()
        live = self.watch(node, "", "\0", prev_kv=True)
        future = self.watch(node, "a", start_revision=4)
        deletes = self.watch(node, "a", "b", filters=["NOPUT"])
        for key, value in "a1", "b2", "a3":
            node.put(key, value)
        node.call("/kv/deleterange", **ALL)
        for at, events in enumerate(
            (["a=1@2"], ["b=2@3"], ["a=3@4<1"], ["a-@5<3", "b-@5<2"]), 2
        ):
            self.assertEqual(live.next(), {"at": at, "events": events})
        self.assertEqual(future.next()["events"], ["a=3@4"])
        self.assertEqual(deletes.next()["events"], ["a-@5"])
        past = self.watch(node, "a", start_revision=1, filters=["NODELETE"])
        self.assertEqual(past.next(), {"at": 5, "events": ["a=1@2", "a=3@4"]})

        node.call("/kv/compaction", revision=5)
        late = self.watch(node, "a", start_revision=4)
        self.assertEqual(
            late.next(), {"at": 0, "canceled": True, "compact_revision": "5"}
        )
        boundary = self.watch(node, "a", start_revision=5, prev_kv=True)
        self.assertEqual(boundary.next()["events"], ["a-@5"])

    def test_ids_and_rejections(self):
        node = self.start()
        created = {"created": True}

        def rejected(reason):
            return created | {
                "canceled": True,
                "watch_id": "-1",
                "cancel_reason": reason,
            }

        steps = (
            (create("a", watch_id=1), created | {"watch_id": "1"}),
            (create("x"), created),
            (create("b"), created | {"watch_id": "2"}),
            (
                create("a", watch_id=2),
                rejected("mvcc: duplicate watch ID provided on the WatchStream"),
            ),
            (create("a", "a"), rejected("mvcc: watcher range is empty")),
            (
                create("a", start_revision=-1),
                rejected("etcdserver: mvcc: required revision has been compacted"),
            ),
            (cancel(1), {"canceled": True, "watch_id": "1"}),
        )
        stream = Stream(
            self, node, {}, cancel(9), PROGRESS, *(request for request, _ in steps)
        )
        for _, response in steps:
            self.assertEqual(stream.next(), response | {"at": 1})
        node.put("a", "1")
        node.put("b", "2")
        self.assertEqual(stream.next(), {"at": 3, "watch_id": "2", "events": ["b=2@3"]})

    def test_a_revision_is_split_only_into_fragments(self):
        node = self.start("--max-request-bytes", 300_000)
        for key in "abcde":
            node.put(key, "x" * 250_000)
        whole = self.watch(node, "a", "z", prev_kv=True)
        split = self.watch(node, "a", "z", prev_kv=True, fragment=True)
        node.call("/kv/deleterange", **ALL)
        parts = [whole.next(), split.next(), split.next()]
        self.assertEqual(
            [(len(each["events"]), "fragment" in each) for each in parts],
            [(5, False), (3, True), (2, False)],
        )

    def test_replay_skips_unrelated_history(self):
        node, seeded = self.start(), random.Random(1)
        history = []
        for revision in range(2, 30):
            keys = [f"{i:03}" for i in seeded.sample(range(300), 50)]
            node.call(
                "/kv/txn", success=[{"request_put": {"key": b64(key)}} for key in keys]
            )
            history += [(key, revision) for key in keys]
        for width in (1, 2, 5, 20, 300) * 3:
            first, start = seeded.choice(history)
            end = f"{int(first) + width:03}"
            self.assertEqual(
                self.watch(node, first, end, start_revision=start).next()["events"],
                [
                    f"{key}=@{at}"
                    for key, at in history
                    if first <= key < end and at >= start
                ],
            )


class MinRevision(WatchTest):
    def test_old_watches_fail_and_keys_remain(self):
        node, least = self.start(), 5_000_000_000
        node.call("/lease/grant", ID=7, TTL=600)
        node.put("a", "old")
        node.put("a", "kept", lease=7)
        node.kill()
        node.start("--min-revision", least)
        self.assertEqual(node.put("b", "new")["header"]["revision"], str(least + 1))
        self.assertEqual(node.get("a", revision=least), "kept")
        for lost in (2, 100, least):
            ended = self.watch(node, "a", start_revision=lost).next()
            self.assertEqual(ended["compact_revision"], str(least + 1))
        self.assertIn("header", node.call("/maintenance/defragment"))
        node.kill()
        node.start("--min-revision", least)  # has no further effect
        stream = self.watch(node, "a", "c", start_revision=least + 1)
        self.assertEqual(stream.next()["events"], [f"b=new@{least + 1}"])
        node.call("/lease/revoke", ID=7)
        self.assertEqual(stream.next()["events"], [f"a-@{least + 2}"])

    def test_a_follower_advances_the_cluster(self):
        leader, follower, _ = self.start_cluster()
        stream = self.watch(leader, "a")
        follower.kill()
        follower.start("--min-revision", 1000)
        self.assertEqual(follower.put("a", "v")["header"]["revision"], "1001")
        self.assertEqual(leader.get("a", revision=1001), "v")
        response = stream.next()  # it has missed nothing, so it may continue
        self.assertTrue(response.get("canceled") or response["events"] == ["a=v@1001"])

    def test_no_client_is_served_before_the_revision_is_reached(self):
        other, node = self.start_cluster(size=2)
        other.kill()
        node.kill()
        node.start("--min-revision", 1000)
        self.assertEqual(node.stop(), 0)
        node.start("--min-revision", 1000)
        early = node.connect()
        self.addCleanup(early.close)
        early.request("POST", "/v3/kv/range", json.dumps(ALL | {"serializable": True}))
        other.start()
        self.assertEqual(json.load(early.getresponse())["header"]["revision"], "1000")

    def test_invalid_numbers_are_rejected(self):
        for text in ("-1", "1e9", 2**62, 2**64):
            node = self.member(f"--min-revision={text}")
            node.spawn()
            node.wait_for("--min-revision: expected a number")
            self.assertEqual(node.process.wait(), 2)


class Serving(WatchTest):
    def test_progress_follows_the_events(self):
        node = self.start("--watch-progress-ms", 100)
        node.put("a", "1")
        node.put("b", "2")
        asked = Stream(self, node, create("a", start_revision=1), PROGRESS)
        early = Stream(
            self, node, create("a", start_revision=4, progress_notify=True), PROGRESS
        )
        self.assertIn("created", asked.next())
        self.assertIn("created", early.next())
        self.assertEqual(asked.next()["events"], ["a=1@2"])
        self.assertEqual(asked.next(), {"at": 3, "watch_id": "-1"})
        periodic = self.watch(node, "a", progress_notify=True)
        self.assertEqual([periodic.next(), periodic.next()], [{"at": 3}] * 2)
        node.put("a", "3")
        for stream in asked, early:
            self.assertEqual(stream.next(), {"at": 4, "events": ["a=3@4"]})

    def test_limits(self):
        node = self.start("--max-watches", 2, "--max-response-mib", 1)
        self.assertIn("canceled", Stream(self, node, create("a" * 3000)).next())
        full = Stream(self, node, *[create("a")] * 3, cancel(0), create("a"))
        rejected = [
            "--max-watches" in full.next().get("cancel_reason", "") for _ in range(5)
        ]
        self.assertEqual(rejected, [False, False, True, False, False])
        full.close()
        eventually(lambda: "canceled" not in Stream(self, node, create("x")).next())

        for key in "abc":
            node.put(key, "x" * 400_000)
        node.call("/kv/deleterange", **ALL)
        stream = self.watch(node, "a", "z", start_revision=1, prev_kv=True)
        self.assertEqual([len(stream.next()["events"]) for _ in range(2)], [2, 1])
        self.assertIn("--max-response-mib", stream.next()["cancel_reason"])

    def test_compaction_cancels_only_a_watch_that_stays_behind(self):
        node, _, follower = self.start_cluster(
            "--snapshot-entries", 5, "--keep-entries", 1
        )
        skipped = self.watch(follower, "idle")
        later = self.watch(follower, "idle", start_revision=24, prev_kv=True)
        follower.process.send_signal(signal.SIGSTOP)
        node.put("idle", "old")
        idle = self.watch(node, "idle", prev_kv=True)
        slow = self.watch(node, "a", prev_kv=True)
        stalled = self.watch(node, "a", prev_kv=True)
        node.put("a", "x" * 500_000)
        for _ in range(20):  # more than the buffers hold
            node.put("a", "", ignore_value=True)
        self.assertEqual([slow.next()["at"] for _ in range(21)], list(range(3, 24)))
        node.call("/kv/compaction", revision=23)
        time.sleep(5.5)  # the store's compaction_grace
        node.put("idle", "new")
        self.assertEqual(idle.next()["events"], ["idle=new@24<old"])
        for revision in range(3, 24):
            response = stalled.next()
            if response["at"] != revision:
                break
        self.assertEqual(response.get("compact_revision"), "23")

        # A member that catches up from a snapshot must not skip events silently.
        node.call("/maintenance/defragment")
        follower.process.send_signal(signal.SIGCONT)
        self.assertEqual(later.next()["events"], ["idle=new@24<old"])
        response = skipped.next()
        self.assertIn(
            response.get("compact_revision") or response["events"],
            ("23", ["idle=old@2"]),
        )

    def test_a_follower_keeps_serving_across_a_leader_change(self):
        leader, writer, follower = self.start_cluster()
        stream = self.watch(follower, "a")
        writer.put("a", "1")
        leader.kill()
        writer.put("a", "2")
        self.assertEqual(
            stream.next()["events"] + stream.next()["events"], ["a=1@2", "a=2@3"]
        )


if __name__ == "__main__":
    unittest.main()
