# SPDX-License-Identifier: BSL-1.0
"""Runs the shell blocks of docs/operations.md."""

import contextlib
import os
import re
import signal
import subprocess

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, ROOT


class Operations(CoordinatorTest):
    def test_the_recipes_run_in_order(self):
        script = "".join(re.findall(r"(?s)```sh\n(.*?)```", (ROOT / "docs/operations.md").read_text()))
        self.environment["PATH"] = f"{BIN}:{os.environ['PATH']}"
        output = self.folder / "output"
        with output.open("w") as shown:
            shell = self.spawn("bash", "-exc", script, stdin=subprocess.DEVNULL, stdout=shown, stderr=shown, process_group=0)
        try:
            with contextlib.suppress(subprocess.TimeoutExpired):
                shell.wait(4 * PATIENCE)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
        self.assertEqual(shell.returncode, 0, output.read_text()[-2000:])
