# SPDX-License-Identifier: BSL-1.0
"""When empty directories form a cluster, and when they must not."""

from manual import case
from nodes import expect

STRICT = ("default", "never")


def expect_no_bootstrap(cluster, nodes, bootstrap):
    """`nodes` have empty directories, and are a majority of their list, but not all of it."""
    if bootstrap == "never":
        for node in nodes:
            cluster.expect_no_start(node, "never", bootstrap=bootstrap)
        return
    cluster.start(*nodes)
    for node in nodes:
        node.wait_for_connections(len(nodes) - 1)
    for node in nodes:
        node.expect_unavailable()
        for text in (node.log(), node.fetch("/readyz")[1]):
            expect("bootstrap waits for node" in text, f"{node} does not say what it waits for")


@case("`majority`")
def majority_forms_a_cluster(cluster):
    one, two, three = cluster.initial
    expect_no_bootstrap(cluster, [one, two], "default")
    cluster.kill()
    cluster.start(one, two, bootstrap="majority")
    one.write("first")
    cluster.kill()
    cluster.start(one, two)  # the option is needed only once
    two.expect_value("first")
    three.start()
    three.expect_value("first")


@case("`all`")
def all_waits_only_at_the_first_start(cluster):
    one, two, three = cluster.initial
    expect_no_bootstrap(cluster, [one, two], "default")
    three.start()
    cluster.settle("first")
    cluster.kill()
    cluster.start(two, three)
    two.expect_value("first")
    three.write("second")


@case("`never`")
def never_allows_only_restarts_and_joins(cluster):
    one, two, three = cluster.initial
    cluster.expect_no_start(one, "never", bootstrap="never")
    cluster.establish()
    cluster.kill()
    cluster.start(one, two, three, bootstrap="never")
    four = cluster.new_node(4, one)
    cluster.add(four, cluster.initial, bootstrap="never")
    four.expect_value("first")


@case("`all`", "`never`", bootstrap=STRICT)
def wiped_majority_forms_no_cluster(cluster, bootstrap):
    one, two, three = cluster.establish()
    cluster.kill()
    two.wipe()
    three.wipe()
    expect_no_bootstrap(cluster, [two, three], bootstrap)


@case("`all`")
def one_surviving_disk_prevents_a_second_cluster(cluster):
    one, two, three = cluster.establish()
    cluster.kill()
    two.wipe()
    three.wipe()
    cluster.start(one, two, three)
    for node in (two, three):
        cluster.expect_fence(node, "another disk than the one known")
    one.expect_unavailable()
    one.kill()
    cluster.recover(one)
    one.expect_value("first")


@case("All of a node's `peers` are empty")
def wiped_initial_members_form_no_cluster(cluster):
    one, _, _ = cluster.establish()
    four = cluster.new_node(4, one)
    cluster.add(four, cluster.initial)
    cluster.kill()
    for node in cluster.initial:
        node.wipe()
    expect_no_bootstrap(cluster, cluster.initial, "never")


@case("`bootstrapped twice`", "`another disk than the one known`")
def later_member_stops_wiped_initial_members(cluster):
    one, _, _ = cluster.establish()
    four = cluster.new_node(4, one)
    cluster.add(four, cluster.initial)
    cluster.kill()
    for node in cluster.initial:
        node.wipe()
    cluster.establish("second")
    four.start(joins=1)
    for node in cluster.initial:
        cluster.expect_fence(node, "bootstrapped twice", "another disk than the one known")
    cluster.check(not four.failure(), "the node with the data has stopped")


@case("`all`", "`never`", bootstrap=STRICT)
def new_nodes_without_joins_form_no_cluster(cluster, bootstrap):
    one, _, _ = cluster.establish()
    one.kill()
    four, five = cluster.new_node(4), cluster.new_node(5)
    four.peers = five.peers = [one, four, five]
    expect_no_bootstrap(cluster, [four, five], bootstrap)


@case("`node list mismatch`")
def forgotten_joins_stops_the_new_node(cluster):
    one, two, three = cluster.establish()
    four = cluster.new_node(4, one, two, three)
    four.start()
    cluster.expect_stop(four, "node list mismatch")
    one.write("second")
    four.wipe()
    cluster.add(four, cluster.initial)
    four.expect_value("second")


@case("`node list mismatch`")
def different_peers_stop_an_initial_member(cluster):
    one, two, three = cluster.initial
    cluster.start(one, two, bootstrap="majority")
    one.write("first")
    three.peers = [one, two, three, cluster.new_node(4)]
    three.start()
    cluster.expect_stop(three, "node list mismatch")
    two.write("second")
    three.wipe()
    three.peers = cluster.initial
    three.start()
    three.expect_value("second")
