#!/usr/bin/env python3
"""Check that the examples and include paths of each release work with the current headers.

Sources come from git history. Those of a2ea8f8 get the edits of docs/compatibility.md and no others.
A translation unit that is identical in several releases, with its local includes, is compiled once.
With --changed, only those of the last release are compiled that differ from today's, which the build compiles.
Honours CXX, CXXFLAGS, LDFLAGS and CMAKE_BUILD_PARALLEL_LEVEL (default 2).
Needs the headers of all optional components and of SQLite, protoc and grpc_cpp_plugin, and for --programs pkg-config.
Exit status: 0 compatible, 1 incompatible, 2 the check could not run.
"""

import argparse
import filecmp
import functools
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FIRST = "a2ea8f8c5bb4919a62007e2d256593fd05174512"
SECOND = "4904d4de0d9a7f30f86d7fab33fa0a9b6e510f0d"
THIRD = "cf587d5fbc04cb9320eaa5fb37551ff99e67a269"
FOURTH = "1a226ec516e5cf44012bb1b816c08e588a046587"
RELEASES = (FIRST, SECOND, THIRD, FOURTH)
# Short programs of the first release that depend on aliases. These are also linked and run.
RUN = (
    "examples/embedded.cpp",
    "examples/docs/contract.cpp",
    "examples/docs/replica.cpp",
    "examples/docs/simulation.cpp",
    "examples/docs/adapters_asio.cpp",
)
# Units that CMake links with a separately compiled node.
SEPARATE = (
    "examples/docs/coordination.cpp",
    "examples/docs/recipes.cpp",
    "examples/docs/service.cpp",
    "examples/docs/sharding.cpp",
    "examples/docs/tls.cpp",
    "apps/coordinator.cpp",
    "apps/etcd.cpp",
    "apps/synodctl.cpp",
)
# Two programs depend on `detail`, which is not public. This one uses names without including their header.
EXTRA_INCLUDES = {(THIRD, "apps/etcd.cpp"): "synod/coordination/detail/store_txn.hpp"}
# This file calls `detail::sharding::forced_recovery`, which no longer exists. The rest of its program is compiled.
LEFT_OUT = {FOURTH: "apps/synod-log/shards.cpp"}
# Folders of examples/, later of apps/, that CMake builds as one translation unit each.
PROGRAMS = ("coordinator", "daemon", "etcd", "server", "proxy", "synod-log", "synod-quorum", "synod-ring", "synodctl")
FOLDERS = (
    "examples",
    "examples/custom_policies",
    "examples/disk",
    "examples/docs",
    "examples/grpc",
    "examples/locks",
    "test_package",
    "apps",
)
# Headers that protoc writes, and their sources.
GENERATED = {
    "etcd.pb.h": "apps/etcd/etcd.proto",
    "bank.pb.h": "examples/grpc/bank.proto",
    "bank.grpc.pb.h": "examples/grpc/bank.proto",
}
LAUNCHER = ["ccache"] if shutil.which("ccache") and "ccache" not in os.environ.get("CXX", "") else []


class SetupError(Exception):
    """The check cannot run."""


def short(commit: str) -> str:
    """As the docs and the fixtures name it."""
    return commit[: 7 if commit in (FIRST, SECOND, THIRD) else 8]


@dataclass(frozen=True)
class Unit:
    commit: str
    tree: Path
    name: str
    is_edited: bool

    @property
    def label(self) -> str:
        return f"{short(self.commit)}:{self.name}"

    @property
    def runs(self) -> bool:
        return self.commit == FIRST and self.name in RUN

    def flags(self) -> list[str]:
        if self.name == "apps/server.cpp":
            return subprocess.check_output(["pkg-config", "--cflags", "lua5.1"], text=True).split()
        flags = ["-DSYNOD_SEPARATE_COMPILATION"] if self.name in SEPARATE else []
        if header := EXTRA_INCLUDES.get((self.commit, self.name)):
            flags += ["-include", header]
        return flags

    def inputs(self) -> frozenset[tuple[Path, bytes]]:
        """The file and all that it includes from the release. The library's headers are today's."""
        found: dict[Path, bytes] = {}
        pending = [self.tree / self.name]
        while pending:
            file = pending.pop().resolve()
            if file in found or not file.is_file() or not file.is_relative_to(self.tree):
                continue
            found[file] = file.read_bytes()
            for name in re.findall(rb'^\s*#\s*include\s*["<](.+?)[">]', found[file], re.MULTILINE):
                pending += [file.parent / name.decode(), self.tree / name.decode()]
        return frozenset((file.relative_to(self.tree), text) for file, text in found.items())

    def differs_from_today(self) -> bool:
        """What this script has generated counts through the files that it is generated from."""
        paths = {Path(GENERATED.get(str(path), path)) for path, _ in self.inputs()}
        if (self.tree / self.name).with_suffix("").is_dir() and Path(self.name).stem in PROGRAMS:
            paths.remove(Path(self.name))
        return not all((ROOT / path).is_file() and filecmp.cmp(ROOT / path, self.tree / path, False) for path in paths)


