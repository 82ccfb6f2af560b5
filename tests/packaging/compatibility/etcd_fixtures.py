# SPDX-License-Identifier: BSL-1.0
"""Fills the data directory of synod-etcd that tests/programs/processes/etcd_stored_test.py checks."""

import sys
from pathlib import Path

from server_process import EAGER_SNAPSHOTS, free_ports, write_until_snapshot

sys.path.append(str(Path(__file__).resolve().parents[2] / "programs/processes"))

from etcd_fixture import Member, b64  # noqa: E402


def fill(node: Member, lease: int, place: str) -> None:
    """Takes six revisions."""

    def call(path: str, **request: object) -> None:
        if "header" not in (response := node.call(path, **request)):
            raise RuntimeError(f"{path}: {response}")

    key, first, second, revoked = (b64(f"{place}/{name}") for name in ("key", "a", "b", "revoked"))
    call("/lease/grant", ID=lease, TTL=1_000_000)
    call("/lease/grant", ID=lease + 10, TTL=1_000_000)
    call("/kv/put", key=key, value=b64("old"))
    call("/kv/put", key=key, value=b64("new"), lease=lease)
    call(
        "/kv/txn",
        compare=[{"key": key, "target": "VALUE", "value": b64("new")}],
        success=[{"request_put": {"key": each, "value": b64(b"\0\xff")}} for each in (first, second)],
    )
    call("/kv/deleterange", key=first)
    call("/kv/put", key=revoked, lease=lease + 10)
    call("/lease/revoke", ID=lease + 10)
    call("/kv/compaction", revision=lease + 1)


def write_etcd(program: Path, out: Path) -> None:
    """One node that is killed, and a backup."""
    node = Member(out, 1, f"1=127.0.0.1:{free_ports(1)[0]}")
    node.program, node.log_file, node.options = program, out / "output-1", ("--backup-dir", out)
    try:
        node.start(*EAGER_SNAPSHOTS)
        fill(node, 1, "snapshot")
        write_until_snapshot(node.endpoint, lambda: node.call("/kv/deleterange", key=b64("absent" * 100)))
        node.stop()
        node.start()
        fill(node, 2, "log")
        node.call("/synod/backup", name="etcd")
        node.call("/maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=7)
        (out / "cluster-id").write_text(node.call("/maintenance/status")["header"]["cluster_id"])
    finally:
        node.kill()
