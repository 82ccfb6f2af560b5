"""Runs every command that README.md and docs/ give for synod-ring, synod-quorum and synod-log.

Each page runs in its own directory, and absolute paths are made relative to it. A command after
"$ " must print what the page shows. Any other, in a block or inline with arguments, must succeed.
"""

import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from recorded_node import record_node
from tool_case import BIN, ROOT, ToolCase

TOOL = r"synod-(?:ring|quorum|log)"
CALLS_TOOL = re.compile(rf"(?:^|[|;&(]|\b(?:do|then|time)\s)\s*(?:\S*/)?{TOOL} ")
WRITES_INPUT = re.compile(r"(?:printf|echo|seq) [^$]*> ?[\w.-]+$")
CODE = re.compile(rf"^ *```(\w*)[^\n]*\n(.*?)^ *```|`({TOOL} \w+ [^`]+)`", re.DOTALL | re.MULTILINE)
PLACEHOLDERS = {"INDEX": "1", "ADDRESS": "127.0.0.1:7379"}


def commands_in(page: str) -> Iterator[tuple[str, str | None]]:
    """Each command, with its output if the page shows it."""
    for language, block, inline in CODE.findall(page.replace("\\\n", " ")):
        found: list[tuple[str, str | None]] = []
        if inline:
            found = [(" ".join(PLACEHOLDERS.get(word, word) for word in inline.split()), None)]
        elif block.startswith("$ ") or language == "console":
            found = re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", block, re.MULTILINE)
        elif language in ("", "sh", "bash", "shell"):
            found = [(line.strip(), None) for line in block.splitlines()]
        yield from (each for each in found if CALLS_TOOL.search(each[0]) or WRITES_INPUT.match(each[0]))


def localized(command: str) -> str:
    command = re.sub(rf"\S*/({TOOL} )", r"\1", command)
    return re.sub(r"(?<=[ =>])/(?!dev/)", "./", command)


class Docs(ToolCase):
    def prepare(self, folder: Path) -> None:
        (folder / "docs/images").mkdir(parents=True)
        shutil.copytree(ROOT / "examples/synod-quorum", folder / "examples/synod-quorum")
        shutil.copy(self.folder / "trace.txt", folder)

    def check(self, folder: Path, command: str, expected: str | None) -> None:
        for log in re.findall(r"synod-log (?:show|entries|alone) (\w[^\s;]*|\./[^\s;]*)", command):
            if not (folder / log).exists():
                shutil.copytree(self.folder / "bank", folder / log)
        environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}"}
        shell = ["bash", "-c", f"exec 2>&1; {command}"]
        done = subprocess.run(shell, cwd=folder, env=environment, input=b"", capture_output=True, check=False)
        if expected is None:
            self.assertEqual(done.returncode, 0, done.stdout)
        else:
            status = f"[exit {done.returncode}]" if done.returncode else ""
            self.assertEqual((done.stdout.decode() + status).strip(), expected.strip())

    def test_commands(self) -> None:
        if not (BIN / "synod-docs-file_log").exists():
            self.skipTest("synod-docs-file_log, which writes the sample log, is not built")
        subprocess.run([BIN / "synod-docs-file_log", self.folder / "bank"], capture_output=True, check=True)
        record_node(self.folder)
        covered = set()
        for page in [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]:
            if page.name == "backups.md":  # needs a server: server_backup_test.py runs it
                continue
            # So does a restore: coordinator_operations_test.py runs that.
            commands = [each for each in commands_in(page.read_text(encoding="utf-8")) if " restore " not in each[0]]
            if not any(CALLS_TOOL.search(command) for command, _ in commands):
                continue
            folder = self.folder / page.relative_to(ROOT)
            self.prepare(folder)
            for command, expected in commands:
                covered.update(re.findall(rf"{TOOL} (\w+)", command))
                with self.subTest(page=page.name, command=command):
                    self.check(folder, localized(command), expected)
        subcommands = {"shares", "owners", "plan", "show", "compare", "strategy", "entries", "alone", "replay"}
        self.assertEqual(subcommands - covered, set())
