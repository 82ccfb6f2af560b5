"""The text that synod-log reads and prints."""

import subprocess
import unittest

from recorded_node import record_node
from tool_case import BIN, ToolCase, saved_forms

needs_server = unittest.skipUnless((BIN / "synod-server").exists(), "synod-server is not built")


class Text(ToolCase):
    program = "synod-log"

    @needs_server
    def test_saved_traces(self) -> None:
        record_node(self.folder)
        expected = self.output("replay", "trace.txt")
        for form, content in saved_forms((self.folder / "trace.txt").read_text(encoding="utf-8")).items():
            with self.subTest(form):
                self.assertEqual(self.output("replay", self.file(content)), expected)

    def test_cluster_name_is_escaped(self) -> None:
        subprocess.run([BIN / "synod-empty-log", self.folder / "data", "a\n\x1b"], check=True)
        self.assertIn(r"cluster 'a\n\x1b'", self.output("show", "data"))

    def test_errors(self) -> None:
        self.rejects("input:3:", "replay", self.file("\n\nnonsense\n"))
        self.rejects("the trace is empty", "replay", self.file(""))
        self.rejects(r"a\nb", "show", "a\nb")
        self.rejects("--from", "entries", "data", "--from", "-1", status=2)

    def test_endless_line(self) -> None:
        self.rejects_within(256, "line exceeds the limit", "replay", "/dev/zero")
