#!/usr/bin/env python3
"""Checks that a file compiles, and that each of its slips fails with the expected error. See README.md."""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MAX_LINES = 15
# What g++ 16 prints and g++ 12 does not: synod's source under each `required from`, and the hint at a flag.
QUOTE = r"(?:\n +\d* *\|.*)*"
ADDED_BY_GCC = re.compile(
    rf"^(.*/include/synod/.* required from .*){QUOTE}|\n.* note: use '-fdiagnostics-all-candidates'.*{QUOTE}", re.MULTILINE
)


@dataclass
class Slip:
    number: int
    expect: str
    shows: str
    max_lines: int | None


def slip_from(number, comments, max_lines):
    fields = dict(re.findall(r"^ *// (expect|shows|at most): (.+)$", comments, re.MULTILINE))
    if "expect" not in fields:
        sys.exit(f"slip {number} lacks a line `// expect: <regular expression>`")
    if "at most" in fields:
        max_lines = int(fields["at most"].removesuffix(" lines"))
    return Slip(number, fields["expect"], fields.get("shows", ""), max_lines)


def slips_in(text):
    if text.startswith("// expect: "):
        return [slip_from(1, text, None)]
    comments = {}  # a slip may have several branches
    for number, lines in re.findall(r"^#(?:el)?if SLIP == (\d+)\n((?: *//.*\n)*)", text, re.MULTILINE):
        comments[int(number)] = comments.get(int(number), "") + lines
    return [slip_from(number, lines, MAX_LINES) for number, lines in sorted(comments.items())]


def run(command):
    return subprocess.run(command, capture_output=True, text=True, env={**os.environ, "LC_ALL": "C"}, check=False)


def precompiled(compiler, text, folder):
    """The options that precompile the includes before the first line of code."""
    start = re.match(r"(?:(?://.*|#include .*|#define SYNOD_.*|)\n)*", text).group()
    header = Path(folder, "includes.hpp")
    header.write_text(start)
    eagerly = ["-fpch-instantiate-templates"] if "clang" in run([compiler[0], "--version"]).stdout else []
    done = run([*compiler, *eagerly, "-xc++-header", header, "-o", f"{header}.gch"])
    if done.returncode:
        sys.exit(f"the includes do not compile:\n{done.stderr}")
    return ["-include", header]


def fault_of(slip, done):
    if done.returncode == 0:
        return "it compiles"
    errors = re.findall(r"^.*error: .*", done.stderr, re.MULTILINE)
    if not errors or not re.search(slip.expect, errors[0]):
        return f"the first error does not match `{slip.expect}`"
    if not re.search(slip.shows, done.stderr, re.DOTALL):
        return f"the output does not match `{slip.shows}`"
    if slip.max_lines and ADDED_BY_GCC.sub(r"\1", done.stderr).count("\n") > slip.max_lines:
        return f"the output has more than {slip.max_lines} lines"
    return None


def passes(file, compiler, only):
    text = file.read_text()
    slips = [slip for slip in slips_in(text) if only in (None, slip.number)]
    if not slips:
        sys.exit(f"{file}: no such slip")
    faults = []
    with tempfile.TemporaryDirectory() as folder:
        includes = precompiled(compiler, text, folder) if len(slips) > 1 else []
        command = [*compiler, *includes, "-fsyntax-only", file]
        if only is None and (valid := run([*command, "-DSYNOD_VALID"])).returncode:
            print(f"{file.name}: FAILED: the code without slips does not compile:\n{valid.stderr}")
            return False
        for slip in slips:
            done = run([*command, f"-DSLIP={slip.number}"])
            fault = fault_of(slip, done)
            faults.append(fault)
            print(f"{file.name}: slip {slip.number}: {len(done.stderr.splitlines())} lines", f"FAILED: {fault}" if fault else "")
            if fault or only:
                print(done.stderr)
    return not any(faults)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", type=Path, nargs="+")
    parser.add_argument("--cxx", default=os.environ.get("CXX", "c++"))
    parser.add_argument("--includes", default="", help="folders of the dependencies, separated by semicolons")
    parser.add_argument("--slip", type=int, help="check only this one, and show its output")
    parser.add_argument("--plain", action="store_true", help="include synod with -I instead of -isystem")
    options = parser.parse_args()
    synod = ROOT / "include"
    others = [f"-I{folder}" for folder in options.includes.split(";") if folder and Path(folder).resolve() != synod]
    compiler = [options.cxx, "-std=c++20", "-w", "-I" if options.plain else "-isystem", synod, *others]
    failed = [file for file in options.files if not passes(file, compiler, options.slip)]
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
