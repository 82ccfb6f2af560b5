# SPDX-License-Identifier: BSL-1.0
"""What Redis clients send by default: large transactions and reads, and far expiry dates."""

import shutil
import threading
import time

from server_support import ROOT, Server, ServerTest, eventually, free_ports
from tool_case import is_optimized, is_sanitized

PATIENT = ("--request-timeout-ms", "25000")
YEAR_9999 = 253_402_300_799
MIB = 1 << 20


def transact(client, commands):
    """Returns the response to EXEC."""
    sender = threading.Thread(target=client.pipeline, args=[("MULTI",), *commands, ("EXEC",)])
    sender.start()
    responses = [client.reply() for _ in range(len(commands) + 2)]
    sender.join()
    return responses[-1]


def abridged(response):
    return [abridged(each) for each in response] if isinstance(response, list) else repr(response)[:100]


class Sizes(ServerTest):
    def assert_response(self, response, expected, nodes):
        """`assertEqual` would print megabytes."""
        if response != expected:
            self.fail("\n".join([str(abridged(response)), *(node.log() for node in nodes)]))

    def test_a_large_transaction_on_a_follower(self):
        # The response is too long to survive an election, which follows if the leader applies for 2.5 s.
        leader, follower, _ = self.start_cluster("--election-timeout-ms", "10000", *PATIENT)
        is_fast = is_optimized() and not is_sanitized("synod-server")
        count, repeats = (100_000, 1) if is_fast else (5_000, 40)  # about 2 MiB either way
        writes = [("SET", f"key:{i}", f"value:{i}" * repeats) for i in range(count)]
        with follower.connect() as client:
            client.call("WATCH", "guard")
            leader.call("SET", "guard", 1)
            self.assertIsNone(transact(client, writes))
            self.assertEqual(leader.call("DBSIZE"), 1)
            responses = transact(client, writes)
            self.assertTrue(responses == ["OK"] * len(writes), str(responses)[:200])
        self.assertEqual(leader.call("DBSIZE"), count + 1)

    def test_long_responses_keep_their_order(self):
        nodes = self.start_cluster("--max-response-mib", "20", *PATIENT)
        values = {f"k{i}": bytes([65 + i]) * MIB for i in range(16)}
        for key, value in values.items():
            nodes[0].call("SET", key, value)
        everything = list(values.values())
        for node in nodes[:2]:
            with node.connect() as client:
                self.assert_response(client.call("MGET", *values), everything, nodes)
                client.pipeline(("SET", "n", 1), ("MGET", "n", *values), ("INCR", "n"))
                self.assert_response([client.reply() for _ in range(3)], ["OK", [b"1", *everything], 2], nodes)
                self.assert_response(transact(client, [("GET", key) for key in values]), everything, nodes)
                self.assertIn("--max-response-mib", client.call("MGET", *values, *values))

    def test_far_expiry(self):
        server = self.start(*PATIENT)
        with server.connect() as client:
            self.assertEqual(client.call("SET", "a", 1, "EXAT", YEAR_9999), "OK")
            self.assertEqual(client.call("RENAME", "a", "b"), "OK")
            self.assertEqual(client.call("EXPIRETIME", "b"), YEAR_9999)
            self.assertAlmostEqual(client.call("TTL", "b"), YEAR_9999 - time.time(), delta=60)
            for command in (
                ("SET", "b", 1, "EX", 10**12),
                ("SETEX", "b", 10**12, 1),
                ("PSETEX", "b", 10**15, 1),
                ("EXPIRE", "b", 10**12),
                ("GETEX", "b", "PX", 10**15),
            ):
                client.call("PERSIST", "b")
                client.call(*command)
                self.assertAlmostEqual(client.call("PTTL", "b"), 10**15, delta=60_000, msg=command)
            client.call("SET", "soon", 1, "PX", 50)
            eventually(lambda: client.call("EXISTS", "soon", "b") == 1)
            self.assertEqual(client.call("PEXPIRE", "b", 50, "LT"), 1)
            eventually(lambda: client.call("DBSIZE") == 0)

    def test_stored_data(self):
        shutil.unpack_archive(ROOT / "tests/packaging/compatibility/fixtures/server-batches-2.tar.gz", self.folder)
        server = Server(self.folder, ["--id", "1", "--peers", f"1=127.0.0.1:{free_ports(1)[0]}", *PATIENT])
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        server.wait_for("ready:")
        for place in "snapshot", "log":
            self.assertEqual(server.call("EXPIRETIME", place), YEAR_9999)
        self.assertTrue(server.call("MGET", "a", "b", "c") == [b"x" * MIB] * 3)
        self.assertEqual(server.call("GET", "math"), b"0.8414709848078965 1.4142135623730951")
