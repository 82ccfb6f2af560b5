# SPDX-License-Identifier: BSL-1.0
"""What happens to a deployment. A fault lasts until `heal`; a change goes on while further faults occur."""

import signal
import time

from deployment import NODE, SHARDS
from nodes import eventually, expect


def running(cluster):
    nodes = [node for node in cluster.members if node.process]
    return cluster.random.sample(nodes, len(nodes))


# --- faults ---

def kill(cluster, node):
    node.kill()


def kill_all(cluster, _):
    for node in cluster.members:
        node.kill()


def shut_down(cluster, node):
    node.shut_down()


def restart(cluster, node):
    node.restart()


def pause(cluster, node):
    node.process.send_signal(signal.SIGSTOP)
    time.sleep(cluster.random.uniform(0.2, 5))
    node.process.send_signal(signal.SIGCONT)


def isolate(cluster, node):
    for other in cluster.members:
        cluster.links.cut(node.id, other.id)
        cluster.links.cut(other.id, node.id)


def cut_one_way(cluster, node):
    cluster.links.cut(node.id, cluster.random.choice([each for each in cluster.members if each is not node]).id)


def reset_links(cluster, node):
    for other in cluster.members:
        cluster.links.drop(node.id, other.id)


def slow_down(cluster, node):
    for other in cluster.members:
        cluster.links.directions[other.id, node.id].delay = cluster.random.uniform(0.01, 0.1)


# --- requests that may fail during a fault ---

def transfer_leadership(cluster, node):
    shard = ["--shard", cluster.random.randrange(SHARDS)] if cluster.kind == "sharded" else []
    cluster.control("leader", node.id, *shard)


def take_backup(cluster, _):
    path = cluster.folder / "backup"
    status, output = cluster.control("backup", path)
    expect(path.exists() == (status == 0), f"synodctl backup exited with {status}, and the file disagrees: {output}")
    path.unlink(missing_ok=True)


def renew_certificate(cluster, node):
    cluster.certify(f"node-{node.id}", NODE)


EVENTS = [kill, kill_all, shut_down, restart, pause, isolate, cut_one_way, reset_links, slow_down, transfer_leadership,
          take_backup, renew_certificate]


# --- changes of members: each begins in a healthy cluster, and returns the node that leaves ---

def request_change(cluster, *words):
    """An outcome that is unknown may have removed the node that a repetition names."""
    def is_recorded():
        status, _ = cluster.control("members", *words, "--no-wait")
        outcomes.append(status)
        return status == 0 or (status == 1 and 3 in outcomes)

    outcomes = []
    eventually(is_recorded, f"synodctl members {words}")


def start_new(cluster):
    new = cluster.new_node(*cluster.members)
    new.start()
    return new


def add(cluster):
    new = start_new(cluster)
    request_change(cluster, "add", new.entry)
    cluster.members.append(new)


def drain(cluster):
    old = cluster.members.pop(cluster.random.randrange(len(cluster.members)))
    request_change(cluster, "drain", old.id)
    return old


def replace(cluster, is_lost=False):
    old = cluster.members.pop(cluster.random.randrange(len(cluster.members)))
    if is_lost:
        old.wipe()
    new = start_new(cluster)
    request_change(cluster, "replace", old.id, new.entry)
    cluster.members.append(new)
    return old


def replace_lost(cluster):
    return replace(cluster, is_lost=True)


def changes(cluster):
    size = len(cluster.members)
    return [replace, replace_lost, *([add] if size < 5 else []), *([drain] if size > 3 else [])]
