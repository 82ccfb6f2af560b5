# SPDX-License-Identifier: BSL-1.0
"""Builds programs, unoptimised, from the sources of released commits.

Honours CXX. Runs two compilers at a time, or one if CMAKE_BUILD_PARALLEL_LEVEL is 1.
"""

import hashlib
import os
import re
import shlex
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FIXTURES = Path(__file__).resolve().parent / "fixtures"
TLS_LIBRARIES = ("-pthread", "-lssl", "-lcrypto")
LIBRARIES = (*TLS_LIBRARIES, "-lrocksdb", "-lcrypt")
LAST_RELEASE = "32f306fa"


def unpack(archive: str, into: Path) -> None:
    subprocess.run(["tar", "-xzf", FIXTURES / f"{archive}.tar.gz"], cwd=into, check=True)


def in_parallel(*jobs: Callable[[], Path]) -> list[Path]:
    level = int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or 2)
    with ThreadPoolExecutor(min(level, 2)) as pool:
        return list(pool.map(lambda job: job(), jobs))


def lua(what: str) -> list[str]:
    return subprocess.check_output(["pkg-config", what, "lua5.1"], text=True).split()


class Release:
    """The sources of one commit, and what has been built from them."""

    folders: tuple[str, ...] = ("include", "examples")

    def __init__(self, work: Path, commit: str, *flags: str) -> None:
        self.root = work / commit
        self.flags = flags
        if not self.root.exists():
            command = ["git", "archive", commit, *self.folders]
            try:
                archive = subprocess.check_output(command, cwd=FIXTURES.parents[3])
            except subprocess.CalledProcessError:
                raise SystemExit(f"cannot read release {commit} from git history; use a full clone") from None
            work.mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory(dir=work) as scratch:
                (partial := Path(scratch) / commit).mkdir()
                subprocess.run(["tar", "-x"], input=archive, cwd=partial, check=True)
                partial.rename(self.root)
        # The fixture writers include today's tests/runtime/MODULE, which is tests/MODULE up to 0.3.0.
        if (self.root / "tests").is_dir() and not (area := self.root / "tests/runtime").exists():
            area.symlink_to(".")

    def compile(self, name: str, *arguments: str | Path) -> Path:
        """Does nothing if the same command has completed with the same files among its arguments."""
        command = shlex.split(os.environ.get("CXX") or "c++")
        command += ["-std=c++20", "-O0", "-w", "-Iinclude", "-I.", *self.flags, *map(str, arguments)]
        inputs = hashlib.sha256(shlex.join(command).encode())
        for file in (each for each in arguments if isinstance(each, Path)):
            inputs.update(file.read_bytes())
        output, stamp = self.root / name, self.root / f"{name}.inputs"
        if not (output.exists() and stamp.exists() and stamp.read_text() == inputs.hexdigest()):
            stamp.unlink(missing_ok=True)
            with tempfile.TemporaryDirectory(dir=self.root) as scratch:
                partial = Path(scratch) / name
                subprocess.run([*command, "-o", partial], cwd=self.root, check=True)
                partial.replace(output)
            stamp.write_text(inputs.hexdigest())
        return output

    def server(self) -> Path:
        return self.compile("server", *sorted(self.root.glob("examples/server/*.cpp")), *LIBRARIES)

    def writer(self, name: str) -> Path:
        return self.compile(name, FIXTURES / f"{name}.cpp", *LIBRARIES)

    def run(self, writer: str, out: Path, *arguments: str) -> None:
        subprocess.run([self.writer(writer), *arguments], cwd=out, check=True)


