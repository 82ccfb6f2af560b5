# SPDX-License-Identifier: BSL-1.0
"""SCAN, deadlines, limits and untrusted text, as clients see them."""

import os
import re
import signal
import socket
import time

from server_support import HASH, Server, ServerTest, eventually


def suspend(server: Server) -> None:
    server.send_signal(signal.SIGSTOP)
    os.waitpid(server.pid, os.WUNTRACED)


class Protocol(ServerTest):
    def test_scan_across_nodes_and_a_leader_change(self) -> None:
        nodes = self.start_cluster("--request-timeout-ms", "20000")
        keys = [b"%04000d" % n for n in range(300)]  # more than one response can hold
        for first in range(0, 300, 100):
            self.assertEqual(
                nodes[0].call(
                    "MSET", *[w for key in keys[first : first + 100] for w in (key, 1)]
                ),
                "OK",
            )
        cursor, found = 0, []
        for page in range(30):
            if page == 10:
                nodes.pop(0).kill()
            cursor, names = nodes[page % len(nodes)].call("SCAN", cursor)
            found += names
        self.assertEqual(cursor, b"0")
        self.assertTrue(sorted(found) == keys)

    def test_scan_in_a_session_is_one_page(self) -> None:
        server = self.start("--request-timeout-ms", "20000")
        server.call("SET", "a", 1)
        session = server.call("SYNOD", "SESSION", "OPEN", 60000)
        self.assertEqual(
            server.call("SYNOD", "SESSION", "CALL", session, 1, 1, "SCAN", 0),
            [b"0", [b"a"]],
        )

    def test_stalled_pipeline_never_invites_a_retry_of_sent_writes(self) -> None:
        leader, *followers = self.start_cluster()
        for node in followers:
            suspend(node)
        with leader.connect() as client:
            client.pipeline(("TTL", "a"), *[("INCR", "a")] * 3000)
            codes = [client.reply().split()[0] for _ in range(3001)]
        self.assertEqual(codes[0], "UNKNOWN" if "UNKNOWN" in codes else "TRYAGAIN")
        self.assertEqual(set(codes[1024:]), {"TRYAGAIN"})

    def test_command_abandoned_during_a_suspension_is_not_executed(self) -> None:
        server = self.start("--request-timeout-ms", "1000")
        eventually(server.is_writable)
        with server.connect() as client:
            suspend(server)
            client.pipeline(("INCR", "a"))
            client.socket.shutdown(socket.SHUT_WR)
            time.sleep(1.3)
            server.send_signal(signal.SIGCONT)
            self.assertRegex(str(client.reply()), "^TRYAGAIN")
        eventually(lambda: server.call("GET", "a") is None)

    def test_text_cannot_forge_lines_or_fields(self) -> None:
        self.write_users(f"ann db=7:{HASH}")
        server = self.start("--users", self.users)
        with server.connect() as client:
            client.call("AUTH", b"x\r\nforged\xc2\x85\xff", "wrong")
            client.call("AUTH", "ann db=7", "secret")
            self.assertRegex(
                str(client.call("HELLO", 2, "SETNAME", "x\nid=9")), "^ERR Client names"
            )
            self.assertIn(rb"user=ann\x20db=7", client.call("CLIENT", "LIST"))
            self.assertTrue(client.call("x\r\n+OK\x1b").isprintable())
            self.assertLess(len(client.call("HELLO", 2, "x" * 100000)), 200)
        for line in server.log().splitlines():
            self.assertRegex(line, r"^\d{4}-")

    def test_value_limit_applies_to_inline_commands(self) -> None:
        with self.start("--max-value-bytes", "8").connect() as client:
            client.send(b"ECHO 123456789\r\n")
            self.assertEqual(client.reply(), "ERR Protocol error: invalid bulk length")

    def test_argument_tables_count_as_client_memory_and_are_released(self) -> None:
        server = self.start()

        def memory() -> int:
            return int(
                re.search(rb"client_memory:(\d+)", server.call("INFO", "clients"))[1]
            )

        with server.connect() as client:
            client.send(b"*60001\r\n" + b"$0\r\n\r\n" * 60000)
            eventually(lambda: memory() > 60000 * (6 + 8))
            client.send(b"$0\r\n\r\n")
            client.reply()
            self.assertLess(memory(), 100000)
