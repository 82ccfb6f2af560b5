"""What the portability matrix compiles and runs with one toolchain."""

import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from toolchains import Failure, Toolchain, library_headers

ROOT = Path(__file__).resolve().parents[3]
INCLUDE = ROOT / "include"
WARNINGS = ["-Wall", "-Wextra", "-Wpedantic", "-Wconversion", "-Wshadow", "-Werror"]

# Golden values, and the code that has a separate scalar or 128-bit fallback.
GOLDEN_TESTS = [
    "base/portable_integers", "hash/vectors", "machine/golden_snapshots", "machine/kv", "reflect/platform_golden",
    "resilience/buckets", "resilience/failure_detectors", "ring/bounded", "ring/golden", "ring/jump",
    "ring/layout_envoy", "ring/layout_ketama", "ring/platform_golden", "ring/batch_lookup", "ring/vector_paths", "ring/thinned",
]
# Programs without I/O of ours, which instantiate the templates that the golden tests do not.
TEMPLATE_USERS = ["load_balancing", "quorums", "replica", "resilience"]

# As windows.h, Qt and Apple's AssertMacros.h define them.
FOREIGN_MACROS = {
    "min": "(a, b) (((a) < (b)) ? (a) : (b))", "max": "(a, b) (((a) > (b)) ? (a) : (b))",
    "near": "", "far": "", "small": " char", "hyper": " long long", "interface": " struct", "pascal": "",
    "IN": "", "OUT": "", "OPTIONAL": "", "ERROR": " 0", "DELETE": " 0x10000L",
    "emit": "", "slots": "", "signals": " public", "forever": " for (;;)", "foreach": "(a, b) for (a : b)",
    "check": "(a) ((void)(a))", "verify": "(a) ((void)(a))", "require": "(a, b) ((void)(a))",
}


def run(*command: str | Path, **environment: str) -> None:
    print("+", shlex.join(map(str, command)), flush=True)
    subprocess.run(command, check=True, cwd=ROOT, env={**os.environ, **environment}, stdin=subprocess.DEVNULL)


def headers(with_io: bool) -> list[str]:
    """Every header but those on RocksDB and other systems' client libraries; without I/O, those that reach no adapter of the system."""
    found = sorted(str(path.relative_to(INCLUDE)) for path in INCLUDE.rglob("*.hpp"))
    left_out = "rocksdb" if with_io else r"supported_system|runtime/asio/|adapters/\w+/|^synod/(admin|backend|check_backend|client|redis_tls|service|service_implementation|sharded_(client|service|implementation)|service/asio|tls)\."
    return [name for name in found if not re.search(rf"/(consul|etcd|http|kubernetes|redis|zookeeper)[./]|{left_out}", name)]


def extensions_are_confined() -> None:
    extension = re.compile(r"__builtin_|__u?int128|gnu::|__atomic_|__attribute__|__PRETTY_|\b(__)?asm(__)?\(")
    found = [str(path) for path in [*INCLUDE.rglob("*.[hi]pp"), *INCLUDE.rglob("*lanes.inc")]
             if path != INCLUDE / "synod/base/compiler.hpp" and extension.search(path.read_text())]
    if found:
        raise Failure(f"compiler extensions outside base/compiler.hpp: {', '.join(found)}")


