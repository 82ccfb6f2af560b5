#!/usr/bin/env python3
"""synod beside other libraries and other compiler flags. Uses CXX and CXXFLAGS."""

import os
import platform
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

INCLUDE = Path(__file__).resolve().parents[3] / "include"
COMPILER = [*shlex.split(os.environ.get("CXX") or "c++"), *shlex.split(os.environ.get("CXXFLAGS", "")),
            "-std=c++20", f"-I{INCLUDE}", "-Wall", "-Wextra", "-Werror"]
OURS = '#include "synod/hash/detail/xxh3.hpp"\n'
MODES = ["", "#define XXH_STATIC_LINKING_ONLY\n", "#define XXH_INLINE_ALL\n",
         "#define XXH_STATIC_LINKING_ONLY\n#define XXH_IMPLEMENTATION\n#define XXH_NAMESPACE mine_\n"]


def compiled(source, *flags):
    return subprocess.check_output([*COMPILER, "-xc++", "-", "-xnone", *flags], input=source, text=True)


class Neighbors(unittest.TestCase):
    def setUp(self):
        self.work = self.enterContext(tempfile.TemporaryDirectory())

    def output_of(self, source, *flags):
        compiled(source, *flags, "-o", f"{self.work}/program")
        return subprocess.check_output([f"{self.work}/program"], text=True)

    def test_xxhash_in_every_mode_and_order(self):
        def macros(source):
            return sorted(re.findall(r"^#define (?:XXH|__cplusplus|NULL).*", compiled(source, "-E", "-dM"), re.MULTILINE))

        self.assertEqual(macros(OURS), macros("#include <cstddef>\n"))
        main = """int main() {
          char const text[2000] = "user:42";
          for (unsigned size : {7u, 2000u})
            if (XXH3_64bits_withSeed(text, size, 5) != synod::xxh3::hash({text, size}, 5)) return 1;
        }"""
        for mode in MODES:
            theirs = f"{mode}#include <xxhash.h>\n"
            for both in (theirs + OURS, OURS + theirs):
                with self.subTest(both):
                    self.assertEqual(macros(both), macros(theirs))
                    self.output_of(both + main, "-lxxhash")

    def test_macros_reach_no_header(self):
        """After the macros of windows.h, Qt and others, each public header gives the same code, and keeps them."""
        names = re.findall(r"#undef (\w+)", (INCLUDE / "synod/base/detail/suspend_macros.inc").read_text())
        self.assertLessEqual({"min", "max", "emit", "signals", "slots", "Bool", "Status"}, set(names))
        headers = sorted(set(re.findall(r"synod/[\w/]+\.hpp", (INCLUDE.parent / "docs/headers.md").read_text())))
        self.assertGreater(len(headers), 150)
        hostile = "".join(f"#define {name} expanded_{name}\n" for name in names)
        with tempfile.TemporaryDirectory() as empty:  # other libraries are left out, which makes it fast
            for name in {name for file in INCLUDE.rglob("*.*") for name in re.findall(r"#include <(.+?)>", file.read_text())}:
                Path(empty, name).parent.mkdir(parents=True, exist_ok=True)
                Path(empty, name).write_text(f"library {' '.join(names)}\n")
            Path(empty, "xxhash.h").write_text("#define XXH_VERSION_NUMBER 803\n")
            for header in headers:
                with self.subTest(header):
                    code = subprocess.run([*COMPILER, f"-I{empty}", "-w", "-E", "-P", "-xc++", "-"], capture_output=True, text=True,
                                          input=f'{hostile}#include "{header}"\n{" ".join(names)}\n', check=False).stdout
                    self.assertEqual(re.findall(r"expanded_(\w+)", code), names)

    def test_no_header_uses_a_macro_that_stays(self):
        macros = r"\b(near|far|small|hyper|interface|pascal|IN|OUT|OPTIONAL|ERROR|DELETE|forever|foreach|None|True|False|Success)\b"
        code = {file.name: re.sub(r'R"(\w*)\(.*?\)\1"|"(\\.|[^"\\\n])*"|//[^\n]*', "", file.read_text(), flags=re.DOTALL)
                for file in INCLUDE.rglob("*.[hi][pn][pc]")}
        self.assertEqual({name: found[0] for name, text in code.items() if (found := re.search(macros, text))}, {})

    def test_after_xlib_term_and_min_max(self):
        headers = ["ring/holder", "ring/typed_ring", "quorum", "raft", "balance", "resilience", "replica", "machine"]
        compiled("#include <string>\n#include <X11/Xlib.h>\n#include <term.h>\n"
                 "#define min(a, b) 1\n#define max(a, b) 2\n"
                 + "".join(f'#include "synod/{name}.hpp"\n' for name in headers)
                 + "Status f(Bool b) { return b + lines + columns + min(0, 0); }", "-fsyntax-only")

    def test_rings_pass_between_instruction_sets(self):
        flag = "-msse4.2" if platform.machine() == "x86_64" else "-mcpu=native"
        if "avx2" in Path("/proc/cpuinfo").read_text():
            flag = "-mavx2"
        head = '#include "synod/ring.hpp"\nsynod::result<synod::hash_ring> made();\n'
        compiled(head + 'synod::result<synod::hash_ring> made() { return synod::hash_ring::make({{"a"}, {"b", 2}, {"c"}}); }',
                 flag, "-c", "-o", f"{self.work}/other.o")
        self.output_of(head + 'int main() { return made().value().owner("user:42") != "a"; }', f"{self.work}/other.o")

    def test_fmt(self):
        said = self.output_of("""#include "synod/fmt.hpp"
            #include "synod/quorum.hpp"
            #include "synod/ring.hpp"
            int main() {
              auto const ring = synod::hash_ring::make({"{a}"}).value();
              fmt::print("{}|{}|{:>5}|{}|{}", ring, ring.replicas(1, 2), synod::verdict::won, ring.with("{a}"),
                         synod::hash_ring{ring}.owner(1));
            }""", "-lfmt")
        self.assertEqual(said, "1 node: {a} 100.00 %|{a} (1 too few)|  won|ring: duplicate node name: '{a}'|{a}")

    def test_fmt_leaves_foreign_types_alone(self):
        said = self.output_of("""#include "synod/fmt.hpp"
            #include "synod/quorum.hpp"
            namespace app {
            enum class level { high = 255 };
            inline int format_as(level one) { return static_cast<int>(one); }
            template <class Stream> Stream& operator<<(Stream& out, level) { return out << "high", out; }
            struct derived : synod::node_id {
              auto begin() const { return &value; }
              auto end() const { return &value + 1; }
            };
            template <class> struct wrapper : derived {};
            }
            int main() {
              fmt::print("{}|{}|{}|{}", app::level::high, app::derived{{7}}, app::wrapper<synod::node_id>{},
                         synod::node_id{7});
            }""", "-lfmt")
        self.assertEqual(said, "255|[7]|[0]|7")


unittest.main()
