# SPDX-License-Identifier: BSL-1.0
"""`synodctl lock` against synod-coordinator."""

import os
import pty
import re
import select
import signal
import socket
import subprocess

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, eventually


def process_state(pid):
    return subprocess.run(["ps", "-o", "stat=", "-p", pid], capture_output=True, text=True, check=False).stdout.strip()[:1]


class Locks(CoordinatorTest):
    # Its output ends only when the shell and its child have both exited.
    STUBBORN = ("sh", "-c", "trap '' TERM; echo started; sleep 600 & wait")

    def setUp(self):
        super().setUp()
        self.node = self.start()

    def test_exit_codes(self):
        self.assertRegex(self.ctl("lock", "m", "--", "sh", "-c", "echo $SYNOD_LOCK_TOKEN; exit 7", code=7).stdout, r"^\d+\n$")
        self.ctl("lock", "m", "--", "./missing", code=127)
        self.ctl("lock", "", "--", "true", code=2)
        self.ctl("lock", "m", "--ttl", "0", "--", "true", code=2)
        self.assertEqual(self.ctl("lock", "m", "--", "echo", "--json", "", "a,b", "[c]", "status").stdout, "--json  a,b [c] status\n")
        holder = self.hold("m")
        for wait in ("0", "200ms"):
            self.ctl("lock", "m", "--wait", wait, "--", "true", code=75)
        holder.terminate()
        self.assertEqual(holder.wait(PATIENCE), 128 + signal.SIGTERM)
        self.assertEqual(self.json("locks"), [])
        self.assertIn("\nsynod_leases 0\n", self.get("/metrics"))

    def test_a_forced_release_stops_the_command_before_the_next_starts(self):
        holder = self.hold("m", *self.STUBBORN, ttl="3s")
        waiter = self.hold("m", "echo", "next")
        first, second = self.json("locks")
        self.assertEqual((first["state"], first["host"], first["process"]), ("holding", socket.gethostname(), f"synodctl[{holder.pid}]"))
        self.assertEqual(second["state"], "waiting")
        self.ctl("locks", "release", "m", "--token", second["token"], code=1)
        self.assertEqual(self.json("locks", "release", "m"), {"released": 1})
        self.assertEqual(holder.poll(), 76)
        self.assertEqual(holder.communicate(timeout=PATIENCE)[0], "started\n")
        self.assertEqual(waiter.communicate(timeout=PATIENCE)[0], "next\n")

    def test_job_control_on_a_terminal(self):
        shell, keyboard = pty.fork()
        if shell == 0:
            os.execvpe("bash", ["bash", "--norc", "-i"], {**self.environment, "PATH": f"{BIN}:{os.environ['PATH']}"})
        self.addCleanup(os.waitpid, shell, 0)
        self.addCleanup(os.close, keyboard)

        def enter(keys, expected):
            os.write(keyboard, keys)
            seen = b""
            while expected not in seen:
                self.assertTrue(select.select([keyboard], [], [], PATIENCE)[0], seen)
                seen += os.read(keyboard, 4096)
            return seen

        started = enter(b"synodctl lock m --ttl 1m -- sh -c 'echo $$ run$((1+1)); read x; echo got $x'\n", b"run2")
        command = re.search(rb"(\d+) run2", started)[1].decode()
        enter(b"\x1a", b"Stopped")
        # The shell reports only on synodctl. Until the command has stopped too, its read can take the next key.
        eventually(lambda: process_state(command) == "T")
        enter(b"fg\n", b"read x")
        enter(b"text\n", b"got text")
        enter(b"for i in 1 2; do synodctl lock m -- sh -c 'echo run$((1+2)); exec sleep 600'; done\n", b"run3")
        enter(b"\x03", b"^C")
        self.assertNotIn(b"run3", enter(b"echo end$((1+3))\n", b"end4"))
        self.assertEqual(self.json("locks"), [])

    def test_the_command_does_not_outlive_its_supervision(self):
        for name, disturb in (("killed", lambda holder: holder.kill()),
                              ("suspended", lambda holder: holder.send_signal(signal.SIGSTOP)),
                              ("cut off", lambda _: self.node.kill())):
            with self.subTest(name):
                holder = self.hold(name, "sh", "-c", "trap '' TERM; setsid sleep 600 & echo $!; wait", ttl="2s")
                child = holder.stdout.readline().strip()
                disturb(holder)
                eventually(lambda pid=child: process_state(pid) in ("", "Z"))
                holder.kill()
                if name != "cut off":
                    eventually(lambda: self.json("locks") == [])
