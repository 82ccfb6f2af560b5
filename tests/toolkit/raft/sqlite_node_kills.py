#!/usr/bin/env python3
"""Kills the processes of examples/sqlite_node at random, while a client writes and reads.

    sqlite_node_kills.py PROGRAM [KILLS [SEED]]

A read on any node must return the last acknowledged write of its key, or a later one whose outcome is unknown.
"""

import contextlib
import pathlib
import random
import select
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time

PROGRAM = sys.argv[1]
KILLS = int(sys.argv[2]) if len(sys.argv) > 2 else 12
CHANCE = random.Random(int(sys.argv[3]) if len(sys.argv) > 3 else 1)
PATIENCE = 90  # seconds; only a hang takes that long


def free_addresses(count):
    sockets = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(count)]
    for each in sockets:
        each.bind(("127.0.0.1", 0))
    addresses = {i + 1: f"127.0.0.1:{each.getsockname()[1]}" for i, each in enumerate(sockets)}
    for each in sockets:
        each.close()
    return addresses


class Cluster:
    def __init__(self, folder):
        self.folder = folder
        self.addresses = free_addresses(4)
        self.running = {}
        self.possible = {}  # for each key, the values that a read may return
        self.unknown = {}  # for each key, writes that may still take effect
        self.writes = 0

    def command(self, node, mode):
        known = {1, 2, 3, node}  # the founders learn the address of node 4 from the log
        peers = [f"{each}={self.addresses[each]}" for each in sorted(known)]
        return [PROGRAM, mode, str(node), self.folder / f"{node}.db", *peers]

    def start(self, node, mode="start"):
        with open(self.folder / f"{node}.log", "ab") as log:
            self.running[node] = subprocess.Popen(
                self.command(node, mode), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)

    def kill(self, node):
        process = self.running.pop(node)
        assert process.poll() is None, f"node {node} has exited"
        process.kill()
        process.communicate()

    def send(self, node, line):
        self.running[node].stdin.write(line.encode() + b"\n")

    def ask(self, node, line):
        self.send(node, line)
        output = self.running[node].stdout
        assert select.select([output], [], [], PATIENCE)[0], f"node {node} does not answer {line}"
        return output.readline().decode().strip()

    def insist(self, line, nodes=None):
        """Repeats the request until its outcome is known. Returns the node and its reply."""
        end = time.monotonic() + PATIENCE
        node = CHANCE.choice(nodes or list(self.running))
        while (reply := self.ask(node, line)).startswith(("refused", "unknown")):
            assert time.monotonic() < end, f"{line}: {reply}"
            if reply == "unknown" and line.startswith("put"):
                self.unknown.setdefault(line.split()[1], set()).add(line.split()[2])
            leader = int(reply.split()[-1]) if reply != "unknown" else 0
            if nodes or leader == node or leader not in self.running:
                time.sleep(0.05)
                leader = CHANCE.choice(nodes or list(self.running))
            node = leader
        return node, reply

    def next_write(self):
        self.writes += 1
        return f"key{CHANCE.randrange(8)}", f"{self.writes}-" + "x" * CHANCE.choice([1, 1, 1, 1500])

    def write(self):
        key, value = self.next_write()
        leader, reply = self.insist(f"put {key} {value}")
        assert reply == "ok", reply
        self.possible[key] = {value}
        self.read(key, CHANCE.choice(list(self.running)))
        return leader

    def read(self, key, node):
        reply = self.insist(f"get {key}", [node])[1]
        allowed = self.possible[key] | self.unknown.get(key, set())
        assert reply.removeprefix("value ") in allowed, f"node {node}, {key}: {reply[:40]}"
        self.possible[key] = {reply.removeprefix("value ")}

    def crash_during_write(self):
        leader = [self.write() for _ in range(CHANCE.randrange(5, 25))][-1]
        others = [node for node in self.running if node != leader]
        victims = [leader] + CHANCE.choice([[], [], others[:1], others])
        key, value = self.next_write()
        self.unknown.setdefault(key, set()).add(value)
        self.send(leader, f"put {key} {value}")
        time.sleep(CHANCE.random() / 200)
        for node in victims:
            self.kill(node)
        for node in victims:
            self.start(node)

    def log_of(self, node):
        return (self.folder / f"{node}.log").read_text()


def exercise(cluster):
    for node in (1, 2, 3):
        cluster.start(node, "bootstrap")
    for key in range(8):  # more than one datagram and one record of a snapshot
        assert cluster.insist(f"put large{key} {'y' * 10000}")[1] == "ok"
        cluster.possible[f"large{key}"] = {"y" * 10000}
    assert cluster.insist("get nothing")[1] == "absent"
    assert cluster.ask(1, "add 4 nowhere").startswith("usage")
    assert "max_message_bytes" in cluster.ask(cluster.write(), "put key " + "z" * 33000)
    for _ in range(KILLS // 2):
        cluster.crash_during_write()
    while cluster.writes < 130:
        cluster.write()

    cluster.kill(3)  # it will not know node 4, which needs a snapshot
    cluster.start(4)
    assert cluster.insist(f"add 4 {cluster.addresses[4]}", [1, 2])[1] == "ok"
    end = time.monotonic() + PATIENCE
    while "\nvoters 1 2 3 4\n" not in "\n" + cluster.log_of(4):
        assert time.monotonic() < end, "node 4 gets no vote"
        cluster.write()
    cluster.start(3)
    cluster.kill(1)  # from here on, a majority needs nodes 3 and 4
    cluster.write()
    cluster.start(1)
    for _ in range(KILLS - KILLS // 2):
        cluster.crash_during_write()
    for node in list(cluster.running):
        for key in list(cluster.possible):
            cluster.read(key, node)

    cluster.kill(4)
    with contextlib.closing(sqlite3.connect(cluster.folder / "4.db")) as database:
        assert database.execute("SELECT count(*) FROM log WHERE key BETWEEN 1 AND 50").fetchone() == (0,)
    again = subprocess.run(cluster.command(4, "bootstrap"), capture_output=True, text=True, check=False)
    assert again.returncode == 1 and "not empty" in again.stderr, again


with tempfile.TemporaryDirectory() as scratch:
    group = Cluster(pathlib.Path(scratch))
    try:
        exercise(group)
    except BaseException:
        for path in sorted(group.folder.glob("*.log")):
            print(path.name, path.read_text()[-3000:])
        raise
    finally:
        for left in group.running.values():
            left.kill()
            left.wait()
print(f"{group.writes} writes and {KILLS} crashes lost nothing")
