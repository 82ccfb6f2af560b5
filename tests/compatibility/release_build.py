# SPDX-License-Identifier: BSL-1.0
"""Builds programs, unoptimised, from the sources of released commits. Honours CXX."""

import os
import shlex
import subprocess
from pathlib import Path

FIXTURES = Path(__file__).resolve().parent / "fixtures"
LIBRARIES = ("-pthread", "-lrocksdb", "-lssl", "-lcrypto", "-lcrypt")


class Release:
    """The sources of one commit. Whatever exists in its directory is not built again."""

    folders: tuple[str, ...] = ("include", "examples")

    def __init__(self, work: Path, commit: str, *flags: str) -> None:
        self.root = work / commit
        self.flags = flags
        if not self.root.exists():
            command = ["git", "archive", commit, *self.folders]
            archive = subprocess.check_output(command, cwd=FIXTURES.parents[2])
            self.root.mkdir(parents=True)
            subprocess.run(["tar", "-x"], input=archive, cwd=self.root, check=True)

    def compile(self, name: str, *arguments: str | Path) -> Path:
        if not (self.root / name).exists():
            command = shlex.split(os.environ.get("CXX", "c++"))
            command += ["-std=c++20", "-Iinclude", "-I.", *self.flags, *map(str, arguments)]
            subprocess.run([*command, "-o", name], cwd=self.root, check=True)
        return self.root / name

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

    def unit(self, name: str, patterns: list[str], *flags: str) -> Path:
        """Compiles the files as one translation unit, as the release's CMake does."""
        sources = [path for pattern in patterns for path in sorted(self.root.glob(pattern))]
        text = "".join(f'#include "{path.relative_to(self.root)}"\n' for path in sources)
        (self.root / f"{name}.cpp").write_text(text, encoding="utf-8")
        return self.compile(f"{name}.o", "-c", f"{name}.cpp", *flags)

    def node(self, kind: str) -> Path:
        return self.unit(f"{kind}-node", [f"include/synod/{kind}_implementation.hpp"], self.separate)

    def daemon(self) -> Path:
        return self.unit("daemon", ["apps/text/*.cpp", "apps/tool/*.cpp", "apps/daemon/*.cpp"])

    def server(self) -> Path:
        lua = subprocess.check_output(["pkg-config", "--cflags", "--libs", "lua5.1"], text=True)
        main = self.unit("server", ["apps/server/*.cpp"], *lua.split())
        return self.compile("synod-server", main, self.daemon(), *LIBRARIES, *lua.split())

    def etcd(self) -> Path:
        subprocess.run(["protoc", "--cpp_out=.", "-Iapps/etcd", "etcd.proto"], cwd=self.root, check=True)
        parts = [self.unit("messages", ["etcd.pb.cc"]), self.daemon(), self.node("service")]
        parts.append(self.unit("etcd", ["apps/etcd/*.cpp"], self.separate))
        return self.compile("synod-etcd", *parts, *LIBRARIES, "-lprotobuf", "-lnghttp2")

    def writer(self, name: str) -> Path:
        nodes = [self.node("service"), self.node("sharded")]
        return self.compile(name, self.separate, FIXTURES / f"{name}.cpp", *nodes, "-pthread")