class ReleaseWithApps(Release):
    """cf587d5 or later: the servers are in apps/, and nodes can be compiled separately."""

    folders = (*Release.folders, "apps")
    separate = "-DSYNOD_SEPARATE_COMPILATION"
    daemon_files = ("apps/text/*.cpp", "apps/tool/*.cpp", "apps/daemon/*.cpp")

    def includes(self, patterns: Sequence[str]) -> str:
        sources = [path for pattern in patterns for path in sorted(self.root.glob(pattern))]
        return "".join(f'#include "{path.relative_to(self.root)}"\n' for path in sources)

    def object_of(self, name: str, text: str, *flags: str) -> Path:
        (source := self.root / f"{name}.cpp").write_text(text, encoding="utf-8")
        return self.compile(f"{name}.o", "-c", source, *flags)

    def unit(self, name: str, patterns: Sequence[str], *flags: str) -> Path:
        """Compiles the files as one translation unit, as the release's CMake does."""
        return self.object_of(name, self.includes(patterns), *flags)

    def nodes(self) -> Path:
        """The nodes and clients of plain and of sharded services, which share much of their code."""
        return self.unit("nodes", ["include/synod/*_implementation.hpp"], self.separate)

    def daemon(self) -> Path:
        return self.unit("daemon", self.daemon_files)

    def server(self) -> Path:
        parts = in_parallel(lambda: self.unit("server", ["apps/server/*.cpp"], *lua("--cflags")), self.daemon)
        return self.compile("synod-server", *parts, *LIBRARIES, *lua("--libs"))

    def etcd(self) -> Path:
        subprocess.run(["protoc", "--cpp_out=.", "-Iapps/etcd", "etcd.proto"], cwd=self.root, check=True)
        parts = in_parallel(
            self.nodes,
            lambda: self.unit("etcd", ["apps/etcd/*.cpp"], self.separate),
            lambda: self.unit("messages", ["etcd.pb.cc"]),
            self.daemon,
        )
        return self.compile("synod-etcd", *parts, *LIBRARIES, "-lprotobuf", "-lnghttp2")

    def writer_main(self, name: str) -> Path:
        return self.compile(f"{name}.o", "-c", FIXTURES / f"{name}.cpp", self.separate)

    def writer(self, name: str) -> Path:
        return self.compile(name, *in_parallel(self.nodes, lambda: self.writer_main(name)), *TLS_LIBRARIES)

    def small_server(self) -> Path:
        """Without RocksDB, Paxos and Zab, and in one translation unit, so that it compiles sooner."""
        protocols = "apps/server/make_service.cpp"
        only_raft = re.sub(r"(?m)^.*(paxos|zab).*\n", "", (self.root / protocols).read_text(encoding="utf-8"))
        text = self.includes([*self.daemon_files, "apps/server/*.cpp"]).replace(f'#include "{protocols}"', only_raft)
        whole = self.object_of("small-server", text, "-DSYNOD_SERVER_WITHOUT_ROCKSDB", *lua("--cflags"))
        libraries = [each for each in LIBRARIES if each != "-lrocksdb"]
        return self.compile("small-server", whole, *libraries, *lua("--libs"))

    def upgrade_programs(self) -> tuple[Path, Path]:
        """fixtures/upgrade_roles.cpp and a server."""
        _, server, _ = in_parallel(self.nodes, self.small_server, lambda: self.writer_main("upgrade_roles"))
        return self.writer("upgrade_roles"), server


class ReleaseWithCoordinator(ReleaseWithApps):
    """1a226ec5 or later: it has synod-coordinator, synodctl and machines on disk."""

    folders = (*ReleaseWithApps.folders, "tests/disk/file_store.hpp")

    def program(self, name: str) -> Path:
        """By the name of its CMake target."""
        if name == "synod-upgrade-roles":
            return self.writer("upgrade_roles")
        if name in ("synod-server", "synod-etcd"):
            return self.server() if name == "synod-server" else self.etcd()
        folder = {"synod-coordinator": "coordinator", "synod-proxy": "proxy"}.get(name, name)
        parts = in_parallel(
            self.nodes,
            lambda: self.unit(folder, [f"apps/{folder}/*.cpp"], self.separate),
            lambda: self.unit("table", ["apps/table/*.cpp"]),
            self.daemon,
        )
        # With clang, synod/admin.hpp of 1a226ec5 repeats a vtable of the implementation headers.
        return self.compile(name, *parts, *LIBRARIES, "-Wl,--allow-multiple-definition")


class ReleaseWithSchemas(ReleaseWithCoordinator):
    """32f306fa or later: it has schemas, migrations on disk, permissions and recovery plans."""

    folders = (*ReleaseWithCoordinator.folders, "tests/disk/changing_stores.hpp", "tests/tls/authority.hpp")
