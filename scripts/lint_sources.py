"""Runs clang-tidy, ruff, mypy and shellcheck on new files: lint_sources.py [FILE...]

A file is new unless it is in the baseline commit or was moved from a file that is. Called by ./dev lint.
"""

import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

import lint_sizes

BASELINE = "4904d4de0d9a7f30f86d7fab33fa0a9b6e510f0d"
WORK = Path("build/lint")
# The translation units, and the path prefixes of their files; the longest prefix decides. They are few, because nearly all
# the time goes into headers and templates that the files have in common: a unit that starts a node costs 30 seconds or more.
UNITS = {
    "library": ("include/",),
    "tests": ("tests/",),
    # The helpers of the last two folders have the same names as some in "tests".
    "sharding and simulation": ("tests/runtime/shard", "tests/runtime/sim/", "tests/toolkit/adapters_rocksdb/", "tests/toolkit/raft/"),
    "reflection": ("tests/toolkit/reflect/", "tests/must_not_compile/reflect_"),  # likewise
    "allocation failures": ("tests/toolkit/ring_out_of_memory/",),  # they replace operator new, as "tests" does
    "programs": ("",),
    "consumers": ("tests/packaging/consumers/", "examples/sqlite_node/"),
}
# clang-tidy 22 does not visit system headers. Outside the library, that is what ours are declared to be, and their
# definitions are left out: otherwise each translation unit would check the whole library again.
WITHOUT_LIBRARY = ("--extra-arg=--system-header-prefix=synod/", "--extra-arg=-DSYNOD_SEPARATE_COMPILATION")
PASSED = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "synod/clang-tidy")
FLAGS = ["-std=c++20", f"-I{Path.cwd()}/include", f"-I{Path.cwd()}", *shlex.split(os.environ.get("CXXFLAGS", "")),
         "-isystem/usr/include/lua5.1", f"-isystem{Path.cwd() / WORK}",
         *(f"-isystem{prefix}/include" for prefix in os.environ.get("CMAKE_PREFIX_PATH", "").split(os.pathsep)
           if prefix not in ("", "/usr"))]


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments], text=True).splitlines()


def old_files() -> set[str]:
    """Follows renames commit by commit, so that later edits do not make a moved file new."""
    old = set(git("ls-tree", "-r", "--name-only", BASELINE))
    old |= {re.sub("^examples/", "apps/", name) for name in old}  # even if rewritten during the move
    renames = ["-B", "-M", "--diff-filter=RC", "--name-status"]
    committed = git("log", "--reverse", "--topo-order", "--format=", *renames, f"{BASELINE}..HEAD")
    for line in filter(None, committed + git("diff", *renames, "HEAD")):
        _, source, destination = line.split("\t")
        if source in old:
            old.add(destination)
    return old


def written_in(file: Path, suffix: str, interpreter: bytes) -> bool:
    if file.suffix:
        return file.suffix == suffix
    return re.match(rb"#!.*\b" + interpreter + rb"\b", file.read_bytes()) is not None


def run(command: Sequence[str], files: Sequence[Path]) -> str:
    """Returns the findings: empty if the command succeeds."""
    if not files:
        return ""
    done = subprocess.run([*command, *files], capture_output=True, text=True, check=False)
    return f"{done.stdout}{done.stderr}lint: {command[0]} failed\n" if done.returncode else ""


def self_contained(file: Path) -> bool:
    """A source file that defines nothing for other files, so that it can be put into a namespace of its own."""
    text = file.read_text()
    if file.suffix != ".cpp" or re.search(r"^(namespace synod\b|BOOST_HANA_ADAPT_STRUCT|#if __has_include\(<)", text, re.MULTILINE):
        return False
    if file.name.endswith("_test.cpp") or not re.search(r"^namespace [\w:]+ \{", text, re.MULTILINE):
        return True
    has_main = re.search(r'^(int main|extern "C" int LLVMFuzzerTestOneInput)\(', text, re.MULTILINE) is not None
    return has_main and (file.name != "main.cpp" or list(file.parent.glob("*.?pp")) == [file])


