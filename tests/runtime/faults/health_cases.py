# SPDX-License-Identifier: BSL-1.0
"""Divergence and readiness."""

from manual import case

DIVERGED = "state diverged at or before index"


@case("## When a node stops")
def diverged_minority_stops(cluster):
    one, two, three = cluster.establish()
    three.restart(suffix="!")
    one.write("second")
    cluster.expect_stop(three, DIVERGED)
    cluster.expect_no_start(three, DIVERGED)
    four = cluster.new_node(4, one)
    cluster.replace(three, four, [one, two])
    four.expect_value("second")


@case("## When a node stops")
def divergence_without_a_majority_raises_an_alarm(cluster):
    for node in cluster.initial:
        node.start(suffix=node.id)
    cluster.initial[0].insist("put", "a", "first")
    for node in cluster.initial:
        node.wait_for(lambda node=node: node.metric(cluster.divergence_metric), "an alarm")
        node.wait_for(lambda node=node: node.fetch("/readyz")[0] == 503, "/readyz to fail")
        for words in (("put", "a", "second"), ("get", "a")):
            node.wait_for(lambda node=node, words=words: "diverged" in node.request(*words), f"a {words[0]} to be rejected")


@case("Divergence that a majority shares")
def shared_divergence_stops_the_correct_node(cluster):
    one, two, three = cluster.establish()
    for node in (one, two):
        node.restart(suffix="!")
    one.write("second")
    cluster.expect_stop(three, DIVERGED)
    for node in (one, two):
        node.expect_value("second!")


@case(role=("leader", "follower"))
def node_without_a_majority_is_not_ready(cluster, role):
    cluster.establish()
    leader = cluster.leader()
    followers = [node for node in cluster.initial if node is not leader]
    last, first, second = [leader, *followers] if role == "leader" else [*followers, leader]
    first.kill()
    last.write("second")
    last.wait_for(last.is_ready, "readiness with a majority")
    second.kill()
    last.wait_for(lambda: last.fetch("/readyz")[0] == 503, "/readyz to fail")
    last.expect_unavailable()
    last.wait_for(lambda: last.fetch("/livez")[0] == 200, "/livez to succeed")
    first.start()
    last.wait_for(last.is_ready, "readiness after a restart")
    last.expect_value("second")
