# SPDX-License-Identifier: BSL-1.0
"""Other quorums than a majority, on the server of quorum_node.cpp."""

import time

from harness.case import case, strike
from harness.cluster import Cluster
from harness.outcome import Skipped, expect, say, wait_until


def cluster_of(context, rule, numbers=(1, 2, 3, 4, 5)):
    if context.quorums is None:
        raise Skipped("no server with other quorums was given (--quorums)")
    return Cluster(context.quorums, context.folder, numbers, name=rule)


def two_decide_and_three_do_not(context, rule):
    """What only two nodes have is acknowledged, so the three others must not go on without them."""
    with cluster_of(context, rule) as cluster:
        cluster.start()
        with context.load(cluster, pause=0.01) as load:
            for _ in range(context.rounds(1, 3)):
                cluster.wait_caught_up()
                load.wait_progress(100, 30, "with all five nodes")
                leader = cluster.wait_leader()
                # With flexible quorums two nodes keep a leader, but cannot elect one.
                two = [leader, cluster.followers(leader)[0]] if rule == "flexible" else cluster.nodes[:2]
                three = [node for node in cluster.nodes if node not in two]
                count = strike(load, lambda: [node.kill() for node in three])
                load.wait_progress(100, 30, "with two nodes of five")

                strike(load, lambda: [node.kill() for node in two])
                for node in three:
                    node.start()
                wait_until(lambda: all(node.status() for node in three), 20, "three nodes are back")
                end = time.monotonic() + 3  # each of them has campaigned by then
                while time.monotonic() < end:
                    expect(cluster.leader(three) is None, "three nodes that are no quorum have a leader")
                    time.sleep(0.1)

                for node in two:
                    node.start()
                load.wait_progress(100, 30, "with all five nodes again")
                say(f"three killed with {count} requests in flight: two went on; the three alone did not")
        context.judge_all(cluster)


@case(seconds=150)
def quorum_weighted(context):
    """node 1 has three votes: it and one more of five go on, the three others do not"""
    two_decide_and_three_do_not(context, "weighted")


@case(seconds=150)
def quorum_hierarchical(context):
    """two sites of one node each go on, a third site of three nodes does not"""
    two_decide_and_three_do_not(context, "hierarchical")


@case(seconds=150)
def quorum_expression(context):
    """1 & (2 | 3): nodes 1 and 2 of five go on, the three others do not"""
    two_decide_and_three_do_not(context, "expression")


@case(seconds=150)
def quorum_flexible(context):
    """two of five commit and four elect: the leader and one more go on, the three others do not"""
    two_decide_and_three_do_not(context, "flexible")


@case(seconds=60)
def quorum_forgotten(context):
    """a program that counts majorities is started among nodes with a rule: it is rejected, and says why"""
    with cluster_of(context, "weighted") as cluster:
        *others, wrong = cluster.nodes
        cluster.start()
        wrong.terminate()
        wrong.server = context.server
        wrong.start()
        wait_until(lambda: "have different quorum rules" in wrong.log_text(), 20, "the node names the cause")
        cluster.wait_ready(among=others)
        expect(wrong.status()["leader"] == 0, "the node follows a leader with another rule")