def batches(files: Sequence[Path]) -> dict[str, list[Path]]:
    """The files of each translation unit."""
    units: dict[str, list[Path]] = {name: [] for name in UNITS}
    for file in files:
        if file.parent.name == "library" and file.suffix == ".ipp":
            continue  # only explicit instantiations of templates that are checked elsewhere
        _, name = max((len(prefix), name) for name in UNITS for prefix in UNITS[name] if str(file).startswith(prefix))
        units[name].append(file)
    return units


def unit_text(files: Sequence[Path]) -> str:
    """Headers, then the self-contained files, then the other sources, whose names the earlier files must not see."""
    first, headers, enclosed, sources = [], [], [], []
    if all(file.parts[0] == "tests" for file in files):
        first.append("#define SYNOD_MUTANTS 1")  # the searches need it, and ./dev test builds the others with it
    if len(files) > 1 and files[0].parts[0] != "include":
        first.append('#include "synod/raft/description.hpp"')  # before any header asks whether a message is described
    for number, file in enumerate(files):
        if len(files) == 1 or file.suffix != ".cpp":
            headers.append(f'#include "{file}"')
        elif self_contained(file):
            for name in re.findall(r'^#include [<"](.+?)[>"]', file.read_text(), re.MULTILINE):
                headers.append(f'#include "{file.parent / name if (file.parent / name).is_file() else name}"')
            enclosed.append(f"#define LLVMFuzzerTestOneInput fuzz_target{number}\n"
                            f'namespace file{number} {{\n#include "{file}"\n}}\n#undef LLVMFuzzerTestOneInput')
        elif file.name == "main.cpp":
            sources.append(f'#define main main{number}\n#include "{file}"\n#undef main')
        else:
            sources.append(f'#include "{file}"')
    return "\n".join(["// NOLINTBEGIN: in this generated file only", *first, *dict.fromkeys(headers), *enclosed, *sources,
                      "// NOLINTEND", ""])


def tidy_together(files: Sequence[Path], *options: str) -> tuple[str, str]:
    with tempfile.TemporaryDirectory(dir=WORK) as folder:
        unit = Path(folder, "unit.cpp")
        unit.write_text(unit_text(files))
        return clang_tidy(unit, *options)


def included_by(files: Sequence[Path]) -> list[Path]:
    """These files, and those of the project that they include."""
    rule = subprocess.check_output(["clang++-22", "-MM", *FLAGS, "-xc++", "-"], input=unit_text(files), text=True)
    return [Path(os.path.relpath(name)) for name in rule.replace("\\\n", " ").split()[1:]]


def tidy(name: str, new: Sequence[Path], entries: Sequence[Path] = ()) -> str:
    """Reports only on the new files `new`, and on all that `entries` include. They must compile as one unit."""
    files, also = [*new, *entries], included_by(entries) if entries else []
    only = json.dumps([{"name": str(file)} for file in dict.fromkeys([*files, *also])])
    mode = () if name in ("library", "consumers") else WITHOUT_LIBRARY  # the consumers check the mode
    options = ["--header-filter=.*", f"--line-filter={only}", "--extra-arg=-DSYNOD_VALID", *mode]
    start = time.monotonic()
    output, failure = tidy_together(files, *options, *(lint_sizes.OPTIONS if name == "library" else ()))
    sizes, rest = lint_sizes.split(output)
    sizes = [size for size in sizes if Path(os.path.relpath(size.file)) in new]
    findings = (rest + failure if failure else "") + lint_sizes.findings(sizes)
    if entries and not failure:
        print(lint_sizes.slack(sizes), end="")
    print(f"lint: unit '{name}': {len(files)} files in {time.monotonic() - start:.0f} s", flush=True)
    if "clang-diagnostic-error" in findings and len(files) > 1:
        findings += (f"lint: the unit '{name}' does not compile. If `./dev lint FILE` passes, FILE clashes with another "
                     "file of the unit: qualify or rename the name, or move FILE in UNITS of scripts/lint_sources.py\n")
    return findings


def digest(unit: Path, options: Sequence[str]) -> str | None:
    """Covers the linter, its configuration, and every file that the unit includes."""
    rule = subprocess.run(["clang++-22", "-M", "-DSYNOD_VALID", *FLAGS, unit], capture_output=True, text=True, check=False)
    inputs = [Path(name) for name in rule.stdout.replace("\\\n", " ").split()[1:]]
    if rule.returncode or not all(file.is_file() for file in inputs):
        return None
    total = hashlib.sha256(subprocess.check_output(["clang-tidy-22", "--version"]))
    total.update(repr([FLAGS, options]).replace(str(Path.cwd()), "").encode())
    for file in [*map(Path, git("ls-files", "*.clang-tidy")), *inputs]:
        total.update(hashlib.sha256(file.read_bytes()).digest())
    return total.hexdigest()


