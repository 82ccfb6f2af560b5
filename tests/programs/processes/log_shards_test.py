"""synod-log on the directories and backups of a sharded service."""

import re
import subprocess

from tool_case import ROOT, ToolCase


class Shards(ToolCase):
    program = "synod-log"

    def setUp(self):
        super().setUp()
        for name in ("cf587d5-sharded", "sharded-partial-2"):
            archive = ROOT / f"tests/packaging/compatibility/fixtures/{name}.tar.gz"
            subprocess.run(["tar", "-xzf", archive], cwd=self.folder, check=True)

    def members(self, node):
        """The members of each replica in the directory, by shard."""
        rows = re.findall(r"(?m)^ *(\d+|metadata)(?: +\d+){4} +(.+)$", self.output("show", node))
        return {shard: nodes.split() for shard, nodes in rows}

    def address(self, node):
        return re.search(rf"(?m)^node {node} at (.+)$", self.output("show", node))[1]

    def test_show_and_entries(self):
        self.assertIn("4 shards with 3 replicas", self.output("show", "4"))
        members = self.members("4")
        self.assertTrue(members)
        for shard, nodes in members.items():
            self.assertIn("4", nodes)
            self.assertIn("configuration", self.output("entries", "4", "--shard", shard, "--most", "100000"))
        self.rejects("choose a log with --shard", "entries", "4")
        self.rejects("no replica of '9'", "entries", "4", "--shard", "9")

    def test_verify(self):
        self.assertRegex(self.output("verify", "store.backup"), r"^intact: 4 shards, \d+ bytes\n$")
        self.assertIn("missing shards: 0", self.output("verify", "partial.backup"))
        cut = self.file((self.folder / "store.backup").read_bytes()[:-1])
        self.rejects(cut, "verify", cut)

    def test_alone_refers_to_the_plan(self):
        before = self.output("show", "1")
        for lost in ((), ("--lost", "2,3")):
            self.rejects("`synodctl recover collect`, `plan` and `apply`", "alone", "1", self.address("1"), *lost)
        self.assertEqual(self.output("show", "1"), before)
