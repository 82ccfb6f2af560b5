# SPDX-License-Identifier: BSL-1.0
"""synod-proxy --tcp."""

import contextlib
import os
import signal
import socket

from proxy_support import PATIENCE, ProxyTest, read_all


class Relay(ProxyTest):
    def test_half_close(self) -> None:
        self.backend.script = lambda link: link.sendall(read_all(link).upper())
        self.start("--tcp")
        self.assertEqual(self.send(b"hello"), b"HELLO")

    def test_failed_write_does_not_lose_the_other_direction(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.start("--tcp", "--backend", f"127.0.0.1:{listener.getsockname()[1]}")
            client = self.connect()
            with listener.accept()[0] as backend:
                client.sendall(b"x")
                backend.recv(1)
                client.settimeout(0.3)
                with contextlib.suppress(socket.timeout):
                    while True:
                        client.send(b"x" * 65536)
                # The proxy must find the response and the reset at the same time.
                self.process.send_signal(signal.SIGSTOP)
                os.waitpid(self.process.pid, os.WUNTRACED)
                backend.sendall(b"rejected")
        self.process.send_signal(signal.SIGCONT)
        client.settimeout(PATIENCE)
        self.assertEqual(client.recv(100), b"rejected")
