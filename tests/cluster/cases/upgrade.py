# SPDX-License-Identifier: BSL-1.0
"""Nodes of an older version beside those of this one."""

from harness.case import case, strike
from harness.outcome import Skipped, expect, expect_equal, say, wait_until
from harness.resp import Refusal


def try_script(node):
    try:
        return node.ask("EVAL", "return redis.call('incr', 'scripted')", 0, timeout=15)
    except Refusal as error:
        return str(error)


@case(seconds=150)
def upgrade(context):
    """the nodes of the version before this one are upgraded one by one under load, one goes back in between"""
    if context.older is None:
        raise Skipped("upgrade: no version before this one that works beside it is to be had")
    with context.cluster() as cluster:
        for node in cluster.nodes:
            node.server = context.older
        cluster.start()

        def run(node, server, what):
            load.wait_progress(100, 15, f"before node {node.number} {what}")
            count = strike(load, lambda: expect_equal(node.terminate(), 0, "exit status on SIGTERM"))
            node.server = server
            node.start()
            cluster.wait_caught_up()
            say(f"node {node.number} {what}, {count} requests in flight")

        with context.load(cluster) as load:
            order = context.random.sample(cluster.nodes, len(cluster.nodes))
            run(order[0], cluster.server, "is upgraded")
            run(order[1], cluster.server, "is upgraded")
            run(order[1], context.older, "goes back to the older version")
            run(order[1], cluster.server, "is upgraded once more")
            wait_until(lambda: "needs protocol version 8" in str(try_script(order[0])), 15,
                       "scripts are rejected beside the older version")
            before = int(order[0].status()["protocol_version"])
            run(order[2], cluster.server, "is upgraded as the last one")
            wait_until(lambda: all(int(node.status()["protocol_version"]) > before for node in order), 15,
                       "the new version is in force")
            cluster.wait_ready()
            expect_equal(try_script(order[0]), 1, "the first script that is executed")
            order[0].terminate()
            order[0].server = context.older
            order[0].start()
            wait_until(lambda: not order[0].running() or "another protocol version" in order[0].log_text(), 15,
                       "the older program stops, or is refused")
            expect(not (order[0].status() or {}).get("leader"), "the older program takes part")
            order[0].terminate()
            order[0].server = cluster.server
            order[0].start()
            cluster.wait_caught_up()
            load.wait_progress(300, 15, "after all were upgraded")
        context.judge_all(cluster)