class Checks:
    def __init__(self, name: str, toolchain: Toolchain) -> None:
        self.toolchain = toolchain
        self.folder = ROOT / "build/portability" / name
        self.folder.mkdir(parents=True, exist_ok=True)
        launcher = ["ccache"] if shutil.which("ccache") and len(toolchain.compiler) == 1 else []
        self.command = [*launcher, *toolchain.compiler, "-std=c++20", *toolchain.flags, "-Iinclude", "-I.",
                        *library_headers()]

    def write(self, name: str, lines: Sequence[str]) -> Path:
        (self.folder / name).write_text("\n".join(lines) + "\n")
        return (self.folder / name).relative_to(ROOT)

    def compile(self, source: str | Path, *flags: str) -> Path:
        output = self.folder / f"{Path(source).stem}.o"
        run(*self.command, *flags, "-c", source, "-o", output)
        return output

    def link(self, *objects: Path) -> list[str | Path]:
        """Returns the command that runs the program."""
        output, tools = objects[0].with_suffix(""), self.toolchain
        run(*tools.compiler, *tools.flags, *objects, *tools.link_flags, "-pthread", "-o", output)
        return [*tools.emulator, output]

    def all_headers(self, *flags: str, with_io: bool = True, first: Sequence[str] = ()) -> None:
        includes = [f'#include "{name}"' for name in headers(with_io)]
        self.compile(self.write("headers.cpp", [*first, *includes]), *WARNINGS, *flags)

    def foreign_macros(self) -> None:
        """The public headers compile with the macros defined, and leave them defined."""
        texts = {name: (INCLUDE / name).read_text() for name in headers(with_io=True)}
        texts |= {str(path.relative_to(INCLUDE)): path.read_text() for path in INCLUDE.rglob("*.ipp")}
        # libstdc++ undefines min and max in its first header, and does not survive a later definition.
        standard = set(re.findall(r"^#include <\w+>", "".join(texts.values()), re.MULTILINE)) - {"#include <format>"}
        first = [*sorted(standard), *(f"#define {name}{body}" for name, body in FOREIGN_MACROS.items())]
        public = [f'#include "{name}"' for name in headers(with_io=True) if not re.search("/(detail|runtime)/", name)]
        last = [f"#ifndef {name}\n#error {name} is lost\n#endif" for name in FOREIGN_MACROS]
        self.compile(self.write("headers.cpp", [*first, *public, *last]), *WARNINGS)

    def templates(self) -> None:
        for name in TEMPLATE_USERS:
            self.compile(f"examples/docs/{name}.cpp", *WARNINGS)

    def golden_tests(self) -> None:
        """Optimized, since that is when a compiler fuses operations or keeps excess precision."""
        files = [f"tests/toolkit/{name}_test.cpp" for name in GOLDEN_TESTS]
        includes = [line for file in files for line in re.findall(r"^#include .*", (ROOT / file).read_text(), re.MULTILINE)]
        bodies = [f'namespace file{number} {{\n#include "{file}"\n}}' for number, file in enumerate(files)]
        tests = self.compile(self.write("golden.cpp", [*includes, *bodies]), "-O2", "-ffp-contract=fast")
        testdata = self.compile("tests/support/testdata.cpp", '-DSYNOD_TESTDATA="../shared/testdata"')
        run(*self.link(tests, testdata, self.compile("tests/support/main.cpp")), "~[heavy]~[.]")

    def example(self, name: str) -> list[str | Path]:
        return self.link(self.compile(f"examples/{name}.cpp", *WARNINGS))

    def ring_and_bank(self) -> None:
        expect_output(self.example("ring"), "", "user:42 belongs to a,")
        bank = self.example("bank")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        with tempfile.TemporaryDirectory() as data:
            node = [*bank, "1", f"1=127.0.0.1:{port}", data]
            expect_output(node, "- ann 100\nann bob 30\n", "done, left 100\ndone, left 70\n")
            expect_output(node, "ann bob 30\n", "done, left 40\n")  # after a restart

    def services_give_one_error(self) -> None:
        unit = self.write("service.cpp", ['#include "synod/service.hpp"', '#include "synod/client.hpp"'])
        done = subprocess.run([*self.command, "-c", unit, "-o", self.folder / "service.o"],
                              cwd=ROOT, capture_output=True, text=True, check=False)
        errors = re.findall(r"error: .*", done.stderr)
        if len(errors) != 1 or "need Linux or macOS" not in errors[0]:
            raise Failure(f"expected one #error, got {errors}")


def expect_output(command: Sequence[str | Path], given: str, expected: str) -> None:
    output = subprocess.run(command, input=given, stdout=subprocess.PIPE, text=True, check=True, timeout=120).stdout
    if not output.startswith(expected):
        raise Failure(f"{command[0]} printed {output!r}, expected {expected!r}")
