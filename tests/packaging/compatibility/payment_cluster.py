# SPDX-License-Identifier: BSL-1.0
"""Runs the nodes and clients of fixtures/payment_roles.cpp for a test."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from server_process import free_addresses, http_text, wait_until

POISON_REPORT = r"poison.*`synod-log reject DIRECTORY (\S+)`"


def ask(process, line):
    print(line, file=process.stdin, flush=True)
    return process.stdout.readline().strip()


class ProcessCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def tearDown(self):
        self.assertNotRegex(self.output(), "Sanitizer|runtime error:|diverged")

    def output(self):
        return "".join(file.read_text() for file in sorted(self.folder.glob("output*")))

    def wait_for_output(self, pattern):
        try:
            return wait_until(lambda: re.search(pattern, self.output()), pattern)
        except TimeoutError as timeout:
            timeout.add_note(self.output())
            raise

    def spawn(self, *words, **variables):
        with (self.folder / "output").open("a") as output:
            pipe = subprocess.PIPE
            process = subprocess.Popen(
                list(map(str, words)), stdin=pipe, stdout=pipe, stderr=output, text=True, env=os.environ | variables
            )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process


class PaymentCluster:
    """Nodes are numbered from 0. Keyword arguments are variables of the process."""

    def __init__(self, case, kind, size=3):
        self.case, self.kind, self.nodes = case, kind, {}
        addresses = free_addresses(3 * size)
        self.clients, self.status = addresses[:size], addresses[size : 2 * size]
        self.peers = ",".join(f"{n + 1}={address}" for n, address in enumerate(addresses[2 * size :]))

    def data(self, n):
        return self.case.folder / f"{self.kind}-{n}"

    def kill(self, *numbers):
        for node in [self.nodes.pop(n) for n in numbers or list(self.nodes) if n in self.nodes]:
            node.kill()
            node.wait()

    def start(self, program, *numbers, **variables):
        self.kill(*numbers)
        for n in numbers or range(len(self.clients)):
            words = self.kind, self.clients[n], n + 1, self.peers, self.data(n), self.status[n]
            self.nodes[n] = self.case.spawn(program, *words, **variables)

    def client(self, program, **variables):
        return self.case.spawn(program, self.kind, ",".join(self.clients), **variables)

    def wait_until_ready(self):
        for n in self.nodes:
            wait_until(lambda n=n: http_text(self.status[n], "/readyz"), f"node {n + 1} to be ready")

    def totals(self):
        return {ask(node, "total - 0") for node in self.nodes.values()}
