# SPDX-License-Identifier: BSL-1.0
"""Signals, descriptors, sockets and options."""

import contextlib
import os
import pathlib
import resource
import shutil
import signal
import socket
import subprocess
import sys
import unittest

from server_support import HASH, Server, ServerTest, eventually, free_ports

on_linux = unittest.skipUnless(sys.platform == "linux", "reads /proc")


class Daemon(ServerTest):
    def test_a_new_cluster_waits_for_all_nodes_unless_told_otherwise(self) -> None:
        def start_two_of_three(*options: object) -> Server:
            peers = "1=127.0.0.1:{},2=127.0.0.1:{},3=127.0.0.1:{}".format(*free_ports(3))
            return [self.start(*options, node=node, peers=peers) for node in (1, 2)][0]

        waiting = start_two_of_three("--request-timeout-ms", "200")
        waiting.wait_for("bootstrap waits for node 3,")
        self.assertIn("bootstrap waits for node 3,", waiting.call("SET", "k", "v"))
        self.assertIn(b"not_ready:bootstrap waits", waiting.call("SYNOD", "STATUS"))
        serving = start_two_of_three("--bootstrap", "majority", "--request-timeout-ms", "60000")
        self.assertEqual(serving.call("EVAL", "return 7", 0), 7)

    def test_stray_signals_from_startup_to_shutdown(self) -> None:
        os.mkfifo(self.users)
        server = self.spawn("--users", self.users)
        with self.users.open("w") as pipe:  # holds the server in its startup
            for name in ("HUP", "USR1", "USR2", "PIPE", "ALRM", "XFSZ"):
                server.send_signal(signal.Signals["SIG" + name])
            pipe.write(f"ann:{HASH}\n")
        server.wait_for("SIGHUP")
        self.assertEqual(server.call("AUTH", "ann", "secret"), "OK")
        server.terminate()
        eventually(
            lambda: server.send_signal(signal.SIGHUP) or server.poll() is not None
        )
        self.assertEqual(server.returncode, 0)

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_sighup_reloads_certificates(self) -> None:
        subprocess.run(
            "openssl req -x509 -newkey ed25519 -nodes -subj /CN=node -keyout key -out pem -addext "
            "extendedKeyUsage=serverAuth,clientAuth".split(),
            cwd=self.folder,
            check=True,
            capture_output=True,
        )
        server = self.start(
            "--tls-certificate",
            "pem",
            "--tls-key",
            "key",
            "--tls-authorities",
            "pem",
            cwd=self.folder,
        )
        server.send_signal(signal.SIGHUP)
        server.wait_for("certificates are in use")

    @on_linux
    def test_closed_standard_streams(self) -> None:
        server = self.spawn(preexec_fn=lambda: os.closerange(0, 3))
        eventually(server.is_writable)
        for stream in range(3):
            self.assertEqual(
                os.readlink(f"/proc/{server.pid}/fd/{stream}"), "/dev/null"
            )

    @on_linux
    def test_close_on_exec_and_keep_alive(self) -> None:
        server = self.start("--trace", self.folder / "trace")
        with server.connect() as client:
            client.call("PING")
            for info in pathlib.Path(f"/proc/{server.pid}/fdinfo").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    self.assertTrue(
                        int(info.name) < 3
                        or int(info.read_text().split()[3], 8) & os.O_CLOEXEC,
                        info,
                    )
            eventually(
                lambda: any(
                    row[1].endswith(f":{server.port:04X}") and row[5].startswith("02:")
                    for row in map(
                        str.split,
                        pathlib.Path("/proc/net/tcp").read_text().splitlines(),
                    )
                )
            )

    def test_1024_descriptors(self) -> None:
        server = self.start(
            "--request-timeout-ms",
            "20000",
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (512, 1024)),
        )
        self.assertIn("768 clients and 1024 open files", server.log())
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(server.connect()) for _ in range(769)]
            self.assertEqual(clients[-1].reply(), "ERR max number of clients reached")
            self.assertEqual(clients[0].call("SET", "a", 1), "OK")

    def test_listens_on_every_address_of_a_name(self) -> None:
        server = self.start(host="localhost")
        for family, _, _, _, address in socket.getaddrinfo(
            "localhost", 0, type=socket.SOCK_STREAM
        ):
            try:
                socket.create_server(address, family=family).close()
            except OSError:
                continue  # IPv6 is off
            with server.connect(address[0]) as client:
                self.assertEqual(client.call("PING"), "PONG")

    def test_numbers_are_decimal(self) -> None:
        self.assertRegex(
            self.start("--max-clients", "0100", node="010").log(),
            "node 10: .* 100 clients",
        )
        for option in ("--max-clients", "--replace", "--keep-entries"):
            for value in ("0x10", "", "-1"):
                self.assert_rejected(option, option, value)
