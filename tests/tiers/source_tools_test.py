"""tests/mutants/apply.py and scripts/lint_headers.py, on small trees."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/mutants"), str(ROOT / "scripts")]
import apply  # noqa: E402
import lint_headers  # noqa: E402

SOURCE = """inline int rule(int a, int b) {
  int sum = a +  // a comment
            b;
  sum *= 2;
  return sum;
}
"""
MAIN = """#include "rule.hpp"
int main(int, char** names) {
  synod::mutant::chosen = synod::mutant::id(names[1]);
  return rule(1, 2);
}
"""


class Tree(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text, encoding="utf-8")


class Mutants(Tree):
    def mutate(self, *entries):
        self.write("include/rule.hpp", SOURCE)
        self.write("tests/mutants/rule.toml", "".join(f'[["include/rule.hpp"]]\n{entry}\n' for entry in entries))
        return apply.mutated_sources(self.root)

    def test_one_build_switches_among_all_kinds(self):
        mutated = self.mutate("name = 'outer'\ncode = '= «a + b»;'\nexpression = '10'",
                              "name = 'inner'\ncode = 'a + «b»;'\nexpression = 'hidden'",
                              "name = 'deleted'\ncode = '«sum *= 2;»'\nstatement = ''",
                              "name = 'inserted'\ncode = '«» return'\nstatement = 'return 9;'",
                              "code = '{ «» int sum'\nalways = 'int const hidden = 7;'")
        self.assertEqual(mutated["include/rule.hpp"].count("\n"), SOURCE.count("\n"))
        apply.write_copy(self.root / "build/mutated", mutated, self.root)
        program = self.root / "program"
        subprocess.run(["c++", "-std=c++20", f"-I{self.root}/build/mutated/include", f"-I{ROOT}", "-xc++", "-", "-o", program],
                       input=MAIN, text=True, check=True)
        results = {name: subprocess.call([program, name]) for name in ("none", "outer", "inner", "deleted", "inserted")}
        self.assertEqual(results, {"none": 6, "outer": 20, "inner": 16, "deleted": 3, "inserted": 9})

    def test_a_mutant_must_match_exactly_once(self):
        for code, complaint in (("«a - b»", "does not match"), ("«sum»", "more than once"), ("«a comment»", "does not match")):
            with self.subTest(code), self.assertRaisesRegex(apply.MutantError, f"rule.toml: wrong in include/rule.hpp .*{complaint}"):
                self.mutate(f"name = 'wrong'\ncode = '{code}'\nexpression = '0'")

    def test_malformed_entries_are_rejected(self):
        for entry in ("code = '«b»;'\nexpression = '0'", "name = 'a'\ncode = 'b;'\nexpression = '0'", "name = 'a'\ncode = '«b»;'",
                      "name = 'a'\ncode = '«b»;'\nexpression = 0", "name = "):
            with self.subTest(entry), self.assertRaisesRegex(apply.MutantError, "rule.toml"):
                self.mutate(entry)

    def test_the_copy_follows_the_sources(self):
        folder = self.root / "build/mutated"
        self.write("include/gone.hpp", "")
        apply.write_copy(folder, self.mutate(), self.root)
        written = (folder / "include/rule.hpp").stat().st_mtime_ns
        (self.root / "include/gone.hpp").unlink()
        apply.write_copy(folder, self.mutate(), self.root)
        self.assertEqual([(file.name, file.stat().st_mtime_ns) for file in folder.rglob("*.hpp")], [("rule.hpp", written)])

    def test_a_folder_of_other_files_is_left_alone(self):
        self.write("mine/include/mine.hpp", "")
        with self.assertRaisesRegex(apply.MutantError, "did not write"):
            apply.write_copy(self.root / "mine", self.mutate(), self.root)
        self.assertTrue((self.root / "mine/include/mine.hpp").exists())

    def test_no_shipped_source_mentions_one(self):
        found = subprocess.run(["grep", "-rlE", "SYNOD_MUTANT|mutant::", "include", "apps"], cwd=ROOT, capture_output=True, check=False)
        self.assertEqual((found.returncode, found.stdout), (1, b""))


class PublicHeaders(Tree):
    def setUp(self):
        super().setUp()
        self.write("docs/headers.md", "`synod/ring.hpp`")
        self.write("include/synod/ring.hpp", '\n#include "synod/ring/node.hpp"\n'.join(lint_headers.GUARDS))
        self.write("include/synod/ring/node.hpp", "")
        self.assertEqual(list(lint_headers.problems(self.root)), [])

    def assert_problem(self, name, text, complaint):
        self.write(name, text)
        self.assertIn(complaint, "\n".join(lint_headers.problems(self.root)))

    def test_an_example_includes_only_public_headers(self):
        self.assert_problem("examples/a.cpp", "#include <synod/ring/node.hpp>", "examples/a.cpp names synod/ring/node.hpp")

    def test_an_unlisted_header_is_a_part_or_private(self):
        self.assert_problem("include/synod/ring/stray.hpp", "", "stray.hpp is no part")

    def test_a_public_header_has_guards_around_everything(self):
        self.assert_problem("include/synod/ring.hpp", "\n".join(["#include <vector>", *lint_headers.GUARDS]), "ring.hpp is public")

    def test_other_headers_have_none(self):
        self.assert_problem("include/synod/ring/node.hpp", lint_headers.GUARDS[0], "needs no macro guards")

    def test_a_listed_header_exists(self):
        self.assert_problem("docs/headers.md", "`synod/ring.hpp`, `synod/gone.hpp`", "synod/gone.hpp, which is missing")


unittest.main()
