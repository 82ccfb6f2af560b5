# SPDX-License-Identifier: BSL-1.0
"""The component `programs` works outside the checkout, in a prefix that has been moved."""

import os
import shutil
import subprocess

from server_support import ROOT, ServerTest, eventually


class Install(ServerTest):
    def setUp(self):
        super().setUp()
        build = os.environ.get("SYNOD_BUILD", ROOT / "build/release")
        self.output("cmake", "--install", build, "--component", "programs", "--prefix", self.folder / "staged")
        self.prefix = (self.folder / "staged").rename(self.folder / "moved")
        self.bin = self.prefix / "bin"

    def output(self, *command, **how):
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=120, check=False, **how)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_the_component_has_no_headers(self):
        self.assertEqual(sorted(os.listdir(self.prefix)), ["bin", "share"])

    def test_tools_and_proxy(self):
        self.assertIn("west", self.output(self.bin / "synod-ring", "shares", "-", input="east\nwest\n"))
        sample = self.prefix / "share/synod/nine.txt"
        self.assertIn("majority", self.output(self.bin / "synod-quorum", "compare", "--file", sample))
        self.assertIn("--backend", self.output(self.bin / "synod-proxy", "--help"))

    def test_server_and_log_tool(self):
        server = self.start(executable=self.bin / "synod-server")
        eventually(server.is_writable)
        self.assertEqual(server.call("INCR", "count"), 1)
        server.terminate()
        self.assertEqual(server.wait(), 0)
        self.output(self.bin / "synod-log", "show", server.log_file.parent / "data/log")

    def test_systemd_accepts_the_unit(self):
        if not shutil.which("systemd-analyze"):
            self.skipTest("systemd-analyze is not installed")
        unit = self.prefix / "share/synod/synod-server.service"
        unit.write_text(unit.read_text().replace("/usr/local", str(self.prefix)))
        self.assertNotIn(unit.name, self.output("systemd-analyze", "verify", unit))  # warnings exit with 0