def extract(commit: str, tree: Path) -> None:
    command = ["git", "-C", str(ROOT), "archive", commit, "examples", "include", "test_package"]
    if commit not in (FIRST, SECOND):
        command.append("apps")
    archive = subprocess.run(command, capture_output=True, check=False)
    if archive.returncode != 0:
        raise SetupError(
            f"cannot read release {short(commit)} from git history; use a full clone or run "
            f"'git fetch --unshallow' ({archive.stderr.decode().strip()})"
        )
    tree.mkdir()
    subprocess.run(["tar", "-xf", "-", "-C", str(tree)], input=archive.stdout, check=True)


def missing_headers(tree: Path) -> list[str]:
    paths = sorted(header.relative_to(tree) for header in (tree / "include").rglob("*.hpp"))
    return [str(path) for path in paths if "detail" not in path.parts and not (ROOT / path).is_file()]


@functools.cache
def included_headers(include: Path, header: str, flags: tuple[str, ...]) -> set[str]:
    """The public headers that `header` brings with it."""
    compiler = shlex.split(os.environ.get("CXX") or "c++")
    rule = subprocess.check_output([*compiler, "-std=c++20", "-MM", "-MG", "-I.", *flags, "-xc++", header],
                                   cwd=include, text=True)
    paths = {path for path in re.findall(r"synod/\S+\.hpp", rule) if "/detail/" not in path}
    return paths - {"synod/hash/xxhash.hpp"}  # it has only xxHash's names: see docs/compatibility.md


def lost_includes(tree: Path) -> list[str]:
    """A program may use any name that a top-level header made available."""
    lost = []
    for file in sorted((tree / "include/synod").glob("*.hpp")):
        header = f"synod/{file.name}"
        has_modes = "SYNOD_SEPARATE_COMPILATION" in file.read_text(encoding="utf-8")
        for flags in [(), ("-DSYNOD_SEPARATE_COMPILATION",)] if has_modes else [()]:
            paths = included_headers(tree / "include", header, flags) - included_headers(ROOT / "include", header, flags)
            lost += [f"{' '.join((header, *flags))}: no longer includes {path}" for path in sorted(paths)]
    return lost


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
    parent = tree / ("apps" if (tree / "apps").is_dir() else "examples")
    for program in PROGRAMS:
        if sources := sorted((parent / program).glob("*.cpp")):
            unit = "".join(f'#include "{source.relative_to(tree)}"\n' for source in sources)
            (parent / f"{program}.cpp").write_text(unit, encoding="utf-8")
    if (parent / "etcd").is_dir():
        subprocess.run(["protoc", f"--cpp_out={tree}", "etcd.proto"], cwd=parent / "etcd", check=True)


def write_grpc_headers(tree: Path) -> None:
    if not (plugin := shutil.which("grpc_cpp_plugin")):
        raise SetupError("examples/grpc needs grpc_cpp_plugin")
    outputs = [f"--cpp_out={tree}", f"--grpc_out={tree}", f"--plugin=protoc-gen-grpc={plugin}"]
    subprocess.run(["protoc", *outputs, "bank.proto"], cwd=tree / "examples/grpc", check=True)


def prepare_units(commit: str, tree: Path, programs: bool) -> list[Unit]:
    edited: set[str] = set()
    if (tree / "examples/grpc").is_dir():
        write_grpc_headers(tree)
    if commit == FIRST:
        edited = apply_upgrade_steps(tree)
    elif programs:
        if commit in LEFT_OUT:
            (tree / LEFT_OUT[commit]).unlink()
            print(f"left out {short(commit)}:{LEFT_OUT[commit]} (it uses internals that were replaced)")
        write_program_units(tree)
    names = [f"{folder}/{file.name}" for folder in FOLDERS for file in sorted((tree / folder).glob("*.cpp"))]
    return [Unit(commit, tree, name, name in edited) for name in names]


