# SPDX-License-Identifier: BSL-1.0
"""Runs the shell blocks of docs/coordination.md, from an install outside the checkout."""

import os
import re
import shutil
import signal
import subprocess

from coordinator_support import CoordinatorTest
from server_support import ROOT


class Manual(CoordinatorTest):
    def test_first_page(self):
        page = (ROOT / "docs/coordination.md").read_text()
        install, *steps = re.findall(r"```sh\n(.*?)```", page, re.DOTALL)
        build, *rest = install.splitlines()
        self.assertEqual(build, "./dev build synod-coordinator synodctl")  # done before any test runs
        script = "\n".join([*rest, *steps]).replace("build/release", os.environ.get("SYNOD_BUILD", str(ROOT / "build/release")))
        # The page uses the default ports, so it gets a network of its own where that is allowed.
        isolated = ["unshare", "--map-root-user", "--net"]
        if shutil.which("ip") and subprocess.run([*isolated, "true"], capture_output=True, check=False).returncode == 0:
            script = "ip link set lo up\n" + script
        else:
            isolated = []
            script = script.replace("synod-coordinator &", f"synod-coordinator --listen {self.clients[1]} &")
            script = f"export SYNOD_SERVERS={self.clients[1]}\n{script}"
        self.environment = {"HOME": str(self.folder), "PATH": os.environ["PATH"]}
        shell = self.spawn(*isolated, "bash", "-e", "-c", script, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                           stderr=subprocess.STDOUT, start_new_session=True)
        try:
            output = shell.communicate(timeout=120)[0]
        except subprocess.TimeoutExpired:
            os.killpg(shell.pid, signal.SIGKILL)
            output = shell.communicate()[0]
        self.assertEqual(shell.returncode, 0, output)
        table, ending = re.findall(r"```text\n(.*?)```", page, re.DOTALL)[:2]
        self.assertRegex(output, r" +".join(table.split()[:8]) + r"\nnightly-report +holding +\d+ +all +\S+ +synodctl\[\d+\] +20\S+Z")
        for line in ending.splitlines():
            self.assertIn(line + "\n", output)

        self.assertTrue((self.folder / ".local/share/synod/synod-alerts.yml").exists())
        unit = self.folder / ".local/share/synod/synod-coordinator.service"
        unit.write_text(unit.read_text().replace("/usr/local", str(self.folder / ".local")))
        if shutil.which("systemd-analyze"):
            verified = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True, check=True)
            self.assertNotIn(unit.name, verified.stdout + verified.stderr)
