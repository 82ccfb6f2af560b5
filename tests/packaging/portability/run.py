#!/usr/bin/env python3
"""The portability matrix of docs/platforms.md. Needs an x86-64 Linux host."""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import toolchains
from checks import ROOT, WARNINGS, Checks, extensions_are_confined, run
from toolchains import Failure, Toolchain, conda, program


def newest_smoke() -> None:
    Checks("gcc", toolchains.newest_gcc()).ring_and_bank()
    Checks("clang", toolchains.newest_clang()).ring_and_bank()


def fallback() -> None:
    extensions_are_confined()
    checks = Checks("fallback", Toolchain([os.environ.get("CXX", "c++")], ["-DSYNOD_PORTABLE"]))
    checks.foreign_macros()
    checks.templates()
    checks.golden_tests()


def emulated(triple: str, emulator: str) -> None:
    checks = Checks(triple, toolchains.cross_gcc(triple, emulator))
    checks.all_headers()
    checks.templates()
    checks.golden_tests()
    checks.ring_and_bank()


def musl() -> None:
    for target in ("aarch64-linux-musl", "x86-linux-musl", "x86_64-linux-musl"):
        checks = Checks(target, toolchains.zig(target))
        checks.all_headers()
    checks.ring_and_bank()


def macos() -> None:
    for target in ("x86_64-macos", "aarch64-macos"):
        checks = Checks(target, toolchains.zig(target))
        checks.all_headers()
    checks.templates()
    checks.example("bank")


def windows() -> None:
    checks = Checks("windows", toolchains.zig("x86_64-windows-gnu"))
    checks.all_headers(with_io=False, first=["#include <windows.h>"])
    checks.templates()
    checks.compile("examples/ring.cpp", *WARNINGS)
    checks.services_give_one_error()


def environment(toolchain: Toolchain, *flags: str) -> dict[str, str]:
    """Selects the toolchain, the newest libraries and the newest CMake."""
    return {
        "CXX": toolchain.compiler[0],
        "CXXFLAGS": " ".join([*toolchain.flags, *flags]),
        "LDFLAGS": " ".join(toolchain.link_flags),
        "CMAKE_PREFIX_PATH": str(conda("libraries")),
        "PATH": f"{toolchains.python_tools()}{os.pathsep}{os.environ['PATH']}",
    }


def ctest(folder: str, *options: str, **chosen: str) -> None:
    """Also prints the skips, which CTest hides for tests that pass."""
    run("ctest", "--test-dir", folder, *options, "--output-on-failure", "--no-tests=error", **chosen)
    run("bash", "-c", 'source .ci/skips.sh && skips_in "$0"', f"{folder}/Testing/Temporary/LastTest.log")


def whole_project(name: str, toolchain: Toolchain, *options: str) -> None:
    """Builds the programs and the tests of library and programs, and runs the tests."""
    Checks(name, toolchain).all_headers("-std=c++26")
    folder, chosen = f"build/portability/{name}/project", environment(toolchain, *WARNINGS)
    run("cmake", "-G", "Ninja", "-B", folder, "-DCMAKE_BUILD_TYPE=None", "-DSYNOD_BUILD_TESTS=ON", "-DSYNOD_HUGE_PAGES=ON",
        "-DSYNOD_BUILD_EXAMPLES=ON", "-DSYNOD_BUILD_BENCHMARKS=OFF", "-DSYNOD_TESTS=modules;programs", *options, **chosen)
    jobs = str(os.cpu_count())
    # Naming the server makes it an error if CMake has left it out.
    run("cmake", "--build", folder, "--parallel", jobs, "--target", "all", "synod-server", "--", "-k", "0", **chosen)
    ctest(folder, "--parallel", jobs, **chosen)


def newest_clang() -> None:
    # The packaged RocksDB and Catch2 v3 are compiled against libstdc++.
    toolchain = toolchains.newest_clang()
    toolchain.flags += toolchains.library_headers()
    whole_project("clang", toolchain, "-DSYNOD_WITH_ROCKSDB=OFF", f"-DCatch2_ROOT={conda('catch2-v2')}")


