#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Writes the archives that are missing from fixtures/, with the code of the released commits."""

import argparse
import os
import shlex
import subprocess
import tarfile
import tempfile
from collections.abc import Callable
from pathlib import Path

from server_process import Node, cluster, start_all, wait_until

FIXTURES = Path(__file__).resolve().parent / "fixtures"
DAY_SECONDS = 86_400


class Release:
    """Builds programs against the sources of one commit."""

    def __init__(self, work: Path, commit: str, *flags: str) -> None:
        self.root = work / commit
        self.flags = flags
        if not self.root.exists():
            command = ["git", "archive", commit, "include", "examples"]
            archive = subprocess.check_output(command, cwd=FIXTURES.parents[2])
            self.root.mkdir(parents=True)
            subprocess.run(["tar", "-x"], input=archive, cwd=self.root, check=True)

    def build(self, name: str, sources: list[Path]) -> Path:
        if not (self.root / name).exists():
            command = shlex.split(os.environ.get("CXX", "c++"))
            command += ["-std=c++20", "-Iinclude", "-I.", *self.flags, *map(str, sources)]
            command += ["-o", name, "-pthread", "-lrocksdb", "-lssl", "-lcrypto", "-lcrypt"]
            subprocess.run(command, cwd=self.root, check=True)
        return self.root / name

    def server(self) -> Path:
        return self.build("server", sorted(self.root.glob("examples/server/*.cpp")))

    def run(self, writer: str, out: Path) -> None:
        subprocess.run([self.build(writer, [FIXTURES / f"{writer}.cpp"])], cwd=out, check=True)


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
            wait_until(lambda: int(node.status("protocol_version")) >= 7, "protocol 7")
            if node.status("protocol_version") != "7":
                (out / "cluster-id").write_text(node.status("cluster_id"))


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


def archive_entry(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    entry.uid = entry.gid = entry.mtime = 0
    entry.uname = entry.gname = ""
    return None if entry.name.startswith("output-") else entry


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--work", type=Path, required=True, help="where the releases are built")
    parser.add_argument("--server", type=Path, default="build/release/examples/synod-server",
                        help="writes the formats that no release has")
    options = parser.parse_args()
    work = options.work.resolve()
    first, second = Release(work, "a2ea8f8", "-DFORMAT_1"), Release(work, "4904d4d")
    writers: dict[str, Callable[[Path], None]] = {
        "server-rocksdb-1": lambda out: write_node(first.server(), out),
        "cluster-rocksdb-1": lambda out: write_cluster(first.server(), out),
        "server-rocksdb-2": lambda out: write_node(second.server(), out, "rocksdb"),
        "server-file-log-1": lambda out: write_node(second.server(), out, "files"),
        "server-protocol-8": lambda out: write_node(options.server.resolve(), out, "files"),
        "rocksdb-log-1": lambda out: first.run("write_log", out),
        "rocksdb-log-2": lambda out: second.run("write_log", out),
        "service-1": lambda out: second.run("write_service", out),
        "register-1": lambda out: second.run("write_register", out),
        "newer": lambda out: second.run("write_newer", out),
    }
    for name, write in writers.items():
        target = FIXTURES / f"{name}.tar.gz"
        if target.exists():
            continue
        with tempfile.TemporaryDirectory() as scratch:
            write(Path(scratch))
            with tarfile.open(target, "w:gz") as archive:
                for path in sorted(Path(scratch).iterdir()):
                    archive.add(path, path.name, filter=archive_entry)
        print(f"{target.name}: {target.stat().st_size} bytes")


if __name__ == "__main__":
    main()
