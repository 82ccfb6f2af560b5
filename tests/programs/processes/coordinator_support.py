# SPDX-License-Identifier: BSL-1.0
"""Starts synod-coordinator on loopback and runs synodctl, for the coordinator_*_test modules."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest
import urllib.request

from server_support import PATIENCE, PROGRAM, eventually, free_ports

BIN = PROGRAM.parent


class CoordinatorTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        ports = iter(free_ports(12))
        self.clients, self.peers, self.status = ({id: f"127.0.0.1:{next(ports)}" for id in (1, 2, 3, 4)} for _ in range(3))
        self.environment = {**os.environ, "SYNOD_SERVERS": self.clients[1]}

    def spawn(self, *command, **how):
        process = subprocess.Popen(list(map(str, command)), cwd=self.folder, env=self.environment, text=True, **how)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def start(self, *options, id=1, peers=(1,)):
        log = self.folder / f"{id}.log"
        with log.open("w") as errors:
            node = self.spawn(BIN / "synod-coordinator", "--id", id, "--data", id, "--listen", self.clients[id],
                              "--status", self.status[id], "--election-timeout-ms", 400,
                              "--peers", ",".join(f"{each}={self.peers[each]}" for each in peers), *options, stderr=errors)
        eventually(lambda: node.poll() is not None or "ready:" in log.read_text())
        self.assertIsNone(node.poll(), log.read_text())
        return node

    def ctl(self, *words, code=0, confirms=True, **how):
        if "input" not in how:
            how.setdefault("stdin", subprocess.DEVNULL)
        words = ("--yes", *words) if confirms else words
        done = subprocess.run([BIN / "synodctl", *map(str, words)], cwd=self.folder, env=self.environment,
                              capture_output=True, text=True, timeout=2 * PATIENCE, check=False, **how)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def json(self, *words):
        return json.loads(self.ctl("--json", *words).stdout)

    def hold(self, name, *command, ttl="10s"):
        """Returns once the command runs or waits."""
        before = len(self.json("locks"))
        process = self.spawn(BIN / "synodctl", "lock", name, "--ttl", ttl, "--", *(command or ("sleep", "600")),
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        eventually(lambda: len(self.json("locks")) > before)
        return process

    def get(self, path):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.status[1]}{path}", timeout=PATIENCE) as response:
            return response.read().decode()