def newest_etcd() -> None:
    """synod-etcd and the clients of etcd and Redis."""
    run("./dev", "setup", "etcd", "etcdctl", "redis", "redis-server")
    folder = "build/portability/etcd"
    # The packaged Abseil lacks a function that its headers call without NDEBUG.
    chosen = {**environment(toolchains.newest_gcc(), *WARNINGS, "-DNDEBUG"), "CMAKE_PREFIX_PATH": str(conda("etcd"))}
    enabled = [f"-DSYNOD_{name}=ON" for name in ("WITH_ETCD", "WITH_REDIS", "BUILD_ETCD_SERVER")]
    run("cmake", "-G", "Ninja", "-B", folder, "-DCMAKE_BUILD_TYPE=None", "-DSYNOD_BUILD_BENCHMARKS=OFF",
        "-DSYNOD_HUGE_PAGES=ON", "-DSYNOD_WITH_ROCKSDB=OFF", "-DSYNOD_TESTS=modules;programs", *enabled, **chosen)
    run("ninja", "-C", folder, f"-j{os.cpu_count()}", "-k0", "synod-etcd", "synod-server", "synod-log",
        "synod-test-backends", **chosen)
    for tests in ("^backends", "^programs.etcd"):
        ctest(folder, "-R", tests, "-j2", **chosen)


def packages() -> None:
    for way in ("install", "git", "conan"):
        run("tests/packaging/consumers/run", way, "--compiled", **environment(toolchains.newest_gcc()))
    run("tests/packaging/consumers/run", "separate", **environment(toolchains.newest_gcc()))


def debian13() -> None:
    """The two README commands on a clone of HEAD, in a root that has only the base system."""
    if os.geteuid() != 0:
        raise Failure("debootstrap and chroot need root")
    with tempfile.TemporaryDirectory(prefix="synod-debian13-") as folder:
        root = Path(folder)
        root.chmod(0o755)
        run(program("debootstrap"), "--variant=minbase", "trixie", root)
        shutil.copy("/etc/hosts", root / "etc/hosts")
        run("git", "clone", "-q", ROOT, root / "synod")
        run("unshare", "--fork", "--pid", "--kill-child", "--mount-proc", f"--root={root}", "--wd=/synod",
            "/usr/bin/env", "-i", "HOME=/root", "PATH=/usr/sbin:/usr/bin", "sh", "-c", "./dev demo && ./dev test")


ROWS: dict[str, Callable[[], None]] = {
    "newest-smoke": newest_smoke,
    "fallback": fallback,
    "aarch64": lambda: emulated("aarch64-linux-gnu", "qemu-aarch64"),
    "x86": lambda: emulated("i686-linux-gnu", "qemu-i386"),
    "musl": musl,
    "macos": macos,
    "windows": windows,
    "newest-gcc": lambda: whole_project("gcc", toolchains.newest_gcc(), "-DSYNOD_WITH_ROCKSDB=ON"),
    "newest-clang": newest_clang,
    "newest-etcd": newest_etcd,
    "packages": packages,
    "debian13": debian13,
}


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev portability", description=__doc__)
    parser.add_argument("rows", nargs="*", metavar="ROW", help=f"{', '.join(ROWS)} (default: all)")
    rows = parser.parse_args().rows or list(ROWS)
    if unknown := [row for row in rows if row not in ROWS]:
        parser.error(f"unknown row {unknown[0]}; choose from {', '.join(ROWS)}")
    failed = 0
    for row in rows:
        start = time.monotonic()
        try:
            ROWS[row]()
            print(f"PASS {row} ({time.monotonic() - start:.0f} s)", flush=True)
        except (Failure, OSError, subprocess.SubprocessError) as cause:
            failed += 1
            print(f"FAIL {row}: {cause}", flush=True)
    print(f"{len(rows) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
