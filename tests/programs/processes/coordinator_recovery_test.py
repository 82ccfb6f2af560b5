# SPDX-License-Identifier: BSL-1.0
"""docs/sharded-recovery.md on real processes, and the files of `synodctl recover`."""

import os
import pathlib
import re
import shutil
import subprocess

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, eventually, free_ports
from tool_case import ROOT

NODE = pathlib.Path(os.environ.get("SYNOD_BUILD", BIN.parent)) / "tests/runtime/faults/synod-fault-node"
KEYS = [f"key{number}" for number in range(40)]


class Runbook(CoordinatorTest):
    def launch(self, ids, among, *options):
        peers = ",".join(f"{each}=127.0.0.1:{self.ports[each]}" for each in among)
        for each in ids:
            self.nodes[each] = self.spawn(
                NODE, "sharded", "serve", f"id={each}", f"peers={peers}", f"data=node-{each}", "cluster=synod", "status=",
                f"clients=127.0.0.1:{self.ports[10 + each]}", "shards=40", "call_timeout_ms=30000", "election_timeout_ms=1000",
                "bootstrap=all", *options, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        for each in ids:
            self.assertEqual(self.nodes[each].stdout.readline(), "done\n")
        self.environment["SYNOD_SERVERS"] = ",".join(f"127.0.0.1:{self.ports[10 + each]}" for each in ids[:3])

    def stop(self, *ids):
        for each in ids:
            self.nodes[each].kill()
            self.nodes[each].wait()

    def ask(self, node, request):
        print(request, file=self.nodes[node].stdin, flush=True)
        return self.nodes[node].stdout.readline().strip()

    def paste(self):
        done = subprocess.run(["bash", "-ec", self.blocks.pop(0)], cwd=self.folder, stdin=subprocess.DEVNULL, text=True,
                              env={**self.environment, "PATH": f"{BIN}:{os.environ['PATH']}"},
                              capture_output=True, timeout=4 * PATIENCE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_every_block(self):
        self.blocks = re.findall(r"(?s)```sh\n(.*?)```", (ROOT / "docs/sharded-recovery.md").read_text())
        self.nodes, self.ports, six = {}, list(free_ports(20)), (1, 2, 3, 4, 5, 6)
        self.launch(six, six)
        for key in KEYS:
            self.assertEqual(self.ask(1, f"put {key} old"), "done")
        self.ctl("backup", "monday.backup")
        self.stop(4, 5, 6)
        self.assertIn("no majority", self.paste())
        self.stop(1, 2, 3)
        self.assertRegex(self.paste(), r"shards_forced: \d.*\nshards_lost: \d")
        self.launch((4,), six)
        self.assertIn("node 4 at 127.0.0.1", self.ctl("recover", "apply", "node-1", "plan", code=1).stderr)
        self.stop(4)
        self.paste()
        self.launch((1, 2, 3), six)
        self.paste()
        self.assertIn("lost", [row["state"] for row in self.json("shards")])
        self.assertRegex(self.paste(), r"recreated: \d")
        self.assertIn("members: 3", self.paste())
        self.assertEqual(self.ask(2, "put key0 new"), "done")
        self.ctl("members", "set", "1/zone=a/weight=2", "2/zone=b")
        self.assertEqual([(row["zone"], row["weight"]) for row in self.json("members")], [("a", 2), ("b", 1), ("", 1)])
        self.assertNotIn("missing_shards", self.paste())
        self.stop(1, 2, 3)
        self.launch((7, 8, 9), (7, 8, 9), "awaits_restore=1")
        self.ctl("--timeout", "30s", "limits")
        self.paste()
        self.assertEqual([self.ask(7, f"get {key}") for key in KEYS], ["done new"] + ["done old"] * (len(KEYS) - 1))
        self.assertEqual(self.blocks, [])


class Files(CoordinatorTest):
    nodes, files = "cf587d5-sharded", "recovery-1"

    def setUp(self):
        super().setUp()
        (self.folder / "other").mkdir()
        for name, where in ((self.nodes, "."), (self.files, "."), ("1a226ec5-sharded", "other")):
            subprocess.run(["tar", "-xzf", ROOT / f"tests/packaging/compatibility/fixtures/{name}.tar.gz"], cwd=self.folder / where, check=True)

    def rejects(self, message, *words):
        offline = ["--offline"] if words[0] == "apply" else []  # the stored addresses are not this test's
        self.assertIn(message, self.ctl("recover", *words, *offline, code=1).stderr)

    def test_stored_files(self):
        stored = self.json("recover", "show", "plan")
        self.assertEqual((stored["survivors"], stored["lost_nodes"]), ("1,4", "2,3"))
        again = self.json("recover", "plan", "new", "report-4", "report-1", "--lost", "2,3")
        self.assertEqual(again["shards_forced"], stored["shards_forced"])
        for directory in ("pending", "1", "1"):
            self.ctl("recover", "apply", "--offline", directory, "plan")
        self.rejects("has changed since its report", "apply", "pending", "new")

    def test_bad_input(self):
        self.ctl("recover", "collect", "other/2", "foreign")
        shutil.copy(self.folder / "report-1", self.folder / "copy")
        (self.folder / "cut").write_bytes((self.folder / "report-4").read_bytes()[:-1])
        for message, *words in (("no report of node 4", "--lost", "2,3"), ("two reports of node 1", "copy"),
                                ("different clusters", "foreign"), ("cut: damaged", "cut"), ("plan: not a report", "plan"),
                                ("has no node 9", "report-4", "--lost", "2,3,9"), ("has a report", "--lost", "1")):
            self.rejects(message, "plan", "new", "report-1", *words)
        self.assertFalse((self.folder / "new").exists())
        self.rejects("another kind of file", "plan", "copy", "report-1", "--lost", "2,3,4")
        self.rejects("another cluster", "apply", "other/1", "plan")
        self.rejects("does not keep node 2", "apply", "2", "plan")
        self.rejects("holds no log", "collect", "other", "new")


class FilesOf32f306fa(Files):
    nodes, files = "32f306fa-sharded", "32f306fa-recovery"


class Plain(CoordinatorTest):
    ALL = (1, 2, 3)

    def establish(self):
        self.nodes = {each: self.start(id=each, peers=self.ALL) for each in self.ALL}
        self.ctl("store", "put", "k", "old")
        for each in self.ALL:
            self.assertEqual(self.value_at(each), "old")

    def stop(self, *ids):
        for each in ids:
            self.nodes[each].terminate()
            self.nodes[each].wait(PATIENCE)

    def value_at(self, node):
        return self.ctl("--servers", self.clients[node], "store", "get", "--raw", "k").stdout

    def log(self, node):
        return (self.folder / f"{node}.log").read_text()

    def run_program(self, *words):
        return subprocess.run([BIN / words[0], *map(str, words[1:])], cwd=self.folder, capture_output=True, text=True,
                              timeout=PATIENCE, check=False)

    def once(self, node, *flags, peers=()):
        return self.run_program("synod-coordinator", "--id", node, "--data", node, "--listen", self.clients[node],
                                "--peers", ",".join(f"{each}={self.peers[each]}" for each in peers or (node,)), *flags)

    def test_the_plan_keeps_the_best_log(self):
        self.establish()
        self.stop(1)
        self.ctl("--servers", self.clients[2], "store", "put", "k", "new")
        self.stop(2, 3)
        self.ctl("recover", "collect", "1", "report-1")
        self.assertEqual(self.once(2, "--recover-collect", "report-2").returncode, 0)
        self.assertIn(f"no report of node 3 ({self.peers[3]})", self.ctl("recover", "plan", "plan", "report-1", "report-2", code=1).stderr)
        plan = self.json("recover", "plan", "plan", "report-1", "report-2", "--lost", "3")
        self.assertEqual((plan["continues_on"], plan["retired_nodes"]), (2, "1"))
        self.assertIn("no report of node 3", self.ctl("recover", "apply", "3", "plan", code=1).stderr)
        self.ctl("recover", "apply", "2", "plan")
        self.assertEqual(self.once(2, "--recover-cancel").returncode, 0)
        self.assertIn("no recovery is pending", self.ctl("recover", "cancel", "2", code=1).stderr)
        self.assertEqual(self.once(2, "--recover-apply", "plan").returncode, 0)
        self.ctl("recover", "apply", "1", "plan")
        self.assertIn("continues the cluster on node 2", self.once(1).stderr)
        self.assertIn("a plan has already chosen", self.once(1, "--alone").stderr)
        self.start(id=2, peers=(2,))
        self.assertEqual(self.value_at(2), "new")

    def test_no_recovery_beside_a_running_node(self):
        self.establish()
        self.stop(3)
        self.assertEqual(self.value_at(1), "old")
        self.ctl("recover", "collect", "3", "report")
        self.ctl("recover", "plan", "plan", "report", "--lost", "1,2")
        before = self.run_program("synod-log", "show", "3").stdout
        for done in (self.once(3, "--alone"), self.run_program("synod-log", "alone", "3", self.peers[3]),
                     self.ctl("recover", "apply", "3", "plan", code=1)):
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("runs and has a leader", done.stderr)
        self.stop(2)
        self.assertIn(f"node 1 at {self.peers[1]} runs", self.once(3, "--alone").stderr)
        self.assertEqual(self.run_program("synod-log", "show", "3").stdout, before)

    def test_a_restore_on_two_nodes_never_serves_twice(self):
        self.establish()
        self.ctl("backup", "saved")
        self.stop(*self.ALL)
        for each in self.ALL:
            shutil.rmtree(self.folder / str(each))
        for each in (1, 2):
            done = self.run_program("synod-log", "restore", "--coordinator", "saved", each, f"{each}={self.peers[each]}")
            self.assertEqual(done.returncode, 0, done.stderr)
        self.nodes[1] = self.start(id=1, peers=self.ALL)
        self.assertIn("waits for node 2, 3 to join", self.log(1))
        second = self.once(2, peers=self.ALL)
        self.assertEqual(second.returncode, 3)
        self.assertIn("another restore or recovery", second.stderr)
        self.stop(1)
        shutil.rmtree(self.folder / "2")
        self.start(id=1, peers=self.ALL)
        for each in (2, 3):
            self.start("--join", id=each, peers=self.ALL)
        self.assertEqual(self.value_at(3), "old")

    def test_stored_files(self):
        subprocess.run(["tar", "-xzf", ROOT / "tests/packaging/compatibility/fixtures/recovery-2.tar.gz"], cwd=self.folder, check=True)
        stored = self.json("recover", "show", "plan")
        again = self.json("recover", "plan", "new", "report-2", "report-1", "--lost", "3", "--era-floor", stored["era_floor"])
        self.assertEqual(again, stored)
        self.assertEqual((stored["continues_on"], stored["lost_nodes"]), (2, "3"))
        self.assertIn("continues the cluster on node 2", self.once(1).stderr)
        self.ctl("recover", "cancel", "1")


class PlainMembers(CoordinatorTest):
    def roles(self):
        return [row["role"] for row in self.json("members")]

    def test_roles_and_priorities(self):
        self.start()
        self.ctl("members", "add", f"2={self.peers[2]}/learner", "--no-wait")
        self.start("--join", id=2, peers=(1, 2))
        eventually(lambda: self.roles() == ["leader", "learner"])
        self.assertIn("too few", self.ctl("members", "set", "1/learner", code=1).stderr)
        self.assertIn("sharded", self.ctl("members", "set", "1/zone=a", code=1).stderr)
        self.assertIn("one address", self.ctl("members", "set", f"1={self.peers[2]}", code=1).stderr)
        self.ctl("members", "set", "2/priority=10", code=2)
        self.ctl("members", "set", "2/voter/priority=3")
        eventually(lambda: self.roles() == ["voter", "leader"])
        self.ctl("members", "set", f"1={self.peers[3]}")
        eventually(lambda: "`peers` has 1=" in (self.folder / "2.log").read_text())

    def test_cancelled_replacement_stays_out(self):
        for each in (1, 2, 3):
            self.start(id=each, peers=(1, 2, 3))
        self.ctl("store", "put", "k", "v")
        self.ctl("members", "replace", 3, f"4={self.peers[4]}", "--no-wait")
        self.ctl("members", "cancel-drain", 3)
        self.ctl("members", "drain", 4)
        self.start("--join", id=4, peers=(1, 4))
        eventually(lambda: "cannot join: it was removed" in (self.folder / "4.log").read_text())
        self.assertEqual([row["id"] for row in self.json("members")], [1, 2, 3])
