# SPDX-License-Identifier: BSL-1.0
"""The shipped alert rules, on the metrics that each server has during real faults."""

import json
import re
import shutil
import socket
import subprocess
import time
import unittest
import urllib.request

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, ROOT, eventually, free_ports

RULES = ROOT / "apps/coordinator/synod-alerts.yml"
MINUTES = 20
NODES = (1, 2, 3)
UNREACHABLE = {"up": 0}
ON_TEMPORARY_DISKS = {"SynodDiskNearlyFull"}


def scrape(address):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(f"http://{address}/metrics", timeout=PATIENCE) as response:
            text = response.read().decode()
    except OSError:
        return UNREACHABLE
    return {"up": 1} | {name: float(value) for name, value in re.findall(r"(?m)^(synod_.*) (\S+)$", text)}


def series_of(instance, before, after):
    """Two minutes of `before`, and then `after`. The rules' clock begins at 0."""
    for series in before.keys() | after.keys():
        name, _, labels = series.removesuffix("}").partition("{")
        shift = time.time() if name.endswith("_timestamp_seconds") else 0
        samples = [before] * 2 + [after] * MINUTES
        yield {"series": f'{name}{{job="c",instance="{instance}",{labels}}}',
               "values": " ".join(str(each[series] - shift) if series in each else "stale" for each in samples)}


