# SPDX-License-Identifier: BSL-1.0
"""--memory-mib of synod-server. `./dev bench budgets` measures the memory itself."""

from server_support import ServerTest, eventually

MIB = 1 << 20
QUICK = ("--election-timeout-ms=100", "--heartbeat-ms=20")


class Memory(ServerTest):
    def test_too_small_for_a_node(self) -> None:
        self.assert_rejected("--memory-mib: 127 MiB is too small: a node needs 128 MiB", "--memory-mib=127")

    def test_too_small_for_the_quota(self) -> None:
        self.assert_rejected("--quota-mib needs 368 MiB", "--quota-mib=64", "--memory-mib=367")
        server = self.start("--quota-mib=64", "--memory-mib=368", *QUICK)
        eventually(lambda: server.metric("synod_quota_bytes") == 64 * MIB)

    def test_the_derived_quota_is_enforced(self) -> None:
        server = self.start("--memory-mib=128", "--request-timeout-ms=30000", *QUICK)
        eventually(server.is_writable)
        with server.connect() as client:
            replies = [client.call("SET", key, bytes(100_000)) for key in range(50)]
        self.assertEqual(set(replies[:40]), {"OK"})
        self.assertRegex(replies[-1], "^OOM .*--memory-mib")
        self.assertEqual(server.metric("synod_quota_bytes"), 4 * MIB)
        self.assertLessEqual(server.metric("synod_state_bytes"), 4.4 * MIB)
        self.assertEqual(server.call("FLUSHALL"), "OK")
        eventually(lambda: server.call("SET", "key", "value") == "OK")
