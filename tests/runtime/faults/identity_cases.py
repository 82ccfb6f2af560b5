# SPDX-License-Identifier: BSL-1.0
"""Cluster identity and node IDs."""

from manual import case
from nodes import eventually, expect

ANOTHER_DISK = "another disk than the one known"
REJECTION = "no connection with"  # logged for a failed handshake, but not for a closed port


def expect_excluded(old, members, value):
    """Starts `old`, which belongs to an earlier history, beside the running `members`."""
    logs = {node: len(node.log()) for node in (old, *members)}
    old.start()
    eventually(
        lambda: old.failure() or any(REJECTION in node.log()[logs[node] :] for node in logs),
        f"a rejection of {old}",
    )
    old.expect_unavailable()
    for node in members:
        node.expect_value(value)
        node.wait_for_connections(len(members) - 1)
    members[0].write(value)
    old.kill()


@case("## Cluster identity")
def cluster_id_is_shared_and_durable(cluster):
    one, two, three = cluster.establish()
    expect("synod_cluster_info" in one.fetch("/metrics")[1], "the metrics have no cluster ID")

    def id_at(node):
        return node.wait_for(lambda: cluster.cluster_id(node), "a cluster ID")

    first = id_at(one)
    expect(id_at(two) == id_at(three) == first, "the members have different IDs")
    cluster.kill()
    cluster.start(one, two)
    expect(id_at(one) == first, "a restart has changed the ID")
    cluster.kill()
    cluster.recover(one)
    one.expect_value("first")
    has_changed = id_at(one) != first
    expect(has_changed == cluster.recovery_changes_id, "the ID after a forced recovery is wrong")


@case("A provisional cluster stops", "`bootstrapped twice`")
def provisional_cluster_stops_at_another_history(cluster):
    one, two, three = cluster.initial
    cluster.start(one, two, bootstrap="majority")
    one.write("first")
    cluster.kill()
    two.wipe()
    cluster.start(two, three, bootstrap="majority")
    two.write("second")
    two.kill()
    one.start()
    for node in (one, three):
        cluster.expect_fence(node, "bootstrapped twice")
    cluster.recover(one)
    one.expect_value("first")


@case("A cluster with an ID rejects", "`bootstrapped twice`")
def established_cluster_rejects_a_stray(cluster):
    one, two, three = cluster.initial
    cluster.start(two, three, bootstrap="majority")
    three.write("stray")
    cluster.kill()
    stray = three.copy_directory()
    two.wipe()
    three.wipe()
    cluster.establish()
    three.revert(stray)
    three.start()
    cluster.expect_fence(three, "bootstrapped twice")
    two.expect_value("first")
    one.write("second")
    four = cluster.new_node(4, one)
    cluster.replace(three, four, [one, two])
    four.expect_value("second")


@case("## Cluster identity", "A cluster with an ID rejects", old_id=(1, 3))
def old_node_cannot_mix_in_after_a_recovery(cluster, old_id):
    _, two, _ = cluster.establish()
    cluster.kill()
    cluster.recover(two)
    two.expect_value("first")
    two.write("second")
    expect_excluded(cluster.initial[old_id - 1], [two], "second")


@case("## Recovery")
def old_majority_stops_at_a_recovered_node(cluster):
    one, two, three = cluster.establish()
    cluster.kill()
    cluster.recover(one)
    one.write("second")
    for node in (two, three):
        node.start()
    for node in (two, three):
        eventually(node.failure, f"the end of {node}")
    one.expect_value("second")


@case("The old majority runs again")
def destroyed_directories_keep_the_old_majority_down(cluster):
    one, two, three = cluster.establish()
    cluster.kill()
    cluster.recover(one)
    one.write("second")
    two.wipe()
    three.wipe()
    cluster.start(two, three)
    for node in (two, three):
        node.expect_unavailable()
    one.expect_value("second")


@case("## Cluster identity", "All volumes are reverted together")
def old_node_cannot_mix_in_after_a_restore(cluster):
    one, two, three = cluster.establish()
    backup = cluster.folder / "backup"
    one.insist("backup", backup)
    three.write("lost")
    cluster.kill()
    old = three.copy_directory()
    for node in cluster.initial:
        node.wipe()
    cluster.restore(backup)
    three.expect_value("first")
    cluster.settle("second")
    three.revert(old)
    expect_excluded(three, [one, two], "second")


@case("A member's ID is rejected", "`another disk than the one known`", joins=(0, 1))
def wiped_member_is_rejected_and_replaced(cluster, joins):
    one, two, three = cluster.establish()
    three.wipe()
    three.start(joins=joins)
    if joins and cluster.admits_removed_ids:  # so it waits for its ID to be listed again
        eventually(lambda: ANOTHER_DISK in three.log(), f"a rejection of {three}")
        three.expect_unavailable()
        three.kill()
    else:
        cluster.expect_fence(three, ANOTHER_DISK, joins=joins)
    one.write("second")
    four = cluster.new_node(4, one)
    cluster.replace(three, four, [one, two])
    one.kill()  # so that every majority needs the new node
    four.expect_value("second")
    four.write("third")


@case("`another disk than the one known`")
def wrong_path_can_be_fixed(cluster):
    one, two, three = cluster.establish()
    two.kill()
    three.kill()
    cluster.expect_no_start(three, "data: ", data=two.data)
    two.start()
    empty = cluster.folder / "empty"
    three.start(data=empty)
    cluster.expect_fence(three, ANOTHER_DISK, data=empty)
    three.start()
    one.kill()
    three.expect_value("first")
    three.write("second")


@case("A member's ID is rejected", "`joins under the ID of an initial node`")
def joining_node_enters_as_a_new_member(cluster):
    one, two, three = cluster.initial
    three.start()
    three.wipe()
    cluster.start(one, two, bootstrap="majority")
    one.write("first")
    three.start(joins=1)
    if cluster.admits_removed_ids:
        three.expect_value("first")
        one.wait_for(lambda: "the nodes are now: voters 1 2 3" in one.log(), "a new third voter")
        one.kill()
        three.write("second")
    else:
        cluster.expect_stop(three, "joins under the ID of an initial node")
        one.write("second")
    two.expect_value("second")


@case("A member's ID is rejected")
def new_id_replaces_a_disk_that_no_peer_knows(cluster):
    one, two, three = cluster.initial
    three.start()
    three.wipe()
    cluster.start(one, two, bootstrap="majority")
    one.write("first")
    four = cluster.new_node(4, one)
    cluster.replace(three, four, [one, two])
    one.kill()
    four.expect_value("first")
    four.write("second")


@case("A plain service accepts a removed ID", "`was removed`")
def removed_id_is_reused_only_by_a_plain_service(cluster):
    one, _, _ = cluster.establish()
    four = cluster.new_node(4, one)
    cluster.add(four, cluster.initial)
    cluster.remove(four, cluster.initial)
    cluster.expect_stop(four, "was removed")
    four.wipe()
    four.start(joins=1)
    request = cluster.listing_request(four, cluster.initial)
    if cluster.admits_removed_ids:
        one.insist(*request)
        four.expect_value("first")
    else:
        one.wait_for(lambda: one.request(*request) == "already_exists", "a rejection")
        four.expect_unavailable()
    one.write("second")
