# SPDX-License-Identifier: BSL-1.0
"""Fills the data directories of fixtures/payment_roles.cpp that replay.py checks."""

import shutil
import subprocess
from pathlib import Path

from payment_cluster import POISON_REPORT, PaymentCluster, ProcessCase, ask


def write_payments(roles: Path, log_tool: Path, out: Path) -> None:
    """One killed node of each kind, with a fee of 5 that equals the default, and a rejected command."""
    for kind in ("plain", "sharded", "disk"):
        case = ProcessCase()
        case.setUp()
        try:
            cluster = PaymentCluster(case, kind, 1)
            cluster.start(roles, FEE="5")
            cluster.wait_until_ready()
            case.assertEqual(ask(cluster.nodes[0], "pay ann 5"), "5 5")
            print("pay apply 100", file=cluster.nodes[0].stdin, flush=True)
            command = case.wait_for_output(POISON_REPORT)[1]
            cluster.kill()
            subprocess.run([log_tool, "reject", cluster.data(0), command], check=True)
            for path in case.folder.glob(f"{kind}-*"):
                shutil.move(path, out)
        finally:
            case.doCleanups()
