# SPDX-License-Identifier: BSL-1.0
"""At the quota or the disk reserve, writes are rejected and every node keeps running."""

import shutil

from harness.case import Context, case
from harness.cluster import Cluster, Node
from harness.networks import small_disk
from harness.outcome import Failure, expect, expect_equal, say, wait_until
from harness.resp import Refusal

VALUE = b"v" * 500_000


def rejection(node: Node, key: str = "probe", value: bytes = b"v") -> str:
    """The error of a SET; empty if it succeeds."""
    try:
        node.ask("SET", key, value, timeout=10)
    except Refusal as why:
        return str(why)
    return ""


def fill_until_rejected(node: Node, option: str) -> int:
    for count in range(300):
        if option in rejection(node, f"key{count}", VALUE):
            return count
    raise Failure(f"no write was rejected for {option}")


def wait_rejecting(cluster: Cluster, option: str) -> None:
    wait_until(lambda: all(option in rejection(node) for node in cluster.nodes), 20, "all nodes reject writes")


def read_delete_resume(cluster: Cluster) -> None:
    for node in cluster.nodes:
        wait_until(lambda node=node: succeeds(node, "GET", "key0") == VALUE, 20, "reads continue")
    wait_until(lambda: succeeds(cluster.nodes[0], "FLUSHALL"), 20, "deletes continue")
    wait_until(lambda: not any(rejection(node) for node in cluster.nodes), 30, "writes resume")


def succeeds(node: Node, *command: str) -> object:
    try:
        return node.ask(*command, timeout=10)
    except Refusal:
        return None


@case(seconds=90)
def limits_quota(context: Context) -> None:
    """one node's quota applies on all of them, and deletes lift it"""
    with context.cluster() as cluster:
        cluster.nodes[2].extra = ["--quota-mib", "2"]
        cluster.start()
        fill_until_rejected(cluster.nodes[0], "--quota-mib")
        wait_rejecting(cluster, "--quota-mib")
        expect("--quota-mib" in cluster.nodes[0].log_text(), "the log does not name the option")
        read_delete_resume(cluster)


@case(seconds=150)
def limits_own_data(context: Context) -> None:
    """the data fills every disk: writes are rejected, all restart, and deletes make room"""
    with context.cluster() as cluster:
        for node in cluster.nodes:
            small_disk(node.data, 128)
        cluster.start()
        say(f"rejected after {fill_until_rejected(cluster.nodes[0], '--disk-reserve-mib') // 2} MB")
        for node in cluster.nodes:
            expect(node.running(), f"node {node.number} has exited")
            node.kill()
        for node in cluster.nodes:
            node.start()
        wait_until(lambda: all(node.status() for node in cluster.nodes), 30, "all nodes restart")
        read_delete_resume(cluster)


@case(seconds=90)
def limits_foreign_file(context: Context) -> None:
    """another file leaves 1 MiB on one disk: all nodes reject writes until it is removed"""
    with context.cluster() as cluster:
        victim = cluster.nodes[2]
        small_disk(victim.data, 128)
        cluster.start()
        wait_until(lambda: shutil.disk_usage(victim.data).used >= 32 << 20, 20, "both log segments exist")
        foreign = victim.data / "foreign"
        foreign.write_bytes(bytes(shutil.disk_usage(victim.data).free - (1 << 20)))
        wait_rejecting(cluster, "--disk-reserve-mib")
        expect_equal(victim.terminate(), 0, "exit status on a nearly full disk")
        victim.start()
        wait_until(victim.status, 20, "it restarts")
        wait_rejecting(cluster, "--disk-reserve-mib")
        foreign.unlink()
        wait_until(lambda: not any(rejection(node) for node in cluster.nodes), 20, "writes resume")
