#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Checks that what the manual of the last release shows works with the current headers.

The include paths that it names must exist, and its examples must compile after the edits in upgrade_steps.toml.
Sources come from git history. Honours CXX, CXXFLAGS and CMAKE_BUILD_PARALLEL_LEVEL (default 2).
Needs the headers of all optional components and of SQLite, protoc and grpc_cpp_plugin.
Exit status: 0 compatible, 1 incompatible, 2 the check could not run.
"""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from release_build import LAST_RELEASE

ROOT = Path(__file__).resolve().parents[3]
STEPS = Path(__file__).with_name("upgrade_steps.toml")
EXAMPLES = ("examples", "test_package")
# Examples that CMake links with a separately compiled node.
SEPARATE = tuple(f"examples/docs/{name}.cpp" for name in ("coordination", "recipes", "service", "sharding", "tls"))
# Boost 1.74 does not detect clang's coroutines.
COROUTINES = ("-DBOOST_ASIO_HAS_CO_AWAIT=1", "-DBOOST_ASIO_HAS_STD_COROUTINE=1")
LAUNCHER = ["ccache"] if shutil.which("ccache") and "ccache" not in os.environ.get("CXX", "") else []


class SetupError(Exception):
    """The check cannot run."""


def extract(tree: Path) -> None:
    command = ["git", "-C", str(ROOT), "archive", LAST_RELEASE, "README.md", "docs", "include", *EXAMPLES]
    archive = subprocess.run(command, capture_output=True, check=False)
    if archive.returncode != 0:
        raise SetupError(
            f"cannot read release {LAST_RELEASE} from git history; use a full clone or run "
            f"'git fetch --unshallow' ({archive.stderr.decode().strip()})"
        )
    tree.mkdir()
    subprocess.run(["tar", "-xf", "-", "-C", str(tree)], input=archive.stdout, check=True)


def example_files(tree: Path, pattern: str) -> list[Path]:
    return sorted(file for folder in EXAMPLES for file in (tree / folder).rglob(pattern))


def apply_upgrade_steps(tree: Path) -> None:
    for edit in tomllib.loads(STEPS.read_text(encoding="utf-8")).get("edit", []):
        if edit.keys() != {"file", "old", "new"}:
            raise SetupError(f"{STEPS.name}: an edit needs exactly file, old and new: {edit}")
        file = tree / edit["file"]
        text = file.read_text(encoding="utf-8")
        if not edit["old"] or edit["old"] not in text:
            raise SetupError(f"{STEPS.name} replaces '{edit['old']}', which is not in {edit['file']}")
        file.write_text(text.replace(edit["old"], edit["new"]), encoding="utf-8")


def named_paths(tree: Path) -> set[str]:
    """The public headers that a page or an example names, with or without `synod/`."""
    pages = [tree / "README.md", *(tree / "docs").glob("*.md")]
    # These name the paths of earlier releases, or source files for contributors.
    pages = [page for page in pages if page.stem not in ("compatibility", "request-path", "internals")]
    text = "\n".join(file.read_text(encoding="utf-8") for file in pages + example_files(tree, "*.[ch]pp"))
    paths = {f"synod/{name}" for name in re.findall(r"(?:\bsynod/|`)(?:synod/)?([\w/]+\.hpp)", text)}
    return {path for path in paths if "/detail/" not in path and (tree / "include" / path).is_file()}


def check_paths(tree: Path) -> bool:
    paths = named_paths(tree)
    missing = sorted(path for path in paths if not (ROOT / "include" / path).is_file())
    for path in missing:
        print(f"FAILED {path}: the include path no longer exists")
    print(f"{len(paths) - len(missing)} of {len(paths)} include paths exist", flush=True)
    return not missing


def write_grpc_headers(tree: Path) -> None:
    if not (plugin := shutil.which("grpc_cpp_plugin")):
        raise SetupError("examples/grpc needs grpc_cpp_plugin")
    outputs = [f"--cpp_out={tree}", f"--grpc_out={tree}", f"--plugin=protoc-gen-grpc={plugin}"]
    subprocess.run(["protoc", *outputs, "bank.proto"], cwd=tree / "examples/grpc", check=True)


def compiles(tree: Path, example: str) -> bool:
    started = time.monotonic()
    command = [*LAUNCHER, *shlex.split(os.environ.get("CXX") or "c++"), "-std=c++20", "-w", "-I../current", "-I."]
    command += ["-DSYNOD_SEPARATE_COMPILATION"] if example in SEPARATE else []
    command += COROUTINES if example == "examples/docs/service.cpp" else ()
    command += [*shlex.split(os.environ.get("CXXFLAGS", "")), example, "-c", "-fsyntax-only"]
    done = subprocess.run(command, cwd=tree, capture_output=True, text=True, check=False)
    outcome = "compiles" if done.returncode == 0 else f"{shlex.join(command)}\n{done.stdout}{done.stderr}FAILED"
    # A single write, so that the reports of parallel checks do not mix.
    print(f"{outcome} {example} ({time.monotonic() - started:.0f} s)\n", end="", flush=True)
    return done.returncode == 0


def parallel_level() -> int:
    text = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or "2"
    if not text.isdecimal() or int(text) == 0:
        raise SetupError(f"CMAKE_BUILD_PARALLEL_LEVEL is '{text}', not a positive number")
    return int(text)


def check_release(scratch: Path, only: str) -> list[bool]:
    (scratch / "current").symlink_to(ROOT / "include")  # a relative path lets clones share ccache's results
    tree = scratch / LAST_RELEASE
    extract(tree)
    apply_upgrade_steps(tree)
    write_grpc_headers(tree)
    results = [check_paths(tree)]
    examples = [name for file in example_files(tree, "*.cpp") if only in (name := str(file.relative_to(tree)))]
    if not examples:
        raise SetupError(f"no example matches '{only}'")
    with ThreadPoolExecutor(parallel_level()) as pool:
        return results + list(pool.map(partial(compiles, tree), examples))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("only", nargs="?", default="", help="compile only the examples whose path contains this")
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory(prefix="synod-release-") as scratch:
            results = check_release(Path(scratch).resolve(), options.only)
    except (SetupError, OSError, subprocess.CalledProcessError, tomllib.TOMLDecodeError) as error:
        print(f"released_sources: {error}", file=sys.stderr)
        return 2
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
