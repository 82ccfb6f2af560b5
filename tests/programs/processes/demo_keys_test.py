"""The demo's key file and report."""

from pathlib import Path

from tool_case import ToolCase


class Keys(ToolCase):
    program = "synod-demo"

    def test_saved_keys_and_an_odd_file_name(self) -> None:
        keys = self.file("a\r \rb\r".encode("utf-8-sig"), "<i>\x1b")
        done = self.call("--embedded", "--keys", keys, "--report", "report")  # the status depends on speed
        self.assertIn(rb"place: 2 keys (the lines of <i>\x1b)", done.stdout)
        page = (self.folder / "report").read_text(encoding="utf-8")
        self.assertIn(r"&lt;i&gt;\x1b", page)
        self.assertNotRegex(page, r"\bnan\b")

    def test_errors(self) -> None:
        self.rejects("input: no keys", "--embedded", "--keys", self.file("\ufeff \n"))
        self.rejects("No such file", "--embedded", "--keys", "missing")
        with Path("/dev/full").open("wb") as full:
            self.rejects("standard output cannot be written", "--help", stdout=full)

    def test_endless_line(self) -> None:
        self.rejects_within(128, "line exceeds the limit", "--embedded", "--keys", "/dev/zero")
