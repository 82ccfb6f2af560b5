"""Installs and describes the toolchains of the portability matrix."""

import os
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
STORE = Path(os.environ.get("SYNOD_TOOLCHAINS") or CACHE / "synod" / "toolchains").resolve()

# Unpinned: the matrix tests the newest versions. Delete STORE to update them.
CONDA_PACKAGES = {
    "gcc": "gxx_linux-64",
    "clang": "clangxx libcxx-devel lld",
    "libraries": "libboost-headers xxhash catch2 cli11 nlohmann_json rocksdb benchmark range-v3 openssl libxcrypt lua=5.1",
    # Separate, because gRPC holds OpenSSL back.
    "etcd": "libboost-headers xxhash catch2 cli11 nlohmann_json range-v3 libgrpc libhiredis libnghttp2 zlib libxcrypt lua=5.1",
    # Header-only, for the targets and standard libraries that have no compiled Catch2.
    "catch2-v2": "catch2<3",
}


class Failure(Exception):
    """A row of the matrix does not hold, or cannot be checked here."""


@dataclass
class Toolchain:
    compiler: list[str]
    flags: list[str] = field(default_factory=list)
    link_flags: list[str] = field(default_factory=list)
    emulator: list[str] = field(default_factory=list)


def program(name: str) -> str:
    found = shutil.which(name)
    if found is None:
        raise Failure(f"{name} is not on the PATH; see docs/platforms.md")
    return found


def conda(name: str) -> Path:
    prefix, marker = STORE / name, STORE / f"{name}.installed"
    if not marker.exists() or marker.read_text() != CONDA_PACKAGES[name]:
        print(f"installing {CONDA_PACKAGES[name]} into {prefix}", flush=True)
        create = [program("micromamba"), "create", "-q", "-y", "-p", str(prefix), "-c", "conda-forge"]
        subprocess.run([*create, *CONDA_PACKAGES[name].split()], check=True)
        marker.write_text(CONDA_PACKAGES[name])
    return prefix


def python_tools() -> Path:
    """The bin directory of a virtual environment with the newest Zig and CMake."""
    prefix, marker = STORE / "python", STORE / "python.installed"
    if not marker.exists():
        subprocess.run([sys.executable, "-m", "venv", prefix], check=True)
        subprocess.run([prefix / "bin/pip", "install", "-q", "ziglang", "cmake"], check=True)
        marker.touch()
    return prefix / "bin"


def library_headers() -> list[str]:
    """Flags for the header-only dependencies, without the host's other headers."""
    links = STORE / "include"
    libraries = conda("libraries") / "include"
    targets = [libraries / name for name in ("boost", "concepts", "meta", "openssl", "range", "std", "xxhash.h")]
    links.mkdir(exist_ok=True)
    for target in [*targets, conda("catch2-v2") / "include/catch2"]:
        if not (links / target.name).is_symlink():
            (links / target.name).symlink_to(target)
    return ["-isystem", str(links)]


def newest_gcc() -> Toolchain:
    prefix = conda("gcc")
    return Toolchain([str(prefix / "bin/x86_64-conda-linux-gnu-g++")], [], [f"-Wl,-rpath,{prefix}/lib"])


def newest_clang() -> Toolchain:
    prefix = conda("clang")
    return Toolchain([str(prefix / "bin/clang++")], ["-stdlib=libc++"], [f"-L{prefix}/lib", f"-Wl,-rpath,{prefix}/lib"])


def cross_gcc(triple: str, emulator: str) -> Toolchain:
    return Toolchain([program(f"{triple}-g++")], ["-Wno-psabi", "-D_FILE_OFFSET_BITS=64"], ["-static"], [program(emulator)])


def zig(target: str) -> Toolchain:
    compiler = [str(python_tools() / "python"), "-m", "ziglang", "c++", "-target", target]
    # With modules enabled, Zig's macOS headers leave <cfloat> empty after <cmath>.
    return Toolchain(compiler, ["-Xclang", "-fno-cxx-modules", "-Wno-nullability-completeness", "-fno-sanitize=undefined", "-g0"])
