"""Text stays text in every output format, and failed writes are reported."""

import csv
import io
import json
import os
import resource
import signal
from pathlib import Path
from xml.etree import ElementTree

from tool_case import ToolCase

NAME = "<b>&\n\x1b[2J\x7f\x9b\u202e"


class Output(ToolCase):
    program = "synod-ring"

    def test_csv_has_no_formulas(self) -> None:
        formulas, harmless = ["=A1", "+A1", "-1+1", "@A1", "\tx", " =A1"], ["-1.5", "a=b", 'a,"b']
        keys = self.file("\n".join(formulas + harmless))
        text = self.output("owners", "-", keys, "--exact-keys", "--format", "csv", input=b"a")
        cells = [row["key"] for row in csv.DictReader(io.StringIO(text))]
        self.assertEqual(cells, ["'" + formula for formula in formulas] + harmless)

    def test_control_characters(self) -> None:
        nodes = self.file(f'"{NAME}"')
        self.assertIn(r"<b>&\n\x1b[2J\x7f\xc2\x9b\xe2\x80\xae", self.output("shares", nodes))
        text = self.output("shares", nodes, "--format", "json", "--ring-svg", "ring", "--balance-svg", "bars")
        self.assertTrue(text.replace("\n", "").isprintable())
        self.assertEqual(json.loads(text)[0]["node"], NAME)
        for picture in ("ring", "bars"):
            self.assertIn("<b>&", "".join(ElementTree.parse(self.folder / picture).getroot().itertext()))

    def test_error_messages(self) -> None:
        self.rejects(r"<b>&\n\x1b", "shares", NAME)
        self.rejects(r"<b>&\n\x1b", NAME, status=2)
        self.rejects("x...'", "shares", self.file("a," + "x" * 1000))

    def test_column_widths(self) -> None:
        text = self.output("owners", "-", self.file("東京\ne\u0301\n" + "k" * 1000), input=b"a")
        self.assertEqual(text.splitlines()[:3], ["key   owner", "東京  a", "e\u0301     a"])

    def test_full_disk(self) -> None:
        keys = self.file("key\n" * 5000, "keys")
        with Path("/dev/full").open("wb") as full:
            for words in (["--help"], ["shares", self.file("a")], ["owners", "input", keys]):
                self.rejects("standard output cannot be written: No space", *words, stdout=full)

    def test_file_size_limit(self) -> None:
        words = ("shares", self.file("a"), "--ring-svg", "ring")
        done = self.call(*words, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (10, 10)))
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"ring: cannot be written: File too large", done.stderr)

    def test_closed_output(self) -> None:
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        done = self.call("shares", self.file("a"), stdout=writer)
        self.assertEqual((done.returncode, done.stderr), (-signal.SIGPIPE, b""))
        self.rejects("Broken pipe", "shares", "input", stdout=writer, restore_signals=False)
        self.rejects("Bad file descriptor", "shares", "input", preexec_fn=lambda: os.close(1))
