# SPDX-License-Identifier: BSL-1.0
"""synod-etcd-import, from a real etcd."""

import contextlib
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable
from typing import Any

from etcd_fixture import EtcdTest, Member, b64
from server_support import PATIENCE, eventually, free_ports

TOOL = pathlib.Path(__file__).resolve().parents[3] / "apps/etcd/synod-etcd-import"
ALL = {"key": b64("\0"), "range_end": b64("\0")}


def contents(node: Member) -> object:
    found = node.call("/kv/range", **ALL)
    return found["header"]["revision"], found.get("kvs")


def is_serving(node: Member) -> bool:
    with contextlib.suppress(OSError):
        return "header" in node.call("/kv/range", **ALL, count_only=True)
    return False


def watch(node: Member, start: int) -> dict[str, Any]:
    """The first response after the watch has been created."""
    with contextlib.closing(node.connect()) as connection:
        connection.request(
            "POST",
            "/v3/watch",
            json.dumps({"create_request": {**ALL, "start_revision": start}}),
        )
        stream = connection.getresponse()
        stream.readline()
        return dict(json.loads(stream.readline())["result"])


@unittest.skipUnless(shutil.which("etcd"), "needs etcd")
class MigrationTest(EtcdTest):
    def start_etcd(self, *options: str, more_urls: str = "") -> Member:
        node = self.member()
        peer, client = (
            f"http://127.0.0.1:{free_ports(1)[0]}",
            f"http://{node.endpoint}{more_urls}",
        )
        words = f"""etcd --listen-client-urls {client} --advertise-client-urls {client}
            --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster default={peer}
            --heartbeat-interval 10 --election-timeout 100 --max-txn-ops 5000 --bcrypt-cost 4""".split()
        with node.log_file.open("w") as log:
            node.process = subprocess.Popen(
                [*words, "--data-dir", node.data, *options], stderr=log, cwd=self.folder
            )
        eventually(lambda: is_serving(node))
        return node

    def migrate(
        self, source: Member | str, target: Member | str, *more: str, error: str = ""
    ) -> None:
        urls = [
            n if isinstance(n, str) else f"http://{n.endpoint}"
            for n in (source, target)
        ]
        done = subprocess.run(
            [
                sys.executable,
                TOOL,
                "--source",
                urls[0],
                "--target",
                urls[1],
                "--quiet-seconds=0",
                *more,
            ],
            env={**os.environ, "ETCDCTL_PASSWORD": "secret"},
            cwd=self.folder,
            capture_output=True,
            text=True,
            timeout=4 * PATIENCE,
            check=False,
        )
        self.assertEqual(done.returncode, 1 if error else 0, done.stderr)
        self.assertIn(error, done.stderr)
        self.assertNotIn("Traceback", done.stderr)

    def proxy(
        self, target: Member, on_keys: Callable[[list[dict[str, str]]], object]
    ) -> str:
        """A URL for the target that shows each batch of keys to `on_keys` first."""

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                request = json.loads(
                    self.rfile.read(int(self.headers["Content-Length"]))
                )
                if "kvs" in request:
                    on_keys(request["kvs"])
                status, body = target.http(self.path, json.dumps(request))
                self.send_response_only(status)
                self.end_headers()
                self.wfile.write(body.encode())

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def test_keeps_keys_revisions_and_leases(self) -> None:
        source = self.start_etcd()
        leader, target, other = self.start_cluster()
        source.call(
            "/kv/txn",
            success=[
                {"request_put": {"key": b64(n.to_bytes(2, "big"))}} for n in range(2100)
            ],
        )
        for lease in (-7, 8):
            source.call("/lease/grant", ID=lease, TTL=600)
        source.put("\0", "first")
        source.put("\0", "second", lease=-7)
        source.put("large", bytes(range(256)) * 6143)
        source.call("/kv/deleterange", key=b64("\1\1"))
        self.migrate(source, target)
        leader.kill()
        eventually(lambda: is_serving(other))
        self.assertTrue(contents(other) == contents(source))
        self.assertEqual(other.call("/lease/timetolive", ID=8)["grantedTTL"], "600")
        self.assertIn(
            "compacted", other.call("/kv/range", **ALL, revision=5)["message"]
        )
        self.assertEqual(watch(other, 6)["compact_revision"], "7")
        other.call("/lease/revoke", ID=-7)
        deletion = {"type": "DELETE", "kv": {"key": b64("\0"), "mod_revision": "7"}}
        self.assertEqual(watch(other, 7)["events"], [deletion])
        self.assertEqual(other.get("\0", revision=6), "second")
        self.migrate(source, target, error="not empty")
        self.assertTrue(is_serving(target))

    def test_a_failed_import_is_not_served_and_can_be_repeated(self) -> None:
        source, target = self.start_etcd(), self.start()
        for key in "abc":
            source.put(key, "v")
        faults = {
            "copy differs": lambda keys: keys[1].update(value=b64("w")),
            "not the one in progress": lambda _: target.call(
                "/synod/import", step="BEGIN", revision=9
            ),
            "1 new leases": lambda _: source.call("/lease/grant", ID=1, TTL=600),
            "revision 4 to 5": lambda _: source.call("/kv/deleterange", key=b64("a")),
        }
        for error, fault in faults.items():
            self.migrate(source, self.proxy(target, fault), error=error)
        target.stop()
        target.start()
        key = {"key": b64("b")}
        for response in (
            target.put("x", "v"),
            target.call("/kv/range", **key),
            target.call("/kv/range", **key, serializable=True),
            target.call("/kv/txn", success=[{"request_range": key}]),
            target.call("/lease/grant", TTL=60),
            target.call("/lease/timetolive", ID=1),
            target.call("/lease/leases"),
        ):
            self.assertIn("import is incomplete", response.get("message", ""))
        self.migrate(source, target)
        self.assertEqual(contents(target), contents(source))

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_tls_and_password(self) -> None:
        command = (
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=test "
            "-keyout key -out pem -addext subjectAltName=IP:127.0.0.1"
        )
        subprocess.run(
            command.split(), cwd=self.folder, capture_output=True, check=True
        )
        url = f"https://127.0.0.1:{free_ports(1)[0]}"
        tls = (
            "--cert-file=pem",
            "--key-file=key",
            "--trusted-ca-file=pem",
            "--client-cert-auth",
        )
        source, target = self.start_etcd(*tls, more_urls="," + url), self.start()
        source.put("k", "v")
        source.call("/auth/user/add", name="root", password="secret")
        source.call("/auth/role/add", name="root")
        source.call("/auth/user/grant", user="root", role="root")
        source.call("/auth/enable")
        files = ("--source-cacert=pem", "--source-cert=pem", "--source-key=key")
        self.migrate(url, target, error="CERTIFICATE_VERIFY_FAILED")
        for options in (files, ("--source-user=root",)):
            self.migrate(url, target, *options, error="--drop-authentication")
        files += ("--drop-authentication",)
        self.migrate(
            url, target, *files, "--source-user=nobody", error="authentication failed"
        )
        self.migrate(url, target, *files, "--source-user=root")
        self.assertEqual(target.get("k"), "v")


