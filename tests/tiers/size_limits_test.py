"""The limits on functions and classes, as clang-tidy measures them."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
import lint_sizes


def source(lines, members):
    """A template with two instantiations, which must not count again."""
    fields = "".join(f"  T field{number};\n" for number in range(members))
    body = "    ++field0;\n" * (lines - 1)
    return (f"template <class T>\nstruct wide {{\n{fields}  void run() {{\n{body}  }}\n}};\n"
            "template struct wide<int>;\ntemplate struct wide<long>;\n")


class SizeLimits(unittest.TestCase):
    def lint(self, text, exceptions=""):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        file = folder / "include/synod/wide.cpp"
        file.parent.mkdir(parents=True)
        file.write_text(text)
        (folder / ".clang-tidy").write_text("Checks: -*,modernize-use-nullptr\nWarningsAsErrors: '*'\n")
        (folder / "oversized.txt").write_text(exceptions)
        done = subprocess.run(["clang-tidy-22", "--quiet", *lint_sizes.OPTIONS, file, "--"], capture_output=True, text=True,
                              check=False)
        sizes, rest = lint_sizes.split(done.stdout)
        with mock.patch.object(lint_sizes, "EXCEPTIONS", folder / "oversized.txt"):
            return done.returncode, rest, lint_sizes.findings(sizes), lint_sizes.slack(sizes)

    def test_sizes_at_the_limits_pass(self):
        self.assertEqual(self.lint(source(60, 25)), (0, "", "", ""))

    def test_sizes_over_the_limits_are_reported_once(self):
        _, _, findings, _ = self.lint(source(61, 26))
        self.assertEqual([line.partition("error: ")[2] for line in findings.splitlines()],
                         ["'wide' has 26 members; the limit is 25", "'run' has 61 lines; the limit is 60"])

    def test_an_exception_may_shrink_but_not_grow(self):
        exceptions = "wide.cpp run 70 lines\nwide.cpp wide 30 members\n"
        self.assertEqual(self.lint(source(70, 30), exceptions), (0, "", "", ""))
        _, _, findings, slack = self.lint(source(71, 28), exceptions)
        self.assertRegex(findings, r"\A.*'run' has 71 lines; the limit is 70\n\Z")
        self.assertRegex(slack, r"\A.*'wide' .* lower it to 28 .*\n\Z")

    def test_other_findings_remain_errors(self):
        status, rest, _, _ = self.lint(source(61, 26) + "int* none = 0;\n")
        self.assertNotEqual(status, 0)
        self.assertIn("modernize-use-nullptr", rest)
        self.assertNotIn("data member", rest)


if __name__ == "__main__":
    if shutil.which("clang-tidy-22"):
        unittest.main()
    else:
        print("SKIPPED: the size limits need clang-tidy-22")
