# SPDX-License-Identifier: BSL-1.0
"""The nodes of a soak, their certificates, and the operator's tool."""

import shutil
import socket
import subprocess
import uuid

from cases.tls import NODE, make_authority, sign
from harness.processes import free_ports
from links import PeerLinks
from nodes import Node, eventually, expect

SHARDS = 4


class Member(Node):
    def __init__(self, cluster, number, contacts):
        super().__init__(cluster, number)
        listen_port, client_port = free_ports(2)
        self.peer = ("127.0.0.1", listen_port)
        self.client_address = f"127.0.0.1:{client_port}"
        self.peers = [*contacts, self]
        self.joins = bool(contacts)
        self.proxy = cluster.links.listen_for(self)
        cluster.certify(f"node-{number}", NODE)

    def start(self, **options):
        """Each start draws its options."""
        draw = self.cluster.random
        super().start(peer_listen=f"{self.peer[0]}:{self.peer[1]}", clients=self.client_address, joins=int(self.joins),
                      snapshot_entries=draw.choice([50, 500, 10_000]), read_lease_ms=draw.choice([0, 0, 500]),
                      snapshot_bytes_per_second=draw.choice([0, 0, 4 << 20]),
                      **self.cluster.credentials(f"node-{self.id}"), **options)

    def shut_down(self):
        self.process.communicate(timeout=120)
        status, self.process = self.process.returncode, None
        expect(status == 0, f"{self} exited with {status}")

    def discard(self):
        self.kill()
        self.proxy.shutdown(socket.SHUT_RDWR)
        shutil.rmtree(self.data, ignore_errors=True)


class Deployment:
    def __init__(self, kind, program, synodctl, folder, random):
        self.kind, self.program, self.synodctl, self.folder, self.random = kind, program, synodctl, folder, random
        self.options = {"cluster": uuid.uuid4().hex, "shards": SHARDS, "call_timeout_ms": 5000}
        self.links = PeerLinks(self)
        self.all_nodes = []
        make_authority(folder, "ca")
        for name in ("operator", "client"):
            self.certify(name, "clientAuth")
        self.members = [self.new_node() for _ in range(3)]
        for node in self.members:
            node.peers = list(self.members)

    def new_node(self, *contacts):
        self.all_nodes.append(Member(self, len(self.all_nodes) + 1, contacts))
        return self.all_nodes[-1]

    def node(self, number):
        return self.all_nodes[number - 1]

    def certify(self, name, purpose):
        sign(self.folder, "ca", name, purpose)

    def credentials(self, name):
        return {"certificate": self.folder / f"{name}.pem", "key": self.folder / f"{name}.key",
                "authorities": self.folder / "ca.pem"}

    def servers(self, nodes=None):
        return ",".join(node.client_address for node in nodes or self.members)

    def control(self, *words, through=None):
        """Runs synodctl. Returns its exit status and its output."""
        tls = [f"--tls-{name}={path}" for name, path in self.credentials("operator").items()]
        done = subprocess.run([self.synodctl, f"--servers={self.servers(through)}", f"--cluster={self.options['cluster']}",
                               *tls, "--yes", "--timeout=5s", *map(str, words)],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600, check=False)
        expect(done.returncode in (0, 1, 3), f"synodctl {words} exited with {done.returncode}: {done.stderr}")
        return done.returncode, done.stdout + done.stderr

    def heal(self):
        """Returns once every member is ready, without any call. Then each must serve one."""
        self.links.mend()
        for node in self.members:
            if not node.process:
                node.start()
        for node in self.members:
            node.wait_for(node.is_ready, "readiness")
        for node in self.members:
            node.insist("incr", "probe")

    def await_members(self):
        if self.kind == "plain":
            wanted = {"synod_voters": len(self.members), "synod_joining_nodes": 0, "synod_leaving_nodes": 0}
        else:
            wanted = {"synod_nodes": len(self.members), "synod_moves": 0}
        for node in self.members:
            eventually(lambda node=node: all(node.metric(name) == wanted[name] for name in wanted), f"{wanted} at {node}")
