#!/usr/bin/env python3
"""Check that the examples and include paths of each release work with the current headers.

Sources come from git history. Those of a2ea8f8 get the edits of docs/compatibility.md and no others.
Honours CXX, CXXFLAGS and LDFLAGS; needs the headers of all optional components.
Exit status: 0 compatible, 1 incompatible, 2 the check could not run.
"""

import argparse
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FIRST = "a2ea8f8c5bb4919a62007e2d256593fd05174512"
RELEASES = (FIRST, "4904d4de0d9a7f30f86d7fab33fa0a9b6e510f0d")
# Short programs of the first release that depend on aliases. These are also linked and run.
RUN = (
    "examples/embedded.cpp",
    "examples/docs/contract.cpp",
    "examples/docs/replica.cpp",
    "examples/docs/simulation.cpp",
    "examples/docs/adapters_asio.cpp",
)
# Examples that CMake links with a separately compiled service node.
SEPARATE = ("examples/docs/recipes.cpp", "examples/docs/service.cpp", "examples/docs/tls.cpp")
# Programs of later releases that CMake builds as one translation unit each.
PROGRAMS = ("server", "proxy", "synod-log", "synod-quorum", "synod-ring")


class SetupError(Exception):
    """The check cannot run."""


def extract(commit: str, tree: Path) -> None:
    command = ["git", "-C", str(ROOT), "archive", commit, "examples", "include", "test_package"]
    archive = subprocess.run(command, capture_output=True, check=False)
    if archive.returncode != 0:
        raise SetupError(
            f"cannot read release {commit[:7]} from git history; use a full clone or run "
            f"'git fetch --unshallow' ({archive.stderr.decode().strip()})"
        )
    subprocess.run(["tar", "-xf", "-", "-C", str(tree)], input=archive.stdout, check=True)


def missing_headers(tree: Path) -> list[str]:
    paths = sorted(header.relative_to(tree) for header in (tree / "include").rglob("*.hpp"))
    return [str(path) for path in paths if "detail" not in path.parts and not (ROOT / path).is_file()]


def apply_upgrade_steps(tree: Path) -> set[str]:
    """Apply each marked diff block: a -/+ pair replaces text, and a lone + adds a first line."""
    page = (ROOT / "docs/compatibility.md").read_text(encoding="utf-8")
    edited = set()
    for names, block in re.findall(r"<!-- upgrade: (.*?) -->\n```diff\n(.*?)```", page, re.DOTALL):
        for name in names.split():
            text = (tree / name).read_text(encoding="utf-8")
            for old, new in re.findall(r"^(?:- (.*)\n)?\+ (.*)$", block, re.MULTILINE):
                if old not in text:
                    raise SetupError(f"docs/compatibility.md replaces '{old}', which is not in {name}")
                text = text.replace(old, new) if old else f"{new}\n{text}"
            (tree / name).write_text(text, encoding="utf-8")
            edited.add(name)
    return edited


def write_program_units(tree: Path) -> None:
    for program in PROGRAMS:
        sources = sorted((tree / "examples" / program).glob("*.cpp"))
        unit = "".join(f'#include "{source}"\n' for source in sources)
        (tree / "examples" / f"{program}.cpp").write_text(unit, encoding="utf-8")


def units(tree: Path) -> list[str]:
    folders = ("examples", "examples/docs", "test_package")
    return [f"{folder}/{file.name}" for folder in folders for file in sorted((tree / folder).glob("*.cpp"))]


def succeeds(command: list[str], tree: Path, timeout: int) -> bool:
    try:
        done = subprocess.run(command, cwd=tree, capture_output=True, text=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        print(f"{shlex.join(command)}: timed out after {timeout} s")
        return False
    if done.returncode != 0:
        print(f"{shlex.join(command)}: exit status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.returncode == 0


def check_unit(tree: Path, name: str, run: bool) -> bool:
    command = [*shlex.split(os.environ.get("CXX") or "c++"), "-std=c++20", "-w", f"-I{ROOT / 'include'}", "-I."]
    command += [*shlex.split(os.environ.get("CXXFLAGS", "")), name]
    if name in SEPARATE:
        command.append("-DSYNOD_SEPARATE_COMPILATION")
    if not run:
        return succeeds([*command, "-fsyntax-only"], tree, 600)
    command += ["-pthread", "-o", "program", *shlex.split(os.environ.get("LDFLAGS", ""))]
    return succeeds(command, tree, 600) and succeeds(["./program"], tree, 120)


def check_release(commit: str, tree: Path, only: str, programs: bool) -> list[bool]:
    extract(commit, tree)
    results = []
    for header in missing_headers(tree):
        print(f"FAILED {commit[:7]}:{header}: the include path no longer exists")
        results.append(False)
    edited: set[str] = set()
    if commit == FIRST:
        edited = apply_upgrade_steps(tree)
    elif programs:
        write_program_units(tree)
    for name in units(tree):
        label = f"{commit[:7]}:{name}"
        if only not in label:
            continue
        run = commit == FIRST and name in RUN
        started = time.monotonic()
        results.append(check_unit(tree, name, run))
        outcome = ("runs" if run else "compiles") if results[-1] else "FAILED"
        source = "with upgrade steps" if name in edited else "unchanged"
        print(f"{outcome} {label} ({source}, {time.monotonic() - started:.0f} s)", flush=True)
    return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("only", nargs="?", default="", help="compile only units whose COMMIT:PATH contains this")
    parser.add_argument("--programs", action="store_true", help="also compile the released server, proxy and tools")
    options = parser.parse_args()
    results = []
    try:
        for commit in RELEASES:
            with tempfile.TemporaryDirectory(prefix="synod-release-") as tree:
                results += check_release(commit, Path(tree), options.only, options.programs)
        if not results:
            raise SetupError(f"no unit matches '{options.only}'")
    except (SetupError, OSError, subprocess.CalledProcessError) as error:
        print(f"released_sources: {error}", file=sys.stderr)
        return 2
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
