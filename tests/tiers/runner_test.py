"""The runners of .ci, on a repository whose ./dev is a script of the test."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]


def is_running(pid):
    try:
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


class Runner(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.folder / ".ci")
        (self.folder / ".gitignore").write_text("build\n")
        (self.folder / "build").mkdir()
        (self.folder / "dev").write_text('#!/bin/sh\necho "$*" >>build/calls\n. build/behavior\n')
        (self.folder / "dev").chmod(0o755)
        self.dev_does("true")
        self.git("init")
        self.commit()

    def git(self, *words):
        settings = ["-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgSign=false"]
        return subprocess.check_output(["git", *settings, *words], cwd=self.folder, text=True, stderr=subprocess.STDOUT)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "change")
        return self.git("rev-parse", "HEAD").strip()

    def dev_does(self, script):
        (self.folder / "build/behavior").write_text(script)

    def calls(self):
        return (self.folder / "build/calls").read_text().splitlines()

    def tier(self, status, name, *legs):
        done = subprocess.run(["bash", f".ci/{name}", *legs], cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def start_waiting(self, *legs):
        """Returns the runner, and the process of each leg once all have begun."""
        (pids := self.folder / "build/pids").write_text("")
        self.dev_does("echo $$ >>build/pids; exec sleep 300")
        runner = self.enterContext(subprocess.Popen(["bash", ".ci/run", *legs], cwd=self.folder, stdout=subprocess.DEVNULL))
        self.addCleanup(runner.terminate)
        while len(pids.read_text().split()) < len(legs):
            self.assertIsNone(runner.poll())
            time.sleep(0.05)
        time.sleep(0.2)
        return runner, pids.read_text().split()

    def test_a_signal_ends_every_leg(self):
        for each in (signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(each) == signal.SIG_IGN:
                self.addCleanup(signal.signal, each, signal.signal(each, signal.SIG_DFL))
            runner, pids = self.start_waiting("all-tests", "lint", "docs")
            runner.send_signal(each)
            self.assertEqual(runner.wait(60), 130)
            self.assertEqual(list(filter(is_running, pids)), [])

    def test_a_leg_leaves_no_process_behind(self):
        self.dev_does("trap '' TERM; sleep 300 & echo $! >build/pid")
        self.tier(0, "run", "test")
        time.sleep(0.2)
        self.assertFalse(is_running((self.folder / "build/pid").read_text().strip()))

    def test_two_runs_do_not_share_a_checkout(self):
        self.start_waiting("test")
        self.assertIn("another run", self.tier(2, "run", "test"))
        self.assertIn("another run", self.tier(2, "release-check", "demo"))

    def test_a_result_that_cannot_be_removed_does_not_count(self):
        (self.folder / "build/ci/test.result").mkdir(parents=True)
        self.assertNotIn("passed", self.tier(2, "run", "test"))

    def test_the_environment_does_not_select_the_build(self):
        self.enterContext(mock.patch.dict(os.environ, SYNOD_PRESET="asan", SYNOD_ETCD="other", CXX="other"))
        self.dev_does('[ -z "$SYNOD_PRESET" ]')
        self.tier(0, "run", "test")
        self.dev_does('[ -z "$SYNOD_PRESET$SYNOD_ETCD$CXX" ]')
        self.tier(0, "release-check", "demo")

    def test_a_skip_can_be_allowed_for_some_legs(self):
        self.dev_does("echo 'SKIPPED: no disk here'")
        (self.folder / ".ci/allowed-skips").write_text("no disk | It has none. | d*\n")
        self.tier(0, "run", "docs")
        self.tier(1, "run", "test")

    def test_the_last_line_counts_legs(self):
        others = len(self.tier(0, "run", "--list").split()) - 2
        self.dev_does('[ "$1" = docs ]')
        self.assertEqual(self.tier(1, "run", "lint", "docs").splitlines()[-1], f"1 passed, 1 failed, {others} skipped")

    def test_an_unknown_leg_is_rejected(self):
        self.assertIn("unknown leg 'tset'", self.tier(2, "run", "tset"))

    def test_every_kind_of_skip_fails(self):
        for line in ("SKIPPED: no disk", "  SKIPPED: no disk", "OK (skipped=2)", "-- synod: leaving out the tools",
                     "3/9 Test  #3: format ......***Skipped   0.1 sec"):
            with self.subTest(line):
                self.dev_does(f"echo '{line}'")
                self.assertIn("not in .ci/allowed-skips", self.tier(1, "run", "test"))

    def test_an_allowed_skip_is_shown_and_needs_a_reason(self):
        self.dev_does("echo 'SKIPPED: no disk here'")
        (self.folder / ".ci/allowed-skips").write_text("no disk | Some hosts have none.\n")
        self.assertIn("SKIPPED: no disk here", self.tier(0, "run", "test"))
        (self.folder / ".ci/allowed-skips").write_text("\nno disk\nno disk |\n")
        self.tier(1, "run", "test")

    def test_a_release_check_resumes_on_the_same_commit_only(self):
        self.dev_does('[ "$1" = demo ]')
        self.tier(1, "release-check", "demo", "fuzz")
        self.dev_does("true")
        self.assertIn("2 passed, 0 failed", self.tier(0, "release-check", "demo", "fuzz"))
        self.assertEqual(self.calls(), ["demo", "fuzz 600", "fuzz 600"])
        commit = self.commit()
        self.assertIn("1 passed, 0 failed", self.tier(0, "release-check", "demo"))
        self.assertEqual(self.calls()[3:], ["demo"])
        self.assertIn(commit, (self.folder / "build/release-check" / commit / "summary.txt").read_text())

    def test_a_release_check_counts_only_committed_code(self):
        self.dev_does("touch edited")
        self.assertIn("0 passed, 1 failed", self.tier(1, "release-check", "demo"))
        self.assertIn("commit or stash", self.tier(2, "release-check", "demo"))


if __name__ == "__main__":
    unittest.main()
