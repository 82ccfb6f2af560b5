"""How ./dev finds the reports of sanitizers, with a stand-in for a sanitized program."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = """path=${ASAN_OPTIONS#log_path=\\'}; echo "$REPORT" >"${path%%\\'*}.1" """


class Reports(unittest.TestCase):
    def after(self, report):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="with space"))
        script = 'source scripts/test.sh; with_sanitizer_reports sh -c "$0"'
        return subprocess.run(["bash", "-euo", "pipefail", "-c", script, PROGRAM], cwd=ROOT, capture_output=True, text=True,
                              env={**os.environ, "TMPDIR": folder, "REPORT": report}, check=False)

    def test_the_beginning_of_a_report_fails_a_command_that_succeeds(self):
        for report in ("==1==ERROR: AddressSanitizer: SEGV on unknown address", "WARNING: ThreadSanitizer: data race",
                       "a.cpp:1:2: runtime error: signed integer overflow", "SUMMARY: AddressSanitizer: 8 bytes leaked"):
            with self.subTest(report):
                done = self.after(report)
                self.assertEqual(done.returncode, 1)
                self.assertIn(report, done.stdout)

    def test_a_notice_does_not(self):
        self.assertEqual(self.after("==1==Running thread 2 was not suspended.").returncode, 0)


if __name__ == "__main__":
    unittest.main()