def clang_tidy(unit: Path, *options: str) -> tuple[str, str]:
    """Returns the diagnostics, and a message if it failed. Skips a unit that has passed with the same inputs."""
    key = digest(unit, options)
    if key and (PASSED / key).exists():
        return (PASSED / key).read_text().replace("<root>", str(Path.cwd())), ""
    done = subprocess.run(["clang-tidy-22", "--quiet", "-p", WORK, *options, unit], capture_output=True, text=True, check=False)
    if done.returncode:
        return done.stdout, f"{done.stderr}lint: clang-tidy-22 failed\n"
    if key and key == digest(unit, options):
        PASSED.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile("w", dir=PASSED, delete=False) as record:
            record.write(done.stdout.replace(str(Path.cwd()), "<root>"))
        Path(record.name).replace(PASSED / key)  # a partial record would hide sizes
    return done.stdout, ""


def entry_points(old: set[str]) -> list[Path]:
    """The top-level headers and the short programs, which are checked with everything they include."""
    programs = [file for folder in ("examples", "test_package") for file in sorted(Path(folder).glob("*.cpp"))]
    return [*sorted(Path("include/synod").glob("*.hpp")), *(file for file in programs if str(file) in old)]


def generate_messages() -> None:
    """Writes the headers of the .proto files into WORK."""
    for file in map(Path, git("ls-files", "--cached", "--others", "--exclude-standard", "apps/*.proto", "examples/*.proto")):
        subprocess.run(["protoc", f"-I{file.parent}", f"--cpp_out={WORK}", f"--grpc_out={WORK}",
                        f"--plugin=protoc-gen-grpc={shutil.which('grpc_cpp_plugin')}", file], check=True)


def main(named: list[str]) -> int:
    try:
        old = old_files()
    except subprocess.CalledProcessError:
        print(f"lint: needs the git history back to {BASELINE[:7]} (git fetch --unshallow)")
        return 2
    for name in old.intersection(named):
        print(f"lint: {name} is not a new file; only its format and the tree rules are checked")
    candidates = named or git("ls-files", "--cached", "--others", "--exclude-standard")
    new = sorted(Path(name) for name in set(candidates) - old if Path(name).is_file())
    cpp = [file for file in new if file.suffix in (".hpp", ".ipp", ".cpp")]
    python = [file for file in new if written_in(file, ".py", b"python3?")]
    shell = [file for file in new if written_in(file, ".sh", b"(ba)?sh")]
    typed = [file for file in python if not {"tests", "test_package"}.intersection(file.parts)]
    print(f"lint: new files: {len(cpp)} C++, {len(python)} Python, {len(shell)} shell", flush=True)

    WORK.mkdir(parents=True, exist_ok=True)
    (WORK / "compile_flags.txt").write_text("\n".join(FLAGS))
    generate_messages()
    mypy = ["build/venv/bin/mypy", "--strict", "--follow-imports=silent", "--scripts-are-modules",
            f"--cache-dir={WORK}/mypy"]
    with ThreadPoolExecutor(int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or 2)) as pool:
        units = batches(cpp)
        jobs = []
        if not named:
            entries = entry_points(old)  # in the library's unit, since they include nearly the same headers
            jobs.append(pool.submit(tidy, "library", units.pop("library"), entries))
        jobs += [pool.submit(tidy, name, files) for name, files in units.items() if files]
        jobs.append(pool.submit(run, ["build/venv/bin/ruff", "check", "--output-format=concise"], python))
        jobs.append(pool.submit(run, ["shellcheck", "--external-sources", "--format=gcc"], shell))
        for folder in {file.parent for file in typed}:  # scripts in different folders may share a name
            jobs.append(pool.submit(run, mypy, [file for file in typed if file.parent == folder]))
        for job in as_completed(jobs):
            print(job.result(), end="", flush=True)
    return 1 if any(job.result() for job in jobs) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
