# SPDX-License-Identifier: BSL-1.0
"""Directories that are reverted, copied, deleted or full."""

import shutil
import time

from manual import case
from nodes import ELECTION_SECONDS, KEYS, eventually, expect

STALE = ("another copy of its directory", "state was lost")


def spread_marks(node, value):
    """Marks are not observable, and travel only while the log grows: write for several timeouts."""
    for _ in range(8):
        node.write(value)
        node.expect_value(value)
        time.sleep(ELECTION_SECONDS / 2)


def others(cluster, node):
    return [each for each in cluster.initial if each is not node]


@case("## Reverted disks", "`another copy of its directory`")
def copy_from_before_a_restart_is_fenced(cluster):
    one, two, three = cluster.establish()
    three.kill()
    copy = three.copy_directory()
    three.start()
    cluster.settle("second")
    three.revert(copy)
    three.start()
    cluster.expect_fence(three, "another copy of its directory")
    four = cluster.new_node(4, one)
    cluster.replace(three, four, [one, two])
    four.expect_value("second")


@case("`another copy of its directory`", copied_id=(1, 3))  # the lower ID of a pair dials
def copy_of_a_running_node_is_fenced(cluster, copied_id):
    original = cluster.establish()[copied_id - 1]
    original.kill()
    twin = cluster.new_node(copied_id)
    twin.data, twin.peers = original.copy_directory(), cluster.initial
    original.start()
    cluster.settle("second")
    twin.start(peer_listen=twin.address)
    cluster.expect_fence(twin, "another copy of its directory", peer_listen=twin.address)
    cluster.settle("third")


@case("## Reverted disks", "`state was lost`", role=("leader", "follower"))
def lost_writes_fence_the_node(cluster, role):
    cluster.establish()
    leader = cluster.leader()
    victim = leader if role == "leader" else others(cluster, leader)[0]
    copy = victim.copy_directory()
    spread_marks(victim, "second")
    victim.revert(copy)
    victim.start()
    cluster.expect_fence(victim, "state was lost")
    for node in others(cluster, victim):
        node.expect_value("second")


@case("## Reverted disks")
def marks_survive_a_rolling_restart(cluster):
    one, two, three = cluster.establish()
    copy = three.copy_directory()
    spread_marks(three, "second")
    three.revert(copy)
    for node in (one, two):
        node.restart()
        node.write("third")
    three.start()
    cluster.expect_fence(three, "state was lost")
    one.expect_value("third")


@case("A reverted node meets only peers without its latest mark")
def revert_after_a_full_stop_is_detected_or_repaired(cluster):
    one, two, three = cluster.establish()
    copy = three.copy_directory()
    cluster.settle("second")
    cluster.kill()
    three.revert(copy)
    cluster.start(one, two)
    one.expect_value("second")
    three.start()
    eventually(lambda: three.failure() or three.is_ready(), f"{three} to stop or catch up")
    if three.failure():
        cluster.expect_fence(three, *STALE)
    else:
        three.expect_value("second")


@case("## When a node stops", fault=("deleted", "replaced"))
def node_stops_without_its_directory(cluster, fault):
    one, two, three = cluster.establish()
    if fault == "deleted":
        shutil.rmtree(three.data)
    else:
        copy = three.copy_directory()
        three.data.rename(cluster.folder / "moved")
        copy.rename(three.data)
    is_acknowledged = three.request("put", "late", "x") == "done"
    cluster.expect_stop(three, f"the data directory was {fault}")
    expect(not is_acknowledged or one.insist("get", "late") == "x", "a late write was lost")
    two.expect_value("first")
    two.write("second")


def expect_only_growth_rejected(cluster, key, status):
    for node in cluster.initial:
        node.wait_for(lambda node=node: node.request("put", key, "x") == status, status)
        node.wait_for(node.is_ready, "readiness")
        node.insist("get", key)
        node.insist("erase", "absent")


@case("## When a node stops")
def nearly_full_disk_rejects_growth(cluster):
    one, _, three = cluster.establish()
    three.restart(disk_reserve_bytes=2 * shutil.disk_usage(cluster.folder).total)
    expect_only_growth_rejected(cluster, "probe", "disk_full")
    three.expect_value("first")
    one.insist("erase", KEYS[0])
    expect(three.insist("get", KEYS[0]) == "", "a delete had no effect")
    three.restart()
    cluster.settle("second")


@case("## When a node stops")
def quota_rejects_growth(cluster):
    quota = 64 << 10
    one, _, _ = cluster.establish(quota_bytes=quota)
    large = "x" * (2 * quota)
    one.wait_for(lambda: one.request("put", "large", large) == "over_quota", "over_quota")
    expect_only_growth_rejected(cluster, "large", "over_quota")
    one.expect_value("first")
    one.insist("erase", "large")
    one.insist("put", "large", "x")
    cluster.settle("second")
