# SPDX-License-Identifier: BSL-1.0
"""A real kube-apiserver stores its objects in three nodes."""

import json
import secrets
import ssl
import subprocess
from argparse import Namespace
from contextlib import suppress
from http.client import HTTPResponse, HTTPSConnection
from typing import Any

from harness.outcome import expect_equal, say, wait_until
from harness.processes import end, free_ports, spawn
from servers import Cluster

MAPS = "/api/v1/namespaces/default/configmaps"


class ApiServer:
    def __init__(self, cluster: Cluster) -> None:
        key, certificate, tokens = (cluster.folder / name for name in ("key.pem", "certificate.pem", "tokens.csv"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=apiserver", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=certificate)
        self.port, self.token = free_ports(1)[0], secrets.token_hex()
        tokens.write_text(f"{self.token},test,test\n")
        flags = {"etcd-servers": ",".join(f"http://{endpoint}" for endpoint in cluster.endpoints),
                 "watch-cache": "false",  # so that pages and watches reach the store
                 "bind-address": "127.0.0.1", "advertise-address": "127.0.0.1", "secure-port": self.port,
                 "endpoint-reconciler-type": "none", "token-auth-file": tokens,
                 "tls-cert-file": certificate, "tls-private-key-file": key, "service-account-issuer": "test",
                 "service-account-key-file": key, "service-account-signing-key-file": key}
        self.process = spawn(["kube-apiserver", *(f"--{name}={value}" for name, value in flags.items())],
                             cluster.folder / "kube-apiserver.log")

    def open(self, method: str, path: str, body: object = None) -> HTTPResponse:
        connection = HTTPSConnection("127.0.0.1", self.port, timeout=60, context=self.tls)
        connection.request(method, path, None if body is None else json.dumps(body),
                           {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
        return connection.getresponse()

    def call(self, method: str, path: str, body: object = None, status: int = 200) -> Any:
        with self.open(method, path, body) as response:
            result = json.load(response)
        expect_equal(response.status, status, f"{method} {path} returned {result}")
        return result

    def is_ready(self) -> bool:
        expect_equal(self.process.poll(), None, "the exit status of kube-apiserver")
        with suppress(OSError):
            return all(self.open("GET", path).status == 200 for path in ("/readyz", "/api/v1/namespaces/default"))
        return False


def objects_survive_failover(cluster: Cluster, api: ApiServer) -> None:
    wait_until(api.is_ready, 180, "kube-apiserver is ready", every=0.5)
    created = [api.call("POST", MAPS, {"metadata": {"name": name}}, 201) for name in "abc"]
    page = api.call("GET", f"{MAPS}?limit=1")["metadata"]
    with api.open("GET", f"{MAPS}?watch=1&resourceVersion={page['resourceVersion']}") as events:
        cluster.kill(cluster.leader())
        cluster.leader()
        api.call("PUT", f"{MAPS}/b", created[1] | {"data": {"writer": "first"}})
        api.call("PUT", f"{MAPS}/b", created[1] | {"data": {"writer": "stale"}}, 409)
        api.call("DELETE", f"{MAPS}/c")
        expect_equal([json.loads(events.readline())["type"] for _ in range(2)], ["MODIFIED", "DELETED"], "events")
    rest = api.call("GET", f"{MAPS}?limit=5&continue={page['continue']}")["items"]
    expect_equal([item["metadata"] for item in rest], [item["metadata"] for item in created[1:]], "the second page")
    say("a watch, a paged list and a conflict span the loss of the leader")


def kubernetes(options: Namespace) -> None:
    with Cluster(options.server, options.work) as cluster:
        if options.script:
            subprocess.run(["bash", options.script, cluster.endpoints[cluster.leader() - 1]], check=True)
            return
        api = ApiServer(cluster)
        try:
            objects_survive_failover(cluster, api)
        finally:
            end(api.process)
