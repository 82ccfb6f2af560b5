#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Writes the archives that are missing from fixtures/, with the code of the released commits."""

import argparse
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from coordinator_fixtures import write_coordinator
from etcd_fixtures import write_etcd
from output_fixtures import record_output
from payment_fixtures import write_payments
from record_handshakes import record_handshakes
from release_build import FIXTURES, Release, ReleaseWithApps, ReleaseWithCoordinator, ReleaseWithSchemas, unpack
from server_fixtures import write_at_protocol_0, write_cluster, write_node, write_restored, write_with_batches
from server_process import free_addresses, free_ports


def peer_entries(count: int) -> list[str]:
    return [f"{node}=127.0.0.1:{port}" for node, port in enumerate(free_ports(count), 1)]


def write_sharded(release: Release, out: Path, partial: bool = False) -> None:
    *initial, added = peer_entries(4)
    release.run("write_sharded", out, ",".join(initial), added)
    if partial:
        with tempfile.TemporaryDirectory() as scratch:
            copy = shutil.copytree(out, Path(scratch) / "copy")
            release.run("write_sharded", copy, ",".join([*initial, added]))
            for name in ("partial.backup", "from-partial"):
                shutil.move(copy / name, out)


def write_forced(release: ReleaseWithCoordinator, out: Path) -> None:
    """Node 2, which has every shard, after a forced recovery; and one of the nodes that it gave up."""
    tool = release.program("synod-log")
    *initial, added = peer_entries(4)
    release.run("write_sharded", out, ",".join(initial), added)
    subprocess.run([tool, "alone", out / "2", initial[1].removeprefix("2=")], check=True)
    (out / "store.backup").unlink()
    for name in ("3", "4"):
        shutil.rmtree(out / name)


def write_recovery(release: ReleaseWithSchemas, out: Path) -> None:
    """From the release's archive `sharded`: a plan for nodes 1 and 4, and node 1 after a recovery on its own."""

    def recover(*words: str | Path) -> None:
        subprocess.run([release.program("synodctl"), "--yes", "recover", *words], cwd=out, check=True)

    with tempfile.TemporaryDirectory() as scratch:
        nodes = Path(scratch)
        unpack(f"{release.root.name}-sharded", nodes)
        for node in ("1", "4"):
            recover("collect", nodes / node, f"report-{node}")
        recover("plan", "plan", "report-1", "report-4", "--lost", "2,3")
        recover("apply", shutil.copytree(nodes / "1", out / "pending"), "plan")

        recover("plan", nodes / "plan", "report-1", "--lost", "2,3,4")
        recover("apply", nodes / "1", nodes / "plan")
        release.run("write_sharded", nodes, ",".join(peer_entries(4)), "recover")
        shutil.move(nodes / "1", out / "recovered")


def writers_of(release: ReleaseWithCoordinator) -> dict[str, Callable[[Path], None]]:
    """The archives of 1a226ec5 or a later release, without the commit in their names."""

    def coordinator(out: Path) -> None:
        programs = release.program("synod-coordinator"), release.program("synodctl")
        write_coordinator(*programs, release.writer("write_coordination"), out)

    return {
        "server": lambda out: write_with_batches(release.server(), out, "files", 3),
        "server-rocksdb": lambda out: write_with_batches(release.server(), out, "rocksdb", 1),
        "server-paxos": lambda out: write_with_batches(release.server(), out, "files", 1, "--protocol", "paxos"),
        "server-zab": lambda out: write_with_batches(release.server(), out, "files", 1, "--protocol", "zab"),
        "server-restored": lambda out: write_restored(release.server(), release.program("synod-log"), out),
        "etcd": lambda out: write_etcd(release.etcd(), out),
        "coordination": lambda out: release.run("write_coordination", out, ",".join(peer_entries(3))),
        "coordinator": coordinator,
        "service": lambda out: release.run("write_service", out),
        "disk-machine": lambda out: release.run("write_disk", out),
        "register": lambda out: release.run("write_register", out),
        "sharded": lambda out: write_sharded(release, out, partial=True),
        "sharded-forced": lambda out: write_forced(release, out),
        "diverged": lambda out: release.run("write_diverged", out, ",".join(peer_entries(3))),
    }


