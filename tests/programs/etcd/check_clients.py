# SPDX-License-Identifier: BSL-1.0
"""clientv3's recipes and etcdctl, while leaders are killed and restarted."""

import json
import subprocess
from argparse import Namespace
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from harness.outcome import expect, expect_equal, say, wait_until
from harness.processes import end, spawn
from servers import Cluster


def recipes(cluster: Cluster, kills: int) -> None:
    def advance(event: str) -> None:
        expect(process.poll() is None, "an invariant of clientv3's recipes failed")
        print(file=process.stdin, flush=True)
        totals = process.stdout.readline()
        expect(totals.endswith("\n"), "an invariant of clientv3's recipes failed")
        say(f"{event}:{totals.rstrip()}")

    with subprocess.Popen(["clients", *cluster.endpoints], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as process:
        try:
            advance("started")
            for _ in range(kills):
                cluster.kill(leader := cluster.leader())
                advance(f"killed leader {leader + 1}")
                cluster.start(leader)
            for action in (cluster.kill, cluster.start):
                for node in range(3):
                    action(node)
            cluster.leader()
            advance("killed and restarted all")
            process.stdin.close()
            expect(process.wait(120) == 0, "the final state is wrong")
        finally:
            process.kill()


class Etcdctl:
    def __init__(self, cluster: Cluster) -> None:
        self.folder = cluster.folder
        self.command = ["etcdctl", "--endpoints", ",".join(cluster.endpoints), "--command-timeout=20s"]

    def __call__(self, arguments: str, text: str = "") -> str:
        return subprocess.check_output(self.command + arguments.split(), input=text, text=True, timeout=60).strip()

    @contextmanager
    def background(self, arguments: str) -> Iterator[Path]:
        output = self.folder / f"{arguments}.log"
        process = spawn(self.command + arguments.split(), output)
        try:
            yield output
        finally:
            end(process, timeout=10)


def await_output(output: Path, text: str) -> None:
    wait_until(lambda: text in output.read_text(), 30, f"etcdctl {output.stem} prints {text!r}")


def keys_and_leases(cluster: Cluster, ctl: Etcdctl) -> None:
    lease = ctl("lease grant 600").split()[1]
    revision = json.loads(ctl(f"put k one --lease {lease} -w json"))["header"]["revision"]
    with ctl.background(f"watch k --rev {revision}") as events:
        await_output(events, "one")
        cluster.kill(leader := cluster.leader())
        cluster.leader()
        expect_equal(ctl("txn", 'value("k") = "one"\n\nput k two --ignore-lease\n\n\n').split(), ["SUCCESS", "OK"], "txn")
        expect_equal(ctl(f"get k --rev {revision}"), "k\none", "an old revision")
        expect("TTL(600)" in ctl(f"lease keep-alive --once {lease}"), "the lease was not renewed")
        expect("keys([k])" in ctl(f"lease timetolive --keys {lease}"), "the lease has lost its key")
        ctl(f"lease revoke {lease}")
        await_output(events, "PUT\nk\ntwo\nDELETE\nk\n")
    cluster.start(leader)
    cluster.leader()
    expect_equal(ctl("del k"), "0", "keys left by a revoked lease")
    ctl(f"compact {revision + 1} --physical")


def handover(cluster: Cluster, ctl: Etcdctl, first: str, second: str) -> None:
    """Both commands queue for the name `turn`, and print their key when they get it."""
    with ExitStack() as holding:
        await_output(holding.enter_context(ctl.background(first)), "turn/")
        with ctl.background(second) as waiter:
            wait_until(lambda: len(ctl("get turn/ --prefix --keys-only").split()) == 2, 30, "a waiter", every=0.2)
            cluster.kill(leader := cluster.leader())
            cluster.start(leader)
            cluster.leader()
            expect("turn/" not in waiter.read_text(), f"'{second}' did not wait")
            holding.close()
            await_output(waiter, "turn/")


def maintenance(cluster: Cluster, ctl: Etcdctl) -> None:
    members = json.loads(ctl("member list -w json"))["members"]
    ids = {url.removeprefix("http://"): member["ID"] for member in members for url in member.get("clientURLs", [])}
    expect_equal(sorted(ids), sorted(cluster.endpoints), "the members' client URLs")
    for command in ("endpoint health --cluster", "endpoint status --cluster -w table", "defrag"):
        ctl(command)
    expect_equal(ctl("alarm list"), "", "alarms")
    successor = (cluster.leader() + 1) % 3
    ctl(f"move-leader {ids[cluster.endpoints[successor]]:x}")
    expect_equal(cluster.leader(), successor, "the leader after move-leader")


def clients(options: Namespace) -> None:
    with Cluster(options.server, options.work) as cluster:
        recipes(cluster, options.kills)
        ctl = Etcdctl(cluster)
        keys_and_leases(cluster, ctl)
        handover(cluster, ctl, "lock turn --ttl 60", "lock turn --ttl 61")
        handover(cluster, ctl, "elect turn one", "elect turn two")
        maintenance(cluster, ctl)
        say("etcdctl: keys, leases, watch, lock, elect and maintenance")
