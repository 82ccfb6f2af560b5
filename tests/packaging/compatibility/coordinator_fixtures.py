# SPDX-License-Identifier: BSL-1.0
"""Fills the data directory of synod-coordinator that tests/programs/processes/coordinator_stored_test.py checks."""

import subprocess
from pathlib import Path

from server_process import EAGER_SNAPSHOTS, cluster, free_addresses, start_daemon, write_until_snapshot


def write_coordinator(coordinator: Path, synodctl: Path, writer: Path, out: Path) -> None:
    """One node that is killed, and a backup. `writer` is fixtures/write_coordination.cpp."""
    with cluster(coordinator, out, 1, "synod") as [node]:
        servers, [status] = f"127.0.0.1:{node.port}", free_addresses(1)

        def control(*words: str | Path) -> None:
            subprocess.run([synodctl, "--yes", "--servers", servers, *words], check=True, stdout=subprocess.DEVNULL)

        start_daemon(node, "--status", status, *EAGER_SNAPSHOTS)
        subprocess.run([writer, servers, "snapshot"], check=True)
        write_until_snapshot(status, lambda: control("store", "delete", "absent" * 100))
        node.stop()
        start_daemon(node)
        subprocess.run([writer, servers, "log"], check=True)
        control("backup", out / "coordinator.backup")
