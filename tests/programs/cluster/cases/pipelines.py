# SPDX-License-Identifier: BSL-1.0
"""What a connection sends in one go takes effect in that order, and once, whichever leader is lost."""

import threading

from harness.case import case
from harness.outcome import Failure, expect, expect_equal, say, wait_until
from harness.redis_commands import received
from harness.resp import Broken, Connection, encode

PAIRS = 40  # of a pipeline


class Pipeliner(threading.Thread):
    """Counts a key of its own up, and reads it behind each step."""

    def __init__(self, node, key):
        super().__init__(daemon=True)
        self.address, self.key = node.client, key
        self.stopping = threading.Event()
        self.pipelines = 0
        self.wrong = None

    def run(self):
        pipeline = (encode("INCR", self.key) + encode("GET", self.key)) * PAIRS
        try:
            with Connection(self.address, 15) as connection:
                while not self.stopping.is_set():
                    connection.send(pipeline)
                    for count in range(self.pipelines * PAIRS + 1, (self.pipelines + 1) * PAIRS + 1):
                        expect_equal(received(connection), count, f"INCR {self.key}")
                        expect_equal(received(connection), str(count), f"GET {self.key} behind it")
                    self.pipelines += 1
        except (Failure, Broken) as failure:
            self.wrong = str(failure)


def go_on(clients, pipelines, what):
    wanted = [client.pipelines + pipelines for client in clients]

    def is_reached():
        for client in clients:
            expect(not client.wrong, client.wrong)
        return all(client.pipelines >= count for client, count in zip(clients, wanted))

    wait_until(is_reached, 30, what)


@case(seconds=120, requests=0)
def pipelines_keep_their_order(context):
    """writes and reads in turn, pipelined at followers, while leaders die: each read sees its write"""
    with context.cluster() as cluster:
        cluster.start()
        for turn in range(context.rounds(4, 12)):
            leader = cluster.wait_leader()
            clients = [Pipeliner(node, f"{turn}-{node.number}-{i}")
                       for node in cluster.followers(leader) for i in range(2)]
            for client in clients:
                client.start()
            go_on(clients, 60, "the nodes have opened their sessions")
            if turn == 1:
                leader.pause()
                go_on(clients, 5, "answers beside a frozen leader")
                leader.resume()
                go_on(clients, 20, "answers after it has woken")
            else:
                leader.kill()
                go_on(clients, 20, "answers without the old leader")
                leader.start()
            for client in clients:
                client.stopping.set()
            for client in clients:
                client.join(20)
                expect(not client.wrong, client.wrong)
            say(f"node {leader.number} lost under {sum(one.pipelines for one in clients)} pipelines")
            cluster.wait_caught_up()
