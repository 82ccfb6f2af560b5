# SPDX-License-Identifier: BSL-1.0
"""Remote clients that call for the length of one round, and record what they were told."""

import contextlib
import itertools
import random
import threading
import time

from harness.history import History
from nodes import Node

CLIENTS = 3
KEYS = 6
# Enough for snapshots in the background, also of each shard.
BALLAST_KEYS = 30
BALLAST_BYTES = 200_000


class Client(Node):
    def __init__(self, cluster, number):
        self.cluster, self.id, self.peers, self.process = cluster, number, [], None
        self.data, self.status_port = "", 0
        self.log_file = cluster.folder / f"client-{number}.log"

    def __str__(self):
        return f"client {self.id}"


class Load:
    """Each round has keys of its own, so its history can be judged alone."""

    def __init__(self, cluster, round_number):
        self.cluster, self.round = cluster, round_number
        self.history = History()
        self.problems = []
        self.ends = threading.Event()
        self.values = itertools.count(1_000_000, 1_000_000)

    def call(self, client, kind, key):
        argument = next(self.values) if kind == "set" else "-"
        began = time.monotonic_ns()
        outcome, _, response = client.request(kind, key, argument).partition(" ")
        if outcome == "done":
            self.history.ended(client.id, began, time.monotonic_ns(), kind, key, argument, response)
        elif outcome == "unknown":
            self.history.unknown(client.id, began, kind, key, argument)
        else:
            self.history.refused()

    def keys(self):
        return [f"{self.round}-{number}" for number in range(KEYS)]

    def keep_calling(self, client, draw):
        try:
            while not self.ends.wait(draw.uniform(0, 0.1)):
                if client.id == 0 and draw.random() < 0.2:
                    client.request("fill", f"ballast-{draw.randrange(BALLAST_KEYS)}", BALLAST_BYTES)
                self.call(client, draw.choice(["get", "get", "incr", "incr", "set"]), draw.choice(self.keys()))
        except (AssertionError, OSError) as problem:
            self.problems.append(problem)

    @contextlib.contextmanager
    def running(self):
        clients = [Client(self.cluster, number) for number in range(CLIENTS)]
        threads = [threading.Thread(target=self.keep_calling, args=(each, random.Random(self.cluster.random.random())))
                   for each in clients]
        try:
            for client, thread in zip(clients, threads, strict=True):
                client.start(servers=self.cluster.servers(), **self.cluster.credentials("client"))
                thread.start()
            yield
        finally:
            self.ends.set()
            for client, thread in zip(clients, threads, strict=True):
                if thread.ident:
                    thread.join()
                client.kill()
        if self.problems:
            raise self.problems[0]

    def read_back(self, node):
        """After healing, so that a write that was lost late shows too."""
        for key in self.keys():
            began = time.monotonic_ns()
            value = node.insist("get", key)
            self.history.ended(CLIENTS, began, time.monotonic_ns(), "get", key, "-", value)
