# SPDX-License-Identifier: BSL-1.0
"""A changed program replays the same history or stops, and a poison command can be rejected.

Further arguments go to unittest.
"""

import argparse
import subprocess
import sys
import unittest
from pathlib import Path

from payment_cluster import POISON_REPORT, PaymentCluster, ProcessCase, ask
from release_build import unpack

MISMATCH = r"member fee of call 0 \(.*pay<.*\) is uint32 here, but int32 in the cluster"


class Plain(ProcessCase):
    kind = "plain"
    verbs = ("pay",)
    roles: Path
    log_tool: Path

    def reject(self, directory, command):
        return subprocess.run([self.log_tool, "reject", directory, command], capture_output=True, text=True, check=False)

    def test_defaults_decide_nothing(self):
        cluster = PaymentCluster(self, self.kind)
        cluster.start(self.roles, 0, FEE="5")
        cluster.start(self.roles, 1, FEE="7")  # the third node stays away at first
        total = 0
        for caller in (*cluster.nodes.values(), cluster.client(self.roles, FEE="9")):
            for verb in self.verbs:
                for fee in (5, 7, 9):
                    total += fee
                    self.assertEqual(ask(caller, f"{verb} ann {fee}"), f"{total} {fee}")
        cluster.start(self.roles, FEE="11")
        self.assertEqual(cluster.totals(), {str(total)})

    def test_changed_type_is_named(self):
        cluster = PaymentCluster(self, self.kind, 1)
        cluster.start(self.roles)
        self.assertEqual(ask(cluster.nodes[0], "pay ann -1"), "-1 -1")
        print("pay ann 100", file=cluster.client(self.roles, UNSIGNED="1").stdin, flush=True)
        self.wait_for_output("another machine: " + MISMATCH)
        cluster.start(self.roles, UNSIGNED="1")
        self.wait_for_output("(incompatibly|than the cluster): " + MISMATCH)
        cluster.start(self.roles)
        self.assertEqual(cluster.totals(), {"-1"})

    def recover_from(self, line, stops_caller=False):
        """Returns the response to the poison command."""
        cluster = PaymentCluster(self, self.kind)
        cluster.start(self.roles)
        client = cluster.client(self.roles)
        self.assertEqual(ask(client, "pay ann 1"), "1 1")
        cluster.wait_until_ready()
        print(line, file=client.stdin, flush=True)
        command = self.wait_for_output(POISON_REPORT)[1]
        cluster.kill()
        if stops_caller:
            client.kill()
        self.assertIn("INDEX-HASH", self.reject(cluster.data(0), command[:-1]).stderr)
        for n in range(3):
            done = self.reject(cluster.data(n), command)
            self.assertEqual(done.returncode, 0, done.stderr)
        cluster.start(self.roles)
        if self.kind == "disk":
            self.restart_until_rejected(cluster)
        response = client.stdout.readline().strip()
        self.assertEqual(ask(cluster.nodes[0], "pay ann 2"), "3 2")
        cluster.start(self.roles)
        cluster.wait_until_ready()
        self.assertEqual(cluster.totals(), {"3"})
        cluster.kill()
        executed = command[: command.find(":") + 1] + "2-00000000"
        self.assertIn("is past that command", self.reject(cluster.data(0), executed).stderr)
        return response

    def restart_until_rejected(self, cluster):
        """A database that had not failed yet stops its node once more."""
        for failures in range(1, 5):
            self.wait_for_output(f"(?s)every member has failed at it|(has now failed.*){{{failures}}}")
            cluster.start(self.roles)
            if "every member has failed at it" in self.output():
                return

    def test_poison_command(self):
        self.assertIn("operator has rejected", self.recover_from("pay apply 100"))

    def test_stored_schema_and_rejection(self):
        self.check_stored("protocol-10")

    def test_stored_request_to_reject(self):
        self.check_stored("protocol-11-payments")

    def test_released_schema_and_rejection(self):
        self.check_stored("32f306fa-payments")

    def check_stored(self, archive):
        unpack(archive, self.folder)
        cluster = PaymentCluster(self, self.kind, 1)
        cluster.start(self.roles, UNSIGNED="1")
        self.wait_for_output(MISMATCH)
        cluster.start(self.roles, FEE="7")
        self.assertEqual(ask(cluster.nodes[0], "pay ann 1"), "6 1")


class OnDisk(Plain):
    kind = "disk"


class Sharded(Plain):
    kind = "sharded"
    verbs = ("pay", "transact")

    def test_poison_in_prepare(self):
        self.recover_from("transact prepare 100", stops_caller=True)  # it would begin another attempt

    def test_poison_in_commit(self):
        self.assertEqual(self.recover_from("transact commit 100"), "101 100")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="has synod-payment-roles and synod-log")
    arguments, rest = parser.parse_known_args()
    Plain.roles, Plain.log_tool = (arguments.bin.resolve() / name for name in ("synod-payment-roles", "synod-log"))
    unittest.main(argv=[sys.argv[0], *rest])


if __name__ == "__main__":
    main()
