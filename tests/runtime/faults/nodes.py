# SPDX-License-Identifier: BSL-1.0
"""Runs synod-fault-node processes on loopback. Nothing here depends on the kind of service."""

import http.client
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import time
import uuid
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/programs/cluster"), str(ROOT / "tests/packaging/compatibility")]

from harness.processes import free_ports  # noqa: E402
from server_process import TIMEOUT_SECONDS  # noqa: E402

ELECTION_SECONDS = 0.3
CALL_SECONDS = 1.0
SHARDS = 2
KEYS = ("a", "b", "c", "d")  # some in each shard


def expect(condition, message):
    if not condition:
        raise AssertionError(message)


def poll(condition):
    """Returns the first true result of `condition`, or the false one at the deadline."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(0.05)
    return result


def eventually(condition, what):
    result = poll(condition)
    expect(result, f"waited {TIMEOUT_SECONDS} s for {what}")
    return result


def peer_list(nodes):
    return ",".join(node.entry for node in nodes)


class Node:
    """An ID, its addresses and its directory. They outlive the processes that run on them."""

    def __init__(self, cluster, number):
        self.cluster = cluster
        self.id = number
        peer_port, self.status_port = free_ports(2)
        self.address = f"127.0.0.1:{peer_port}"
        self.data = cluster.folder / f"node-{number}-{peer_port}"
        self.log_file = self.data.with_suffix(".log")
        self.peers = [self]
        self.process = None

    def __str__(self):
        return f"node {self.id}"

    @property
    def entry(self):
        return f"{self.id}={self.address}"

    # --- the process ---

    def launch(self, action, **options):
        """Returns why the action failed, or an empty string."""
        expect(self.process is None, f"{self} is already running")
        options = {
            "id": self.id,
            "peers": peer_list(self.peers),
            "data": self.data,
            "status": f"127.0.0.1:{self.status_port}",
            **self.cluster.options,
            **options,
        }
        words = [self.cluster.kind, action, *(f"{name}={value}" for name, value in options.items())]
        with self.log_file.open("a") as log:
            print("---", *words, file=log, flush=True)
            self.process = subprocess.Popen(
                [self.cluster.program, *words],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        outcome = self.read_line()
        if outcome != "done" or action != "serve":
            self.kill()
        return "" if outcome == "done" else outcome

    def run(self, action, **options):
        failure = self.launch(action, **options)
        expect(not failure, f"{self} failed to {action}: {failure}")

    def start(self, **options):
        self.run("serve", **options)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.communicate()
            self.process = None

    def restart(self, **options):
        self.kill()
        self.start(**options)

    def log(self):
        return self.log_file.read_text() if self.log_file.exists() else ""

    # --- the directory ---

    def wipe(self):
        self.kill()
        shutil.rmtree(self.data)

    def copy_directory(self):
        """Like a snapshot of the volume: a running node is frozen meanwhile."""
        copy = self.cluster.folder / f"copy-{uuid.uuid4().hex}"
        if self.process:
            self.process.send_signal(signal.SIGSTOP)
            os.waitpid(self.process.pid, os.WUNTRACED)
        shutil.copytree(self.data, copy)
        if self.process:
            self.process.send_signal(signal.SIGCONT)
        return copy

    def revert(self, copy):
        self.wipe()
        copy.rename(self.data)

    # --- requests ---

    def read_line(self):
        is_readable = select.select([self.process.stdout], [], [], 2 * TIMEOUT_SECONDS)[0]
        expect(is_readable, f"{self} hangs")
        line = self.process.stdout.readline()
        expect(line, f"the process of {self} has exited")
        return line.strip()

    def request(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        return self.read_line()

    def failure(self):
        return self.request("failure").removeprefix("done").strip()

    def wait_for(self, condition, what):
        """Fails early if the node stops."""

        def holds():
            result = condition()
            if not result and (failure := self.failure()):
                raise AssertionError(f"{self} stopped before {what}: {failure}")
            return result

        return eventually(holds, f"{what} at {self}")

    def insist(self, *words):
        """Repeats an idempotent request until it is done, and returns its result."""
        responses = set()

        def attempt():
            response = self.request(*words)
            responses.add(response)
            return response.startswith("done") and response

        try:
            return self.wait_for(attempt, f"a successful {words[0]}").removeprefix("done").strip()
        except AssertionError as error:
            raise AssertionError(f"{error}; responses: {sorted(responses)}") from None

    def write(self, value):
        for key in KEYS:
            self.insist("put", key, value)

    def expect_value(self, value):
        found = [self.insist("get", key) for key in KEYS]
        expect(set(found) == {value}, f"{self} has {found} instead of '{value}'")

    def expect_unavailable(self):
        """The two calls time out after several election timeouts, unless they fail earlier."""
        for words in (("put", "probe", "x"), ("get", KEYS[0])):
            response = self.request(*words)
            expect(not response.startswith("done"), f"{self} served a {words[0]}: {response}")
        eventually(lambda: not self.is_ready(), f"/readyz of {self} to fail")

    # --- monitoring ---

    def fetch(self, route):
        """Returns the status and the body. The status is 0 if the node does not respond."""
        connection = http.client.HTTPConnection("127.0.0.1", self.status_port, TIMEOUT_SECONDS)
        try:
            connection.request("GET", route)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (ConnectionError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()

    def is_ready(self):
        return self.fetch("/readyz")[0] == 200

    def metric(self, name):
        found = re.search(rf"^{re.escape(name)} (\d+)$", self.fetch("/metrics")[1], re.MULTILINE)
        return int(found[1]) if found else None

    def wait_for_connections(self, count):
        self.wait_for(lambda: self.metric("synod_connected_nodes") == count, f"{count} connections")
