#!/usr/bin/env python3
"""Every header compiles with nothing but what it includes itself.

Each header is a submodule of one Clang module, with local visibility: it is parsed once, and sees only what
it includes. (A unit for each header takes ten times as long.) The headers of a library in `as_one` cannot be
kept apart like that: who includes one of them sees all that synod uses.

    headers_alone.py [CLANG]        0: all compile, 1: not
"""

import collections
import pathlib
import re
import subprocess
import sys
import tempfile

include = pathlib.Path(__file__).resolve().parents[2] / "include"
compiler = [sys.argv[1] if len(sys.argv) > 1 else "clang++-19", "-std=c++20", "-xc++", f"-I{include}", "-fsyntax-only"]
warnings = "-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror".split()
as_one = ("boost/asio/", "boost/hana/", "boost/multiprecision/", "google/", "grpcpp/", "nlohmann/", "openssl/",
          "range/", "rocksdb/")


def others(ours):
    """The C++ headers of others that ours include, each list one submodule."""
    said = subprocess.run([*compiler, "-E", "-v", "/dev/null"], capture_output=True, text=True, check=True).stderr
    folders = [pathlib.Path(folder) for folder in re.findall(r"^ (/\S+)$", said, re.M)]
    names = {name for header in ours for name in re.findall(r"^#include <(.+?)>", header.read_text(), re.M)}
    standard = sorted(name for name in names if "." not in name)
    libraries = sorted(name for name in names if name.startswith(as_one))
    found = collections.defaultdict(list)
    # <openssl/bio.h> needs time_t, which is visible only if a header that includes <time.h> comes first.
    # Beast and Multiprecision share the declarations of ContainerHash.
    shared = ["boost/config.hpp", "boost/container_hash/hash_fwd.hpp", "openssl/crypto.h"]
    for name in dict.fromkeys([*standard, *shared, *libraries]):
        submodule = next(filter(name.startswith, as_one), name)
        found[submodule] += [folder / name for folder in folders if (folder / name).is_file()][:1]
    return found.values()


def compile_alone(ours):
    lines = ["module synod {"]
    for number, headers in enumerate([*others(ours), *([header] for header in ours)]):
        lines += [f"module m{number} {{", *(f'header "{header}"' for header in headers), "export * }"]
    options = ["-fmodules-local-submodule-visibility", "-xc++-module-map", "-emit-module", "-o", "/dev/null"]
    with tempfile.NamedTemporaryFile("w", suffix=".modulemap") as module_map:
        print(*lines, "}", sep="\n", file=module_map, flush=True)
        command = [*compiler, "-w", "-fmodules", "-fno-implicit-module-maps",
                   "-fmodule-name=synod", *(f"-Xclang={option}" for option in options), module_map.name]
        return subprocess.run(command, check=False).returncode == 0


def compile_without_warnings(ours):
    """As an ordinary unit: within the module, the headers of others would be warned of too."""
    unit = "".join(f'#include "{header}"\n' for header in ours)
    return subprocess.run([*compiler, *warnings, "-"], input=unit, text=True, check=False).returncode == 0


def main():
    ours = sorted(include.rglob("*.hpp"))
    if not compile_alone(ours) or not compile_without_warnings(ours):
        return 1
    print(f"{len(ours)} headers compile alone")
    return 0


sys.exit(main())
