# SPDX-License-Identifier: BSL-1.0
"""Patroni elects a PostgreSQL primary, keeps it when the store loses its leader, and replaces it when it dies."""

import json
import os
import secrets
import shutil
import signal
import subprocess
import time
from argparse import Namespace
from contextlib import closing, suppress
from pathlib import Path

from harness.outcome import expect, expect_equal, say, wait_until
from harness.processes import end, spawn
from servers import Cluster, free_addresses, request

TTL_SECONDS = 20  # Patroni's minimum
PASSWORD = secrets.token_hex()


class Database:
    def __init__(self, cluster: Cluster, folder: Path) -> None:
        self.folder = folder
        self.api, self.address = free_addresses(2)
        folder.mkdir(mode=0o700)
        (folder / "patroni.yml").write_text(json.dumps(self.configuration(cluster)))
        account = {}
        if os.getuid() == 0:  # PostgreSQL does not run as root
            account = {"user": "postgres", "group": "postgres"}
            shutil.chown(folder, **account)
        self.process = spawn(["patroni", "patroni.yml"], folder / "patroni.log", {"HOME": str(folder)},
                             cwd=folder, **account)

    def configuration(self, cluster: Cluster) -> dict[str, object]:
        return {
            "scope": "test", "name": self.folder.name, "etcd3": {"hosts": cluster.endpoints},
            "restapi": {"listen": self.api, "connect_address": self.api}, "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {"ttl": TTL_SECONDS, "loop_wait": 2, "retry_timeout": 9}, "initdb": ["no-sync"]},
            "postgresql": {
                "listen": self.address, "connect_address": self.address, "data_dir": str(self.folder / "data"),
                "parameters": {"unix_socket_directories": ""}, "basebackup": [{"checkpoint": "fast"}, "no-sync"],
                "pg_hba": [f"host {database} all 127.0.0.1/32 md5" for database in ("all", "replication")],
                "authentication": {role: {"username": f"test_{role}", "password": PASSWORD}
                                   for role in ("superuser", "replication")}}}

    def has_role(self, role: str) -> bool:
        expect_equal(self.process.poll(), None, "the exit status of Patroni")
        return bool(request(self.api, "GET", f"/{role}"))

    def sql(self, statement: str) -> str:
        done = subprocess.run(["psql", "-XAtc", statement, f"postgresql://test_superuser@{self.address}/postgres"],
                              env=os.environ | {"PGPASSWORD": PASSWORD}, capture_output=True, text=True, timeout=30)
        return (done.stdout + done.stderr).strip()

    def close(self) -> None:
        """Like a crash: Patroni cannot release its key."""
        if self.process.returncode is None:
            end(self.process)
        pid_file = self.folder / "data" / "postmaster.pid"
        with suppress(FileNotFoundError, ProcessLookupError):
            os.kill(abs(int(pid_file.read_text().split()[0])), signal.SIGQUIT)  # negative during initdb
            wait_until(lambda: not pid_file.exists(), 30, "PostgreSQL exits")


def fail_over(cluster: Cluster, primary: Database, replica: Database) -> None:
    expect_equal(primary.sql("create table t as select 1 as n"), "SELECT 1", "a write")
    wait_until(lambda: replica.sql("table t") == "1", 60, "the row is replicated", every=0.5)
    say(f"{primary.folder.name} is the primary")

    cluster.kill(cluster.leader())  # only once: every election restarts the TTLs, which would hide lost renewals
    deadline = time.monotonic() + TTL_SECONDS + 5
    while time.monotonic() < deadline:
        time.sleep(1)
        expect(primary.has_role("primary") and replica.has_role("replica"), "the roles changed with the store's leader")
    say("it kept its lease after the store's leader was killed")

    primary.close()
    crashed = time.monotonic()
    wait_until(lambda: replica.has_role("primary"), 3 * TTL_SECONDS, "the replica is promoted", every=0.5)
    expect(time.monotonic() - crashed > TTL_SECONDS / 2, "the replica was promoted before the lease expired")
    wait_until(lambda: replica.sql("update t set n = 2") == "UPDATE 1", 30, "the new primary writes", every=0.5)
    say(f"{replica.folder.name} took over after its crash")


def patroni(options: Namespace) -> None:
    options.work.chmod(0o711)
    with (Cluster(options.server, options.work) as cluster,
          closing(Database(cluster, options.work / "one")) as one,
          closing(Database(cluster, options.work / "two")) as two):
        roles = wait_until(lambda: [(a, b) for a, b in ((one, two), (two, one))
                                    if a.has_role("primary") and b.has_role("replica")],
                           180, "Patroni has a primary and a replica", every=0.5)
        fail_over(cluster, *roles[0])