class ImportMethodTest(EtcdTest):
    def test_an_invalid_batch_adds_nothing(self) -> None:
        node = self.start()
        for revision in (0, 2**63 - 1):
            self.assertEqual(
                node.call("/synod/import", step="BEGIN", revision=str(revision))[
                    "code"
                ],
                3,
            )
        token = node.call("/synod/import", step="BEGIN", revision=5)["token"]

        def code(step: str, **request: object) -> object:
            return node.call("/synod/import", step=step, token=token, **request).get(
                "code", 0
            )

        first = {"key": b64("a"), "create_revision": 2, "mod_revision": 3, "version": 2}
        second = {**first, "key": b64("b")}
        for wrong in (
            first,
            {"key": ""},
            {"version": 0},
            {"mod_revision": 6},
            {"create_revision": 4},
            {"lease": 1},
        ):
            self.assertNotEqual(code("ADD", kvs=[first, {**second, **wrong}]), 0, wrong)
        for lease in ({"ID": 1}, {"TTL": 5}):
            self.assertNotEqual(code("ADD", kvs=[first], leases=[lease]), 0, lease)
        self.assertEqual(code("ADD", kvs=[first, second]), 0)
        self.assertEqual([code("FINISH", key_count=n) for n in (3, 2, 2)], [9, 0, 9])


if __name__ == "__main__":
    unittest.main()