def later_writers_of(release: ReleaseWithSchemas) -> dict[str, Callable[[Path], None]]:
    """The same for 32f306fa."""
    return writers_of(release) | {
        "handshakes": lambda out: record_handshakes(release.writer("handshake_roles"), "plain", out, 10),
        "sharded-handshakes": lambda out: record_handshakes(release.writer("handshake_roles"), "sharded", out, 10),
        "protocol-0-server": lambda out: write_at_protocol_0(release.server(), out),
        "protocol-0-handshakes": lambda out: record_handshakes(release.writer("handshake_roles"), "plain", out, 10, absent=1),
        "disk-migration": lambda out: release.run("write_migration", out),
        "payments": lambda out: write_payments(release.writer("payment_roles"), release.program("synod-log"), out),
        "owners": lambda out: release.run("write_owners", out, *free_addresses(1)),
        "recovery": lambda out: write_recovery(release, out),
        "rings": lambda out: release.run("write_rings", out),
        "output": lambda out: record_output(release.program, out),  # starts from `coordinator` and `sharded`
    }


def make_sparse(file: Path) -> None:
    """Replaces trailing zeros by a hole. The contents stay the same."""
    contents = file.read_bytes()
    os.truncate(file, len(contents.rstrip(b"\0")))
    os.truncate(file, len(contents))


def pack(folder: Path, target: Path) -> None:
    """Needs GNU tar."""
    for segment in folder.rglob("segment-*"):
        make_sparse(segment)
    names = sorted(path.name for path in folder.iterdir() if not path.name.startswith("output-"))
    options = "--sparse --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0"
    subprocess.run(["tar", *options.split(), "-czf", target, *names], cwd=folder, check=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--work", type=Path, required=True, help="where the releases are built")
    work = parser.parse_args().work.resolve()
    first, second = Release(work, "a2ea8f8", "-DFORMAT_1"), Release(work, "4904d4d")
    third = ReleaseWithApps(work, "cf587d5")
    writers: dict[str, Callable[[Path], None]] = {
        "server-rocksdb-1": lambda out: write_node(first.server(), out),
        "cluster-rocksdb-1": lambda out: write_cluster(first.server(), out),
        "server-rocksdb-2": lambda out: write_node(second.server(), out, "rocksdb"),
        "server-file-log-1": lambda out: write_node(second.server(), out, "files"),
        "rocksdb-log-1": lambda out: first.run("write_log", out),
        "rocksdb-log-2": lambda out: second.run("write_log", out),
        "service-1": lambda out: second.run("write_service", out),
        "register-1": lambda out: second.run("write_register", out),
        "newer": lambda out: second.run("write_newer", out),
        "cf587d5-server": lambda out: write_with_batches(third.server(), out, "files", 3),
        "cf587d5-server-rocksdb": lambda out: write_with_batches(third.server(), out, "rocksdb", 1),
        "cf587d5-etcd": lambda out: write_etcd(third.etcd(), out),
        "cf587d5-coordination": lambda out: third.run("write_coordination", out, ",".join(peer_entries(3))),
        "cf587d5-sharded": lambda out: write_sharded(third, out),
    }
    fourth, fifth = ReleaseWithCoordinator(work, "1a226ec5"), ReleaseWithSchemas(work, "32f306fa")
    writers |= {f"1a226ec5-{name}": write for name, write in writers_of(fourth).items()}
    writers |= {f"32f306fa-{name}": write for name, write in later_writers_of(fifth).items()}
    for name, write in writers.items():
        target = FIXTURES / f"{name}.tar.gz"
        if target.exists():
            continue
        with tempfile.TemporaryDirectory() as scratch:
            write(Path(scratch))
            pack(Path(scratch), target)
        print(f"{target.name}: {target.stat().st_size} bytes", flush=True)


if __name__ == "__main__":
    main()