class AlertsTest(CoordinatorTest):
    program = ""

    def setUp(self):
        super().setUp()
        for tool in ("promtool", BIN / self.program):
            if not shutil.which(tool):
                self.skipTest(f"needs {tool}")

    def ports(self):
        """The addresses of all nodes, for each port that serves metrics."""
        return [self.status]

    def start_node(self, id, peers, *options):
        return self.spawn(BIN / self.program, "--id", id, "--data", id, "--listen", self.clients[id], "--status", self.status[id],
                          "--peers", ",".join(f"{each}={self.peers[each]}" for each in peers), *options,
                          stderr=subprocess.DEVNULL)

    def start_cluster(self):
        """Returns the leader and the followers."""
        self.nodes = {id: self.start_node(id, NODES) for id in NODES}
        eventually(lambda: all(scrape(self.status[id]).get("synod_ready") for id in NODES))
        self.healthy = [{id: scrape(port[id]) for id in NODES} for port in self.ports()]
        leader = int(scrape(self.status[1])["synod_leader"])
        return leader, [id for id in NODES if id != leader]

    def firing(self, before, after):
        inputs = [each for id in before for each in series_of(id, before[id], after.get(id, {}))]
        check = {"expr": 'ALERTS{alertstate="firing"}', "eval_time": f"{MINUTES}m", "exp_samples": []}
        replay = {"rule_files": [str(RULES)], "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}]}
        (self.folder / "replay.yml").write_text(json.dumps(replay))
        done = subprocess.run(["promtool", "test", "rules", self.folder / "replay.yml"], capture_output=True, text=True, check=False)
        names = set(re.findall(r'alertname="(\w+)"', done.stdout + done.stderr))
        self.assertEqual(done.returncode != 0, bool(names), done.stdout + done.stderr)
        return names - ON_TEMPORARY_DISKS

    def expect(self, *alerts):
        """On every port, once the nodes have noticed the fault. Returns all that fire on the last."""
        deadline = time.monotonic() + PATIENCE
        for port, before in zip(self.ports(), self.healthy, strict=True):
            while not (fired := self.firing(before, {id: scrape(port[id]) for id in NODES})).issuperset(alerts):
                self.assertLess(time.monotonic(), deadline, f"{port[1]}: only {fired} of {alerts}")
                time.sleep(1)
        return fired

    def send(self, id, request):
        host, port = self.clients[id].split(":")
        self.enterContext(socket.create_connection((host, int(port)))).sendall(request)

    def hang_disk(self, id):
        calls = "fsync,fdatasync,pwrite64,pwritev"
        tracer = self.spawn("strace", "-f", "-p", self.nodes[id].pid, "-o", "/dev/null", f"--trace={calls}",
                            f"--inject={calls}:delay_enter=600s", stderr=subprocess.PIPE)
        if "attached" not in (line := tracer.stderr.readline()):
            self.skipTest(f"needs to trace a process: {line}")

    def expect_expiry(self, *options):
        """`pem` has a week left, `lasting.pem` a year, and `both.pem` has the two."""
        for prefix, days in ("", 7), ("lasting.", 365):
            command = f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days {days} -subj /CN={prefix}node"
            subprocess.run(["openssl", *command.split(), "-keyout", f"{prefix}key", "-out", f"{prefix}pem",
                            "-addext", "extendedKeyUsage=serverAuth,clientAuth"], cwd=self.folder, capture_output=True, check=True)
        (self.folder / "both.pem").write_text((self.folder / "pem").read_text() + (self.folder / "lasting.pem").read_text())
        self.start_node(1, (1,), "--bootstrap", "majority", *options)
        eventually(lambda: scrape(self.status[1]).get("synod_ready"))
        now = {1: scrape(self.status[1])}
        self.assertEqual(self.firing(now, now), {"SynodCertificateExpires"})


class EveryServer:
    def test_nodes_die_one_by_one(self):
        leader, followers = self.start_cluster()
        for before in self.healthy:
            self.assertEqual(self.firing(before, before), set())
        self.nodes[followers[0]].kill()
        self.assertEqual(self.expect("SynodMemberDown"), {"SynodMemberDown", "SynodScrapeFails"})
        self.nodes[followers[1]].kill()
        self.expect("SynodNoLeader", "SynodNotReady")
        self.nodes[leader].kill()
        self.expect("SynodClusterDown")
        for before in self.healthy:
            self.assertEqual(self.firing(before, {}), {"SynodClusterDown"}, "the targets have vanished")

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_the_disks_of_both_followers_hang(self):
        leader, followers = self.start_cluster()
        for id in followers:
            self.hang_disk(id)
        self.begin_write(leader)
        self.expect("SynodWritesStalled", "SynodNotReady")

    def test_the_certificate_of_a_node_expires(self):
        self.expect_expiry("--tls-certificate", "pem", "--tls-key", "key", "--tls-authorities", "pem")

    def test_the_authority_of_clients_expires(self):
        self.expect_expiry("--tls-certificate", "lasting.pem", "--tls-key", "lasting.key", "--tls-authorities", "both.pem")


class Server(EveryServer, AlertsTest):
    program = "synod-server"

    def begin_write(self, id):
        self.send(id, b"SET key value\r\n")


class Coordinator(EveryServer, AlertsTest):
    program = "synod-coordinator"

    def begin_write(self, id):
        self.environment["SYNOD_SERVERS"] = self.clients[id]
        self.spawn(BIN / "synodctl", "queues", "produce", "topic", "body", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def test_a_seal_stays(self):
        leader, _ = self.start_cluster()
        self.ctl("--servers", self.clients[leader], "--yes", "backup", "--final", self.folder / "final.backup")
        self.expect("SynodSealed")


class Etcd(EveryServer, AlertsTest):
    program = "synod-etcd"

    def setUp(self):
        super().setUp()
        self.metrics = {id: f"127.0.0.1:{port}" for id, port in zip(NODES, free_ports(3), strict=True)}

    def ports(self):
        return [self.clients, self.metrics, self.status]

    def start_node(self, id, peers, *options):
        return super().start_node(id, peers, "--listen-metrics-urls", f"http://{self.metrics[id]}", *options)

    def begin_write(self, id):
        body = '{"key": "YQ==", "value": "YQ=="}'
        self.send(id, f"POST /v3/kv/put HTTP/1.1\r\nHost: {self.clients[id]}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def test_the_certificate_for_clients_expires(self):
        self.environment |= {"ETCD_CERT_FILE": "pem", "ETCD_KEY_FILE": "key"}
        self.expect_expiry()

    def test_the_trusted_authority_expires(self):
        self.environment |= {"ETCD_CERT_FILE": "lasting.pem", "ETCD_KEY_FILE": "lasting.key", "ETCD_TRUSTED_CA_FILE": "pem"}
        self.expect_expiry()
