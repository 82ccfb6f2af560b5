# SPDX-License-Identifier: BSL-1.0
"""Transactions and scripts across nodes, at the quota, with users and in stored data."""

import subprocess
import time

from server_support import HASH, ROOT, Server, ServerTest, eventually, free_ports

PATIENT = ("--request-timeout-ms", "20000")
ADDRESS_DEPENDENT = """
local t, seen = {}, {tostring({}), tostring(type), math.random(1e9)}
for i = 1, 200 do t[{}] = i; t[function() return i end] = -i; t['k' .. i] = 0 end
for _, v in pairs(t) do seen[#seen + 1] = v end
local weak = setmetatable({}, {__mode = 'k'})
for i = 1, 5000 do weak[{}] = i end
seen[#seen + 1] = tostring(next(weak)) .. collectgarbage('count')
redis.call('set', 'seen', table.concat(seen, ' '))
"""


class Transactions(ServerTest):
    def test_watches_and_scripts_survive_the_leader(self) -> None:
        leader, first, second = self.start_cluster(*PATIENT)
        with first.connect() as holds, second.connect() as breaks:
            self.assertEqual(holds.call("WATCH", "a"), "OK")
            self.assertEqual(breaks.call("WATCH", "b"), "OK")
            sha = leader.call("SCRIPT", "LOAD", "return 7")
            leader.call("SET", "b", 1)
            leader.call("DEL", "b")
            self.assertIsNone(leader.call("EVAL", ADDRESS_DEPENDENT, 0))
            seen = leader.call("GET", "seen")
            leader.kill()
            for client, result in (holds, [7]), (breaks, None):
                client.pipeline(("MULTI",), ("EVALSHA", sha, 0), ("EXEC",))
                self.assertEqual(
                    [client.reply() for _ in range(3)], ["OK", "QUEUED", result]
                )
                self.assertEqual(client.call("GET", "seen"), seen)

    def test_quota(self) -> None:
        server = self.start("--quota-mib", "1", *PATIENT)
        fill = "for i = 1, 20 do redis.call('setrange', i, 99999, 'x') end"
        self.assertRegex(server.call("EVAL", fill, 0), "^OOM.*--quota-mib")
        self.assertEqual(server.call("DBSIZE"), 0)
        server.call("SET", "lock", "token")
        server.call("SET", "big", b"x" * 2**20)
        eventually(lambda: server.call("SET", "a", 1).startswith("OOM"))
        with server.connect() as client:
            client.pipeline(("MULTI",), ("DEL", "lock"), ("SET", "b", 1), ("EXEC",))
            self.assertRegex([client.reply() for _ in range(4)][-1], "^EXECABORT.*OOM")
        sha = server.call("SCRIPT", "LOAD", "return redis.call('del', 'lock')")
        with server.connect() as client:
            client.pipeline(("EVALSHA", sha, 0), ("GET", "lock"), ("EVALSHA", sha, 0))
            self.assertEqual([client.reply() for _ in range(3)], [1, None, 0])

    def test_oversized_transaction(self) -> None:
        with self.start("--max-transaction-mib", "2", *PATIENT).connect() as client:
            client.call("MULTI")
            self.assertEqual(client.call("SET", "a", b"x" * 2**20), "QUEUED")
            self.assertRegex(client.call("SET", "b", b"x" * 2**20), "^LIMIT.*--max-transaction-mib")
            self.assertRegex(client.call("EXEC"), "^EXECABORT")
            self.assertEqual(client.call("DBSIZE"), 0)

    def test_authentication_and_administration(self) -> None:
        self.write_users(f"app:{HASH}\n")
        with self.start("--users", self.users, *PATIENT).connect() as client:
            for command in ("MULTI",), ("WATCH", "a"), ("EVAL", "return 1", 0):
                self.assertRegex(client.call(*command), "^NOAUTH")
            client.call("AUTH", "app", "secret")
            self.assertIn(
                "not allowed", client.call("EVAL", "redis.call('synod', 'snapshot')", 0)
            )
            client.call("MULTI")
            self.assertIn("not allowed", client.call("SYNOD", "SNAPSHOT"))

    def test_script_in_a_session_runs_once(self) -> None:
        server = self.start(*PATIENT)
        session = server.call("SYNOD", "SESSION", "OPEN", 60000)
        call = (
            "SYNOD",
            "SESSION",
            "CALL",
            session,
            1,
            1,
            "EVAL",
            "return redis.call('incr', 'a')",
            0,
        )
        self.assertEqual([server.call(*call), server.call(*call)], [1, 1])

    def test_absolute_expiry(self) -> None:
        server = self.start(*PATIENT)
        end = time.time() + 0.5
        self.assertEqual(server.call("SET", "a", 1, "PXAT", int(end * 1000)), "OK")
        eventually(lambda: server.call("GET", "a") is None)
        self.assertGreater(time.time(), end - 0.1)

    def test_stored_scripts_and_batches(self) -> None:
        archive = ROOT / "tests/packaging/compatibility/fixtures/server-batches-1.tar.gz"
        subprocess.run(["tar", "-xzf", archive], cwd=self.folder, check=True)
        server = Server(
            self.folder,
            ["--id", "1", "--peers", f"1=127.0.0.1:{free_ports(1)[0]}", *PATIENT],
        )
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        server.wait_for("ready:")
        self.assertEqual(
            server.call("MGET", "watched", "scripted", "rolled-back"),
            [b"1", b"2", None],
        )
        self.assertEqual(
            server.call("EVALSHA", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", 0), 1
        )
