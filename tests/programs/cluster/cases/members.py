# SPDX-License-Identifier: BSL-1.0
"""Nodes that come, go, lead and are replaced under load, each time by one command."""

import http.client
import shutil

from harness.case import case, seconds_of, strike
from harness.cluster import HOST, check_ended
from harness.outcome import Failure, expect_equal, say, wait_until
from harness.processes import free_ports
from harness.resp import Broken, Refusal


def ask_somebody(cluster, *command):
    """The answer of any node that is there and has a leader, as a person would get it."""
    def answer():
        for node in cluster.nodes:
            try:
                return node.ask(*command, timeout=6.0)
            except Broken:
                pass
            except Refusal as refused:
                if not str(refused).startswith("TRYAGAIN"):
                    raise
        return None

    return wait_until(answer, 20, "somebody answers " + " ".join(command[:2]))


def become(cluster, numbers):
    """Says the new list, and waits until all of its nodes have it."""
    expect_equal(ask_somebody(cluster, "SYNOD", "NODES", cluster.peers(numbers)), "OK", "the answer to SYNOD NODES")
    wait_voters(cluster, numbers)


def wait_voters(cluster, numbers):
    wanted = "voters " + " ".join(map(str, numbers))
    for number in numbers:
        wait_until(lambda node=cluster.node(number): (node.status() or {}).get("members") == wanted, 30,
                   f"node {number} says '{wanted}'")


@case(seconds=150)
def lost_disk(context):
    """a node and its disk are lost under load; a new node takes its place by one command"""
    with context.cluster(extra=["--snapshot-entries", "500", "--keep-entries", "50"]) as cluster:
        cluster.start()
        with context.load(cluster) as load:
            for turn in range(context.rounds(2, 6)):
                load.wait_progress(300, 20, "before a disk is lost")
                lost = cluster.wait_leader() if turn % 2 == 0 else cluster.nodes[0]
                count = strike(load, lost.kill)
                shutil.rmtree(lost.data)
                cluster.nodes.remove(lost)
                new = cluster.add(4 + turn, lost.client)
                new.extra = ["--replace", lost.number]
                new.start()
                took = seconds_of(lambda: wait_voters(cluster, [node.number for node in cluster.nodes]))
                load.wait_progress(100, 15, f"after node {new.number} has replaced node {lost.number}")
                say(f"node {lost.number} lost with {count} requests in flight, replaced in {took:.2f} s")
        cluster.wait_caught_up()
        context.judge_all(cluster)


@case(seconds=150)
def two_lost_disks(context):
    """the disks of two of three are lost: the third goes on alone, with all it had, and gets others again"""
    with context.cluster() as cluster:
        cluster.start()
        with context.load(cluster) as load:
            load.wait_progress(300, 20, "before two disks are lost")
        cluster.wait_caught_up()
        third = context.random.choice(cluster.nodes)
        for node in list(cluster.nodes):
            node.kill()
            if node is not third:
                shutil.rmtree(node.data)
                cluster.nodes.remove(node)
        third.extra = ["--alone"]
        third.start()
        check_ended(third, 0, ["is a single-node cluster"])
        third.extra = []
        third.start()
        cluster.wait_ready()
        for number in (4, 5):
            cluster.add(number).start()
        become(cluster, [node.number for node in cluster.nodes])
        with context.load(cluster, seed=context.seed + 1, prefix="again") as load:
            load.wait_progress(300, 20, "with three nodes again")
        say(f"node {third.number} went on alone, and with nodes 4 and 5 again")
        context.judge_all(cluster)


@case(seconds=150)
def three_five_three(context):
    """three nodes become five under load, and three again without the one that leads"""
    with context.cluster() as cluster:
        cluster.start()
        with context.load(cluster) as load:
            load.wait_progress(100, 15, "before the cluster grows")
            for number in (4, 5):
                cluster.add(number).start()
            become(cluster, [1, 2, 3, 4, 5])
            load.wait_progress(100, 15, "with five nodes")
            leaving = [cluster.wait_leader()]
            leaving.append(next(node for node in cluster.nodes if node not in leaving))
            become(cluster, [node.number for node in cluster.nodes if node not in leaving])
            for node in leaving:
                check_ended(node, 6, ["this node was removed from its group"])
                cluster.nodes.remove(node)
            load.wait_progress(100, 15, "with three nodes again")
            say(f"without nodes {leaving[0].number} (leader) and {leaving[1].number}, which ended by themselves")
        cluster.wait_caught_up()
        context.judge_all(cluster)


def metrics_at(port):
    connection = http.client.HTTPConnection(HOST, port, timeout=5)
    connection.request("GET", "/metrics")
    lines = connection.getresponse().read().decode().splitlines()
    connection.close()
    return {line.split()[0]: float(line.split()[1]) for line in lines if not line.startswith("#")}


@case(seconds=90)
def transfer(context):
    """leadership is moved by order under load, and /metrics shows it; a node that does not lead refuses"""
    with context.cluster() as cluster:
        ports = free_ports(len(cluster.nodes))
        for node, port in zip(cluster.nodes, ports):
            node.extra = ["--status", f"{HOST}:{port}"]
        cluster.start()
        with context.load(cluster) as load:
            for _ in range(context.rounds(4, 20)):
                load.wait_progress(100, 15, "before a transfer")
                old = cluster.wait_leader()
                new, third = context.random.sample(cluster.followers(old), 2)
                count = strike(load, lambda: old.ask("SYNOD", "TRANSFER", new.number))
                wait_until(lambda: all(metrics_at(port)["synod_leader"] == new.number for port in ports), 10,
                           f"the metrics of all name node {new.number} as the leader")
                try:
                    old.ask("SYNOD", "TRANSFER", third.number)
                    raise Failure("a node that does not lead takes the order")
                except Refusal as refused:
                    say(f"node {new.number} leads, {count} requests in flight; node {old.number}: {refused}")
        context.judge_all(cluster)
