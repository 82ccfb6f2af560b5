# SPDX-License-Identifier: BSL-1.0
"""synod-proxy as a daemon: signals, sockets, descriptor limits and options."""

import contextlib
import os
import resource
import shlex
import signal
import socket
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from proxy_support import KEEP_ALIVE_GET, OK, PATIENCE, PROXY, ProxyTest, read_header, read_message, request


def ulimit(arguments: str) -> list[str]:
    return ["sh", "-c", f'ulimit {arguments} && exec "$@"', "sh"]


class Signals(ProxyTest):
    def test_only_stop_signals_end_the_process(self) -> None:
        self.start()
        for number in (signal.SIGHUP, signal.SIGPIPE, signal.SIGUSR1, signal.SIGUSR2, signal.SIGHUP):
            self.process.send_signal(number)
            self.assertEqual(self.status(), 200)
        self.eventually(lambda: self.log().count("SIGHUP") == 2)
        self.process.terminate()
        while self.process.poll() is None:
            self.process.send_signal(signal.SIGHUP)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(0.001)
        self.assertEqual(self.process.returncode, 0)

    def test_log_reader_has_gone(self) -> None:
        self.start("--eject-after", "1", stderr=subprocess.PIPE)
        assert self.process.stderr
        self.process.stderr.close()
        self.backend.response = OK.replace(b"200", b"500")
        self.assertEqual([self.status(), self.status()], [500, 500])


@unittest.skipUnless(sys.platform == "linux", "needs /proc and prlimit")
class Descriptors(ProxyTest):
    def descriptors(self) -> dict[int, str]:
        return {int(path.name): str(path.readlink()) for path in Path(f"/proc/{self.process.pid}/fd").iterdir()}

    def served_client(self) -> socket.socket:
        link = self.connect()
        link.sendall(KEEP_ALIVE_GET)
        self.assertIn(b" 200 ", read_message(link))
        return link

    def keep_alive_timers(self) -> int:
        own = self.descriptors().values()
        rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
        return sum(f"socket:[{row[9]}]" in own and row[5].startswith("02:") for row in rows)

    def test_close_on_exec_and_keep_alive(self) -> None:
        for mode in ([], ["--tcp"]):
            self.start(*mode)
            self.served_client()
            for number, target in self.descriptors().items():
                if number > 2 and target.startswith("socket:"):
                    flags = Path(f"/proc/{self.process.pid}/fdinfo/{number}").read_text().split()[3]
                    self.assertTrue(int(flags, 8) & os.O_CLOEXEC)
            self.eventually(lambda: self.keep_alive_timers() == 2)

    def test_closed_stderr_is_not_reused(self) -> None:
        self.start(wrapper=["sh", "-c", 'exec "$@" 2>&-', "sh"])
        self.assertEqual(self.descriptors()[2], "/dev/null")

    def test_soft_limit_is_raised(self) -> None:
        self.start(wrapper=ulimit("-Sn 64"))
        self.assertGreater(resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE)[0], 64)

    def test_clients_beyond_the_hard_limit_wait_their_turn(self) -> None:
        for mode in ([], ["--tcp"]):
            self.start(*mode, wrapper=ulimit("-n 64"))
            self.assertIn("descriptor limit", self.log())
            links = [self.connect() for _ in range(80)]
            self.assertEqual(self.metric("backend_failures"), [0])
            for link in links:
                link.sendall(request())
                self.assertIn(b" 200 ", read_message(link))
                link.close()

    def test_requests_beyond_the_hard_limit_get_503(self) -> None:
        release = threading.Event()

        def hold(link: socket.socket) -> None:
            release.wait()
            self.backend.respond(link)

        self.backend.script = hold
        self.start(wrapper=ulimit("-n 64"))
        links = [self.connect() for _ in range(36)]
        self.eventually(lambda: self.metric("clients") == [36])
        for link in links:
            link.sendall(KEEP_ALIVE_GET)
        self.eventually(lambda: self.metric("refused") != [0])
        release.set()
        self.assertEqual({read_message(link)[9:12] for link in links}, {b"200", b"503"})
        self.assertEqual(self.metric("backend_failures"), [0])
        self.served_client()  # takes the descriptor of a pooled connection

    def test_unexpected_shortage_is_not_blamed_on_the_backend(self) -> None:
        for mode, status in (([], b"503"), (["--tcp"], b"")):
            self.start(*mode)
            limits = resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE)
            resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, (len(self.descriptors()) + 1, limits[1]))
            with self.connect() as link:
                link.sendall(b"" if mode else request())
                self.assertEqual(read_header(link)[9:12], status)
            resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, limits)
            self.assertEqual(self.metric("backend_failures") + self.metric("refused"), [0, 1])
            self.assertEqual(self.status(), 200)


class Options(ProxyTest):
    def test_leading_zeros_are_decimal(self) -> None:
        self.start("--max-body-kib", "010", "--attempts", "09", "--backend", f"127.0.0.1:0{self.backend.port}")
        self.assertEqual(self.status(request("PUT /", "Content-Length: 10240", body=b"x" * 10240)), 200)

    def test_invalid_values_are_reported_as_text(self) -> None:
        for option, value in (("--attempts", "0x2"), ("--max-body-kib", ""), ("--demo-seconds", "0x2"),
                              ("--policy", "\x1b[2J"), ("--listen", "a\x1b:1"), ("--status", "")):
            with self.subTest(option=option):
                done = subprocess.run([PROXY, option, value], capture_output=True, text=True, timeout=PATIENCE,
                                      check=False)
                self.assertEqual(done.returncode, 2)
                self.assertIn(option, done.stderr)
                self.assertNotIn("\x1b", done.stderr)

    def test_repeated_backend_has_one_series_and_a_double_share(self) -> None:
        self.start("--policy", "round-robin", "--backend", self.backend.address, "--backend", self.backend.address,
                   "--backend", self.start_backend().address)
        for _ in range(6):
            self.send()
        self.assertEqual(sorted(self.metric("backend_attempts")), [2, 4])

    def test_documented_command(self) -> None:
        manual = (Path(__file__).parents[3] / "docs/proxy.md").read_text()
        command = manual.split("```sh\n")[1].split("```")[0].replace("\\\n", "")
        words = shlex.split(command)[1:]
        for at in range(0, len(words), 2):
            words[at + 1] = self.start_backend().address if words[at] == "--backend" else "127.0.0.1:0"
        self.start(*words)
        self.assertEqual(self.status(), 200)
        self.assertEqual((self.page("/livez") + self.page("/readyz")).split(), ["ok", "ok"])
