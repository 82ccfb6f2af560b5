# SPDX-License-Identifier: BSL-1.0
"""`synodctl lock` against synod-coordinator."""

import contextlib
import itertools
import os
import pathlib
import pty
import re
import select
import signal
import socket
import subprocess
import sys
import time

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, eventually


def process_state(pid):
    return subprocess.run(["ps", "-o", "stat=", "-p", pid], capture_output=True, text=True, check=False).stdout.strip()[:1]


def has_ended(pid):
    return process_state(str(pid)) in ("", "Z")


def parent_of(pid):
    return int(pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[1])


def kill_group(leader):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)


class LockTest(CoordinatorTest):
    def setUp(self):
        super().setUp()
        self.node = self.start()

    def lock(self, *words, before=(), name="m"):
        """Starts `synodctl lock` as the leader of a process group."""
        process = self.spawn(*before, BIN / "synodctl", "lock", name, *words, start_new_session=True,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(kill_group, process.pid)
        return process

    def line(self, stream):
        """Unbuffered, so that it can time out."""
        text = b""
        while not text.endswith(b"\n"):
            self.assertTrue(select.select([stream], [], [], PATIENCE)[0], text)
            text += (byte := os.read(stream.fileno(), 1))
            self.assertTrue(byte, text)
        return text.decode().strip()

    def pids(self, holder):
        return list(map(int, self.line(holder.stdout).split()))

    def finish(self, holder, code):
        """Returns the rest of its output and errors."""
        self.assertEqual(holder.wait(PATIENCE), code)
        return holder.stdout.read(), holder.stderr.read()

    def assert_held(self):
        self.ctl("lock", "m", "--wait", 0, "--", "true", code=75)


class Locks(LockTest):
    # Its output ends only when the shell and its child have both exited.
    STUBBORN = ("sh", "-c", "trap '' TERM; echo started; sleep 600 & wait")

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


class Options(LockTest):
    def test_the_conflict_exit_code_is_only_for_a_lock_that_is_held_elsewhere(self):
        self.ctl("lock", "m", "--conflict-exit-code", 9, "--", "false", code=1)
        for wrong in ("256", "-1", "0x9", ""):
            self.ctl("lock", "m", "--conflict-exit-code", wrong, "--", "true", code=2)
        self.hold("m", ttl="1m")
        for wait in ("0", "200ms"):
            self.ctl("lock", "m", "--wait", wait, "--conflict-exit-code", 9, "--", "true", code=9)
        quiet = self.ctl("lock", "m", "--wait", 0, "--conflict-exit-code", 0, "--", "echo", "ran")
        self.assertEqual(quiet.stdout + quiet.stderr, "")
        for unreachable in (("--cluster", "other"), ("--servers", self.clients[2])):
            for wait in ("0", "100ms"):
                self.ctl(*unreachable, "--timeout", "100ms", "lock", "m", "--wait", wait, "--conflict-exit-code", 0, "--", "true", code=75)

    def test_the_minimum_hold_keeps_the_exit_code(self):
        began = time.monotonic()
        self.ctl("lock", "m", "--min-hold", "500ms", "--", "false", code=1)
        self.assertGreaterEqual(time.monotonic() - began, 0.5)
        for name, ttl, end, errors in (("m", "1m", lambda holder: holder.terminate(), "^$"),
                                       ("n", "3s", lambda _: self.ctl("locks", "release", "n", "--now"), "lost after the command")):
            holder = self.lock("--ttl", ttl, "--min-hold", "1h", "--", "sh", "-c", "echo $PPID; exit 3", name=name)
            supervisor, = self.pids(holder)
            eventually(lambda pid=supervisor: has_ended(pid))
            self.ctl("lock", name, "--wait", 0, "--", "true", code=75)
            end(holder)
            self.assertRegex(self.finish(holder, 3)[1], errors)
        self.assertEqual(self.json("locks"), [])

    def test_the_grace_period_ends_before_the_lock(self):
        self.assertIn("half of --ttl", self.ctl("lock", "m", "--grace", "6s", "--", "true", code=2).stderr)
        script = "trap 'sleep 0.3; echo tidy' TERM; echo $$; while :; do sleep 600 & wait; done"
        holders = [self.lock("--ttl", "4s", "--grace", "1500ms", "--", "sh", "-c", script, name=name) for name in ("killed", "cut off")]
        commands = [self.pids(each)[0] for each in holders]
        holders[0].kill()
        self.node.kill()
        for holder, command in zip(holders, commands, strict=True):
            self.assertEqual(self.line(holder.stdout), "tidy")
            eventually(lambda pid=command: has_ended(pid))
        self.finish(holders[1], 76)


class Remainder(LockTest):
    def test_the_lock_is_held_until_the_output_is_complete(self):
        for launcher in ("", "setsid"):
            holder = self.lock("--", "sh", "-c", f"exec 3<&0; {launcher} head -n 1 <&3 & echo $$; exit 4")
            command, = self.pids(holder)
            eventually(lambda pid=command: has_ended(pid))
            if launcher:  # by now it would have been stopped if it counted as a daemon
                self.assertIn("keeping the lock for process", self.line(holder.stderr))
            self.assert_held()
            print("last words", file=holder.stdin, flush=True)
            self.assertEqual(self.finish(holder, 4)[0], "last words\n")

    def test_a_daemon_is_stopped(self):
        done = self.ctl("lock", "m", "--", "sh", "-c", "setsid sleep 600 </dev/null >/dev/null 2>&1 & echo $!")
        self.assertIn(f"stopping process {done.stdout.strip()} (sleep)", done.stderr)
        self.assertTrue(has_ended(done.stdout.strip()))

    def test_a_signal_or_a_loss_ends_the_wait(self):
        cases = (("exit", lambda holder: holder.terminate(), 143), ("wait", lambda holder: holder.terminate(), 143),
                 ("exit", lambda _: self.ctl("locks", "release", "2", "--now"), 76))
        holders = [self.lock("--ttl", "3s", "--min-hold", "1h", "--", "sh", "-c", f"sleep 600 & echo $$ $!; {last}", name=name)
                   for name, (last, _, _) in enumerate(cases)]
        children = []
        for holder, (last, disturb, _) in zip(holders, cases, strict=True):
            command, child = self.pids(holder)
            children.append(child)
            if last == "exit":
                eventually(lambda pid=command: process_state(str(pid)) == "")
            disturb(holder)
        for holder, child, (_, _, code) in zip(holders, children, cases, strict=True):
            self.finish(holder, code)
            self.assertTrue(has_ended(child))


class Signals(LockTest):
    # Prints each signal that it gets. Its child dies of any.
    PRINTER = """if True:
        import os, signal, subprocess, sys
        child = subprocess.Popen(["cat"], start_new_session=True)
        if sys.argv[1:]:
            os.setpgid(0, 0)
        wanted = signal.valid_signals() - {signal.SIGCONT}
        signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
        print(os.getpid(), flush=True)
        while True:
            print(int(signal.sigwait(wanted)), flush=True)
    """
    HARMLESS = ("KILL", "STOP", "CHLD", "CONT", "TSTP", "TTIN", "TTOU", "URG", "WINCH")
    ALL = sorted(signal.valid_signals() - {getattr(signal, f"SIG{name}") for name in HARMLESS})

    def printer(self, *words):
        holder = self.lock("--", sys.executable, "-c", self.PRINTER, *words, before=("env", "--default-signal"))
        return holder, *self.pids(holder)

    def expect(self, holder, numbers):
        self.assertEqual(sorted(int(self.line(holder.stdout)) for _ in numbers), numbers)
        holder.send_signal(signal.SIGRTMAX)  # it is passed on after any duplicate
        self.assertEqual(int(self.line(holder.stdout)), signal.SIGRTMAX)

    def test_each_reaches_only_the_command_and_once(self):
        # The thread sanitizer's own thread cannot handle SIGSYS, and gets it if the main thread is in a handler.
        batches = ([each for each in self.ALL[:-1] if each != signal.SIGSYS], [signal.SIGSYS])
        for words in ((), ("in a group of its own",)):
            holder, command = self.printer(*words)
            for send, numbers in itertools.product((os.kill, os.killpg), batches):
                with self.subTest(words=words, send=send, numbers=numbers):
                    for each in numbers:
                        send(holder.pid, each)
                    self.expect(holder, numbers)
            os.kill(command, signal.SIGKILL)
            holder.stdin.close()
            holder.stdin = None
            self.finish(holder, 137)

    def test_one_that_is_sent_to_several_processes_arrives_once(self):
        holder, command = self.printer()
        supervisor = parent_of(command)
        number = signal.SIGRTMIN  # duplicates of it are queued
        for name, targets in (("timeout", (holder.pid, -holder.pid)), ("by name", (supervisor, holder.pid)),
                              ("service manager", (holder.pid, parent_of(supervisor), supervisor, command))):
            with self.subTest(name):
                holder.send_signal(signal.SIGSTOP)  # so that it does not matter how long the loop takes
                for each in targets:
                    os.kill(each, number)
                holder.send_signal(signal.SIGCONT)
                self.expect(holder, [number])

    def test_a_burst_does_not_make_a_later_one_arrive_twice(self):
        holder, command = self.printer()
        sentinel = parent_of(parent_of(command))
        for _ in range(25):  # a shell nests the traps of a burst, so a much longer one could overflow its stack
            for each in (signal.SIGUSR1, signal.SIGUSR2) * 2000:
                os.kill(sentinel, each)
            eventually(lambda: process_state(str(sentinel)) == "S")
        os.killpg(holder.pid, signal.SIGPIPE)
        self.assertEqual(int(self.line(holder.stdout)), signal.SIGPIPE)
        self.expect(holder, [])

    def test_one_that_the_sentinel_cannot_report_does_not_spare_the_job(self):
        holder = self.lock("--", "sh", "-c", "sleep 600 & echo $PPID $!; wait")
        supervisor, child = self.pids(holder)
        sentinel = parent_of(supervisor)
        for each in (holder.pid, sentinel):  # the sentinel continues when synodctl has ended
            os.kill(each, signal.SIGSTOP)
            eventually(lambda pid=each: process_state(str(pid)) == "T")
        os.kill(sentinel, signal.SIGUSR1)
        os.kill(supervisor, signal.SIGKILL)
        holder.kill()
        eventually(lambda: has_ended(sentinel) and has_ended(child))

    def test_one_ends_the_wait_for_the_lock(self):
        self.hold("m")
        waiter = self.hold("m", "echo", "ran")
        waiter.send_signal(signal.SIGUSR1)
        self.assertEqual((waiter.wait(PATIENCE), waiter.stdout.read()), (128 + signal.SIGUSR1, ""))
        self.assertEqual(len(self.json("locks")), 1)


class Failures(LockTest):
    TREE = "trap '' TERM; sh -c 'setsid sleep 600 & echo $PPID $$ $!; wait' & wait"

    def test_the_job_ends_before_the_next_holder_starts(self):
        # W: synodctl, N: the sentinel, S: the supervisor, G: the process group
        cases = (("", "W"), ("", "S"), ("", "G"), ("", "WS"), ("", "WN"), ("", "NS"),  # (stopped, killed)
                 ("S", "W"), ("N", "WS"), ("W", ""), ("WNS", ""), ("G", ""))
        holders = [self.lock("--ttl", "4s", "--", "sh", "-c", self.TREE, name=name) for name in range(len(cases))]
        successors = []
        for name, (holder, (stopped, killed)) in enumerate(zip(holders, cases, strict=True)):
            job = self.pids(holder)
            supervisor = parent_of(job[0])
            ids = {"W": holder.pid, "G": -holder.pid, "S": supervisor, "N": parent_of(supervisor)}
            self.assertNotIn("synodctl", pathlib.Path(f"/proc/{ids['N']}/cmdline").read_text())
            for each in stopped + killed:  # so that none reacts to the death of another
                os.kill(ids[each], signal.SIGSTOP)
            for each in killed:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(ids[each], signal.SIGKILL)
            successors.append(self.lock("--", "ps", "-o", "stat=", "-p", ",".join(map(str, job)), name=name))
        for case, successor in zip(cases, successors, strict=True):
            with self.subTest(case):
                self.assertIn(successor.wait(PATIENCE), (0, 1))
                self.assertRegex(successor.stdout.read(), r"^(Z.*\n)*$")

    def test_a_command_that_cannot_be_killed_is_reported(self):
        if os.geteuid() != 0:
            self.skipTest("needs root, to run the command as another user")
        powerless = ("setpriv", "--bounding-set", "-kill", "--inh-caps", "-kill")
        command = ("setpriv", "--reuid", 65534, "sh", "-c", "echo $$ $PPID; read line")
        for name in ("lost", "killed", "both killed"):
            with self.subTest(name):
                holder = self.lock("--ttl", "3s", "--", *command, before=powerless, name=name)
                pid, supervisor = self.pids(holder)
                if name == "lost":
                    holder.terminate()
                    self.assertIn("cannot pass signal 15", self.line(holder.stderr))
                    self.ctl("locks", "release", name, "--now")
                    self.assertEqual(holder.wait(PATIENCE), 76)
                else:
                    holder.send_signal(signal.SIGSTOP)
                    if name == "both killed":
                        os.kill(supervisor, signal.SIGKILL)
                    holder.kill()
                self.assertRegex(self.line(holder.stderr), f"cannot stop process {pid}.*beside the next holder")
                os.kill(pid, signal.SIGKILL)

    def test_the_children_of_the_calling_shell_are_left_alone(self):
        holder = self.lock("--", "sh", "-c", "echo $PPID; exec sleep 600", before=("sh", "-c", 'sleep 600 & echo $!; exec "$@"', "sh"))
        (bystander,), (supervisor,) = self.pids(holder), self.pids(holder)
        os.kill(supervisor, signal.SIGKILL)
        self.assertEqual(holder.wait(PATIENCE), 137)
        self.assertFalse(has_ended(bystander))
