# SPDX-License-Identifier: BSL-1.0
"""Fills the data directories of synod-server that stored_data.py checks."""

import shutil
import socket
import subprocess
from pathlib import Path

from server_process import TIMEOUT_SECONDS, Node, cluster, start_all, wait_until

DAY_SECONDS = 86_400
YEAR_9999 = 253_402_300_799
MIB = 1 << 20


def write_keys(node: Node, prefix: str) -> None:
    """Uses every kind of write that a2ea8f8 has. stored_data.py checks the result."""
    node.call("SET", f"{prefix}:binary", "".join(map(chr, range(256))))
    node.call("SET", f"{prefix}:empty", "")
    commands = f"""
        SET @text first NX; SET @text ignored NX; SET @text second XX GET; SET @absent x XX
        INCRBY @number 50; DECRBY @number 8
        SET @deleted x; DEL @deleted; SET @expired x PX 1
        SET @ttl x EX {DAY_SECONDS}; SET @ttl kept KEEPTTL
        SET @expiring x; EXPIRE @expiring {DAY_SECONDS}
        SET @persisted x EX 60; PERSIST @persisted
        SET @lock token EX 60; SYNOD RENEW @lock token {DAY_SECONDS * 1000}
        SET @unlocked token; SYNOD UNLOCK @unlocked token"""
    for command in commands.strip().replace("@", f"{prefix}:").replace("\n", ";").split(";"):
        node.call(*command.split())
    session, closed = (str(node.call("SYNOD", "SESSION", "OPEN", 600_000)) for _ in range(2))
    node.call("SET", f"{prefix}:session", session)
    node.call("SET", f"{prefix}:closed", closed)
    node.call("SYNOD", "SESSION", "CALL", session, 1, 1, "INCRBY", f"{prefix}:once", 7)
    node.call("SYNOD", "SESSION", "KEEPALIVE", session)
    node.call("SYNOD", "SESSION", "CLOSE", closed)


def write_later_commands(node: Node) -> None:
    """Uses the writes that 4904d4d added, except FLUSHALL."""
    node.call("MSET", "a", "1", "b", "2")
    node.call("MSETNX", "c", "3")
    node.call("APPEND", "a", "0")
    node.call("GETDEL", "b")


def write_node(server: Path, out: Path, store: str | None = None) -> None:
    """One node that is killed. `store` is None for a2ea8f8, which has no such option."""
    with cluster(server, out, 1) as [node]:
        start_all([node], "--keep-entries", "2", *(["--store", store] if store else []))
        write_keys(node, "snapshot")
        node.take_snapshot()
        write_keys(node, "log")
        if store:
            write_later_commands(node)
            wait_until(lambda: node.has_protocol(7), "protocol 7")


def write_cluster(server: Path, out: Path) -> None:
    """Three nodes that stop. Node 3 installs the leader's snapshot, and misses later writes."""
    with cluster(server, out, 3) as nodes:
        start_all(nodes[:2], "--keep-entries", "2")
        write_keys(nodes[0], "snapshot")
        for node in nodes[:2]:
            node.take_snapshot()
        start_all(nodes[2:])
        wait_until(lambda: nodes[2].status("snapshot_index") != "0", "the leader's snapshot")
        nodes[2].stop()
        write_keys(nodes[0], "log")
        for node in nodes[:2]:
            node.stop()


def write_at_protocol_0(server: Path, out: Path) -> None:
    """Two nodes that are killed. They have agreed on no protocol, because the third has never started."""
    with cluster(server, out, 3) as nodes:
        first, second, _ = nodes
        start_all([first, second], "--keep-entries", "2")
        write_keys(first, "snapshot")
        first.take_snapshot()  # node 2 keeps everything in its log
        write_keys(first, "log")
        write_later_commands(first)
        if first.has_protocol(1) or second.has_protocol(1):
            raise RuntimeError("this release agrees on a protocol without the third node")


def write_batches(node: Node, prefix: str) -> None:
    """Uses the scripts and transactions that cf587d5 added."""
    node.call("SET", f"{prefix}:script", str(node.call("SCRIPT", "LOAD", f"return '{prefix}'")))
    node.call("EVAL", "return redis.call('INCRBY', KEYS[1], ARGV[1])", 1, f"{prefix}:batch", 5)
    with socket.create_connection(("127.0.0.1", node.port), TIMEOUT_SECONDS) as connection:
        commands = "WATCH @;MULTI;APPEND @ 0;INCRBYFLOAT @ 0.5;EXEC;"
        connection.sendall(commands.replace("@", f"{prefix}:batch").replace(";", "\r\n").encode())
        wait_until(lambda: node.call("GET", f"{prefix}:batch") == "50.5", "the transaction")


def write_with_batches(server: Path, out: Path, store: str, size: int, *options: str) -> None:
    """Nodes of cf587d5 or later that are killed, and a backup."""
    with cluster(server, out, size) as nodes:
        start_all(nodes, "--keep-entries", "2", "--store", store, "--backup-dir", str(out), *options)
        first = nodes[0]
        wait_until(lambda: first.status("cluster_id").strip("0") != "", "the cluster ID")
        (out / "cluster-id").write_text(first.status("cluster_id"))
        write_keys(first, "snapshot")
        write_batches(first, "snapshot")
        for node in nodes:
            node.call("DBSIZE")  # returns once the node has caught up
            node.take_snapshot()
        write_keys(first, "log")
        write_batches(first, "log")
        write_later_commands(first)
        first.call("SYNOD", "BACKUP", "server")


def write_protocol_9_commands(node: Node, prefix: str) -> None:
    """A far expiry date, portable `math` and a transaction in parts."""
    node.call("SET", f"{prefix}:far", "x", "EXAT", YEAR_9999)
    node.call("EVAL", "redis.call('SET', KEYS[1], string.format('%.17g', math.sin(1)))", 1, f"{prefix}:math")
    with socket.create_connection(("127.0.0.1", node.port), TIMEOUT_SECONDS) as connection:
        key = f"{prefix}:parts"
        write = f"*3\r\n$3\r\nSET\r\n${len(key)}\r\n{key}\r\n${MIB // 2}\r\n{'x' * (MIB // 2)}\r\n"
        connection.sendall(f"MULTI\r\n{write * 3}SET {key} last\r\nEXEC\r\n".encode())
        wait_until(lambda: node.call("GET", key) == "last", "the transaction")


def write_restored(server: Path, log_tool: Path, out: Path) -> None:
    """Two nodes of 1a226ec5 or later that are killed. One began an era from a backup, and the other joined it."""
    write_with_batches(server, out, "files", 1)
    with cluster(server, out, 2) as nodes:
        first, second = nodes
        shutil.rmtree(first.data)
        backup, own_entry = out / "server.backup", first.peers.split(",")[0]
        subprocess.run([log_tool, "restore", "--cluster", "fixture", backup, first.data, own_entry], check=True)
        backup.unlink()
        first.command[first.command.index(first.peers)] = own_entry
        start_all([first], "--keep-entries", "2")
        start_all([second], "--keep-entries", "2", "--join")
        wait_until(lambda: first.status("members") == "voters 1 2", "the second voter")
        (out / "cluster-id").write_text(first.status("cluster_id"))
        write_protocol_9_commands(first, "snapshot")
        second.call("DBSIZE")  # returns once the node has caught up
        second.take_snapshot()  # node 1 keeps the era and the members in its log
        write_protocol_9_commands(first, "log")
