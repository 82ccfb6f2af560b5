"""Runs a command-line tool in a temporary directory."""

import os
import re
import resource
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
BIN = Path(os.environ.get("SYNOD_BIN", ROOT / "build/release/examples")).resolve()


def is_sanitized(program: str) -> bool:
    return b"san_init" in (BIN / program).read_bytes()


def is_optimized() -> bool:
    cache = (Path(os.environ.get("SYNOD_BUILD", BIN.parent)) / "CMakeCache.txt").read_text()
    return bool(re.search(r"^CMAKE_(CXX_FLAGS:.*-O[23]|BUILD_TYPE:.*=Rel)", cache, re.MULTILINE))


def saved_forms(text: str) -> dict[str, bytes]:
    """The same lines as various editors save them."""
    crlf = text.replace("\n", "\r\n")
    return {
        "byte order mark": text.encode("utf-8-sig"),
        "CRLF": crlf.encode(),
        "CR": text.replace("\n", "\r").encode(),
        "no final line ending": text.rstrip("\n").encode(),
        "surrounding blanks": text.replace("\n", "\u00a0\t\n ").encode(),
        "surrounding empty lines": f"\n{text}\n \n".encode(),
        "Ctrl-Z": f"{crlf}\x1a".encode(),
    }


class ToolCase(unittest.TestCase):
    program = ""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def file(self, content: str | bytes, name: str = "input") -> str:
        (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return name

    def call(self, *words: str, **how: Any) -> subprocess.CompletedProcess[bytes]:
        how = {"input": b"", "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **how}
        return subprocess.run([str(BIN / self.program), *words], cwd=self.folder, timeout=240, check=False, **how)

    def output(self, *words: str, **how: Any) -> str:
        done = self.call(*words, **how)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.decode()

    def rejects(self, message: str, *words: str, status: int = 1, **how: Any) -> None:
        done = self.call(*words, **how)
        self.assertIn(message, done.stderr.decode())
        self.assertEqual(done.returncode, status)
        self.assertFalse(done.stdout)

    def rejects_within(self, mebibytes: int, message: str, *words: str) -> None:
        if is_sanitized(self.program):
            self.skipTest("sanitizers cannot run under an address space limit")
        limit = (mebibytes << 20, mebibytes << 20)
        self.rejects(message, *words, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, limit))
