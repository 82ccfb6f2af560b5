# SPDX-License-Identifier: BSL-1.0
"""The leader goes again and again, by default options: the longest wait of a client that writes at another node."""

import statistics
import time

from harness.cluster import Cluster, Node
from harness.outcome import say
from harness.resp import Refusal
from pauses import Watcher

# What happens to the leader, what brings it back, and the share of --kills.
FAULTS = {"SIGKILL": (Node.kill, Node.start, 1),
          "SIGTERM": (Node.terminate, Node.start, 0.4),
          "SYNOD TRANSFER": (lambda node: node.ask("SYNOD", "TRANSFER"), lambda _: None, 0.4),
          "SIGSTOP": (Node.pause, Node.resume, 0.4)}


def waits_by(fault, times, cluster, chance):
    strike, mend, _ = FAULTS[fault]
    waits, errors = [], 0
    for _ in range(times):
        cluster.wait_caught_up()
        time.sleep(0.3 + chance.random() * 0.2)
        leader = cluster.wait_leader()
        with Watcher(chance.choice(cluster.followers(leader)).client, "SET", "failover", "x") as client:
            strike(leader)
            time.sleep(0.05)
            waits.append(client.longest_ms())
            errors += client.errors.value
        cluster.wait_leader(among=cluster.followers(leader))
        mend(leader)
    say(f"failover: {fault}")
    return {"leader": fault, "times": times, "median_ms": statistics.median(waits),
            "least_ms": min(waits), "most_ms": max(waits), "failed_writes": errors}


def measure(options, folder, chance):
    with Cluster(options.server, folder) as cluster:
        cluster.start()
        rows = []
        for fault, (_, _, share) in FAULTS.items():
            try:
                rows.append(waits_by(fault, max(1, round(options.kills * share)), cluster, chance))
            except Refusal as refusal:
                if "SYNOD knows" not in str(refusal):
                    raise
                say(f"SKIPPED: failover: {options.server} does not know {fault}")
        return rows