def without_duplicates(units: list[Unit]) -> list[Unit]:
    """Keeps the earliest of identical units, which is the one that may also run."""
    distinct: dict[frozenset[tuple[Path, bytes]], Unit] = {}
    for unit in units:
        if (earliest := distinct.setdefault(unit.inputs(), unit)) is not unit:
            print(f"covered {unit.label} (identical in {short(earliest.commit)})")
    return list(distinct.values())


def failure_of(command: list[str], tree: Path, timeout: int) -> str:
    """Empty if the command succeeds."""
    try:
        done = subprocess.run(command, cwd=tree, capture_output=True, text=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        return f"{shlex.join(command)}: timed out after {timeout} s\n"
    if done.returncode != 0:
        return f"{shlex.join(command)}: exit status {done.returncode}\n{done.stdout}{done.stderr}\n"
    return ""


def check_unit(unit: Unit) -> bool:
    started = time.monotonic()
    command = [*shlex.split(os.environ.get("CXX") or "c++"), "-std=c++20", "-w", "-I../current", "-I."]
    command += [*shlex.split(os.environ.get("CXXFLAGS", "")), *unit.flags(), unit.name]
    if unit.runs:
        program = str((unit.tree / unit.name).with_suffix(".out"))
        command += ["-pthread", "-o", program, *shlex.split(os.environ.get("LDFLAGS", ""))]
        failure = failure_of(command, unit.tree, 600) or failure_of([program], unit.tree, 120)
    else:
        failure = failure_of([*LAUNCHER, *command, "-c", "-fsyntax-only"], unit.tree, 600)
    outcome = "FAILED" if failure else "runs" if unit.runs else "compiles"
    source = "with upgrade steps" if unit.is_edited else "unchanged"
    # A single write, so that the reports of parallel checks do not mix.
    print(f"{failure}{outcome} {unit.label} ({source}, {time.monotonic() - started:.0f} s)\n", end="", flush=True)
    return not failure


def parallel_level() -> int:
    text = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or "2"
    if not text.isdecimal() or int(text) == 0:
        raise SetupError(f"CMAKE_BUILD_PARALLEL_LEVEL is '{text}', not a positive number")
    return int(text)


def check_includes(commit: str, tree: Path) -> bool:
    problems = [f"{header}: the include path no longer exists" for header in missing_headers(tree)]
    problems += lost_includes(tree) if commit in RELEASES[-2:] else []
    for problem in problems:
        print(f"FAILED {short(commit)}:{problem}")
    if not problems:
        print(f"exist {short(commit)}:include paths", flush=True)
    return not problems


def check_releases(scratch: Path, only: str, programs: bool, changed: bool) -> list[bool]:
    results = []
    units = []
    (scratch / "current").symlink_to(ROOT / "include")  # a relative path lets clones share ccache's results
    for commit in RELEASES:
        tree = scratch / short(commit)
        extract(commit, tree)
        results.append(check_includes(commit, tree))
        if not changed or commit == RELEASES[-1]:
            units += [unit for unit in prepare_units(commit, tree, programs) if only in unit.label]
    if not units:
        raise SetupError(f"no unit matches '{only}'")
    if changed:
        count, units = len(units), [unit for unit in units if unit.differs_from_today()]
        print(f"{len(units)} of the {count} units of {short(RELEASES[-1])} differ from today's", flush=True)
    with ThreadPoolExecutor(parallel_level()) as pool:
        return results + list(pool.map(check_unit, without_duplicates(units)))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("only", nargs="?", default="", help="compile only units whose COMMIT:PATH contains this")
    parser.add_argument("--programs", action="store_true", help="also compile the released servers, proxy and tools")
    parser.add_argument("--changed", action="store_true", help="compile only the last release's units that have changed")
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory(prefix="synod-release-") as scratch:
            results = check_releases(Path(scratch).resolve(), options.only, options.programs, options.changed)
    except (SetupError, OSError, subprocess.CalledProcessError) as error:
        print(f"released_sources: {error}", file=sys.stderr)
        return 2
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
