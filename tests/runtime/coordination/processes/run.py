# SPDX-License-Identifier: BSL-1.0
"""run.py PROGRAM: locks, queues and the store on processes that are killed and frozen."""

import pathlib
import re
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TESTS / "programs/cluster"))

from harness.processes import free_ports  # noqa: E402

PROGRAM = sys.argv.pop(1)
# Each is one more than the last that the fixtures COMMIT-coordination have used.
NEXT_NUMBERS = {"token": 11, "revision": 18, "offset": 8, "epoch": 5, "counter": 7, "registry": 13}


def stored(role):
    """What a role of stored_state.hpp prints for the fixture cf587d5-coordination."""
    return pathlib.Path(__file__).with_name(f"stored_{role}.txt").read_text()


def without_lease_ids(text):
    """The generated ones differ between the fixtures."""
    return re.sub(r"(?<=lease )\d{10,}", "ID", text)


def numbers(text):
    return {name: int(value) for name, value in map(str.split, text.splitlines())}


def ask(process, line=""):
    print(line, file=process.stdin, flush=True)
    return process.stdout.readline().strip()


class Coordination(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.data = folder.name

    def spawn(self, *arguments):
        pipe = subprocess.PIPE
        process = subprocess.Popen(
            [PROGRAM, *arguments], stdin=pipe, stdout=pipe, text=True
        )
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def start_cluster(self, size=3):
        ports = enumerate(free_ports(size), 1)
        peers = ",".join(f"{n}=127.0.0.1:{port}" for n, port in ports)
        clients = [f"127.0.0.1:{port}" for port in free_ports(size)]
        self.servers = ",".join(clients)
        self.nodes = {
            n: self.spawn("node", str(n), peers, address, f"{self.data}/{n}")
            for n, address in enumerate(clients, 1)
        }

    def leader(self):
        for _ in range(1200):
            for n, node in self.nodes.items():
                if ask(node) == "1":
                    return n
            time.sleep(0.05)
        raise AssertionError("no leader")

    def restart(self, process):
        self.assertIsNone(process.poll())
        process.kill()
        process.wait()
        return self.spawn(*process.args[1:])

    def output(self, role, text="", servers=""):
        command = [PROGRAM, role, servers or self.servers]
        return subprocess.check_output(command, input=text, text=True, timeout=120)

    def keys(self):
        return dict(line.split() for line in self.output("keys").splitlines())

    def unpack(self, name):
        with tarfile.open(TESTS / f"packaging/compatibility/fixtures/{name}.tar.gz") as archive:
            archive.extractall(self.data)

    def test_a_frozen_holder_is_fenced(self):
        self.start_cluster()
        first = self.spawn("holder", self.servers)
        token = int(first.stdout.readline())
        second = self.spawn("holder", self.servers)
        self.assertEqual(ask(first, "first"), "1 done")
        first.send_signal(signal.SIGSTOP)
        self.assertGreater(int(second.stdout.readline()), token)
        self.assertEqual(ask(second, "second"), "1 done")
        first.send_signal(signal.SIGCONT)
        self.assertRegex(ask(first, "late"), "^0 not done: the fencing token")
        self.assertEqual(self.keys(), {"report": "second"})

    def test_each_job_takes_effect_once(self):
        self.start_cluster()
        jobs = range(300)
        self.output("produce", "".join(f"k{n % 20} {n}\n" for n in jobs))
        workers = [self.spawn("worker", self.servers) for _ in range(3)]
        results = self.spawn("results", self.servers)
        seen = []
        for n in jobs:
            seen.append(tuple(map(int, ask(results).split())))
            if n % 10 == 5:
                workers[n % 3] = self.restart(workers[n % 3])
            if n % 60 == 20:
                leader = self.leader()
                self.nodes[leader] = self.restart(self.nodes[leader])
        self.assertEqual(sorted(job for job, _ in seen), list(jobs))
        self.assertGreater(max(deliveries for _, deliveries in seen), 1)
        expected = {f"k{k}": "".join(f"{n}," for n in jobs[k::20]) for k in range(20)}
        self.assertEqual(self.keys(), expected)

    def test_threads_and_coroutines_exclude_each_other(self):
        self.start_cluster()
        self.output("threads")
        self.assertEqual(self.keys(), {"total": "x" * 40})

    def test_the_first_stored_format_opens(self):
        self.unpack("coordination-1")
        self.start_cluster(1)
        self.assertEqual(
            self.output("describe"),
            "value 3600000 s 1 address 1 1 1 100 \n"
            "value 3600000 s 2 address 1 1 1 1 \n",
        )

    def check_stored(self, release, role, servers=""):
        comparable = str if release == "cf587d5" else without_lease_ids
        self.assertEqual(comparable(self.output(role, servers=servers)), comparable(stored(role)))

    def test_a_cluster_of_cf587d5_continues(self):
        self.check_cluster("cf587d5")

    def test_a_cluster_of_1a226ec5_continues(self):
        self.check_cluster("1a226ec5")

    def test_a_cluster_of_32f306fa_continues(self):
        self.check_cluster("32f306fa")

    def check_cluster(self, release):
        self.unpack(f"{release}-coordination")
        self.start_cluster()
        for server in self.servers.split(","):
            for role in ("contents", "history"):
                self.check_stored(release, role, server)
        self.check_stored(release, "resume")

        before = self.output("contents"), self.output("history")
        # The first restart follows a crash. Before the second, the nodes take snapshots.
        for is_orderly in (False, True):
            for node in self.nodes.values():
                node.stdin.close() if is_orderly else node.kill()
                node.wait(120)
            self.start_cluster()
            self.assertEqual((self.output("contents"), self.output("history")), before)

    def test_the_numbers_of_cf587d5_continue(self):
        self.check_numbers("cf587d5")

    def test_the_numbers_of_1a226ec5_continue(self):
        self.check_numbers("1a226ec5")

    def test_the_numbers_of_32f306fa_continue(self):
        self.check_numbers("32f306fa")

    def check_numbers(self, release):
        self.unpack(f"{release}-coordination")
        self.start_cluster()
        self.assertEqual(numbers(self.output("numbers")), NEXT_NUMBERS)

    def test_a_backup_of_cf587d5_is_restored(self):
        self.check_backup("cf587d5")

    def test_a_backup_of_1a226ec5_is_restored(self):
        self.check_backup("1a226ec5")

    def test_a_backup_of_32f306fa_is_restored(self):
        self.check_backup("32f306fa")

    def check_backup(self, release):
        self.unpack(f"{release}-coordination")
        peers, self.servers = (f"127.0.0.1:{port}" for port in free_ports(2))
        backup, data = f"{self.data}/coordination.backup", f"{self.data}/restored"
        subprocess.run([PROGRAM, "restore", "7", f"7={peers}", backup, data], check=True)
        self.spawn("node", "7", f"7={peers}", self.servers, data)
        self.check_stored(release, "contents")
        issued = numbers(self.output("numbers"))
        self.assertEqual(issued.pop("waited", 0), 1, "the first lock waits for forgotten holders")
        for name, value in issued.items():
            self.assertGreaterEqual(value, NEXT_NUMBERS[name], name)

    def test_protocol_9_keeps_its_limits_and_offsets(self):
        """The topic had offsets 1 and 2 before its deletion. A limit had rejected one more message."""
        self.unpack("protocol-9")
        for folder in ("log", "snapshot"):
            peer, self.servers = (f"127.0.0.1:{port}" for port in free_ports(2))
            self.spawn("node", "1", f"1={peer}", self.servers, f"{self.data}/{folder}")
            self.assertEqual(numbers(self.output("numbers"))["offset"], 3)

    def restore(self, backup, name):
        """Replaces the only node."""
        self.nodes[1].kill()
        self.nodes[1].wait()
        peers, data = f"1=127.0.0.1:{free_ports(1)[0]}", f"{self.data}/{name}"
        subprocess.run([PROGRAM, "restore", "1", peers, backup, data], check=True)
        self.nodes[1] = self.spawn("node", "1", peers, self.servers, data)

    def test_no_restore_repeats_a_number(self):
        self.start_cluster(1)
        ask(self.nodes[1], f"{self.data}/empty")
        self.output("numbers")
        ask(self.nodes[1], f"{self.data}/used")
        issued = numbers(self.output("numbers"))
        for n, backup in enumerate(("used", "used", "empty")):
            self.restore(f"{self.data}/{backup}", f"restored-{n}")
            before, issued = issued, numbers(self.output("numbers"))
            self.assertIn("waited", issued)
            for name in NEXT_NUMBERS:
                self.assertGreater(issued[name], before[name], name)

    def test_a_client_that_outlives_a_restore_is_notified(self):
        self.start_cluster(1)
        client = self.spawn("survivor", self.servers)
        self.assertEqual(client.stdout.readline().strip(), "ready")
        ask(self.nodes[1], f"{self.data}/backup")
        self.assertEqual(ask(client), "ready")
        self.restore(f"{self.data}/backup", "restored")
        self.assertEqual(ask(client), "1 1 1 1 1 1")


unittest.main()
