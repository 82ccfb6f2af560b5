# SPDX-License-Identifier: BSL-1.0
"""TLS on synod-etcd's client port."""

import contextlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import time
import unittest

import etcd_http2 as h2
from etcd_fixture import EtcdTest
from server_support import PATIENCE, eventually


@unittest.skipUnless(shutil.which("openssl"), "needs openssl")
class Tls(EtcdTest):
    def issue(self, name: str, *, is_root: bool = False) -> None:
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
        command += f" -subj /CN={name} -keyout {name}.key -out {name}.pem"
        if not is_root:
            command += " -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1"
            command += " -addext extendedKeyUsage=clientAuth"
            command += ",serverAuth" if name == "node" else ""
        subprocess.run(
            command.split(), cwd=self.folder, check=True, capture_output=True
        )

    def serve(self, *options: object) -> None:
        for name in ("ca", "stranger", "node", "client"):
            self.issue(name, is_root=name in ("ca", "stranger"))
        files = {"certificate": "node.pem", "key": "node.key", "authorities": "ca.pem"}
        flags = [f"--tls-{kind}={self.folder / name}" for kind, name in files.items()]
        self.node = self.member(*options, *flags)
        self.node.start()
        eventually(lambda: b" 200 " in self.get(self.dial(), "/readyz"))

    def serve_with_variables(self, *options: str, **files: str) -> None:
        for name in ("ca", "stranger", "node", "client"):
            self.issue(name, is_root=name in ("ca", "stranger"))
        self.node = node = self.member()
        files |= {"ETCD_CERT_FILE": "node.pem", "ETCD_KEY_FILE": "node.key"}
        words = ["--id", 1, "--peers", node.peers, "--data", node.data]
        paths = {name: self.folder / file for name, file in files.items()}
        node.spawn_with(*words, "--listen", node.listen, *options, **paths)
        node.wait_for("ready:")

    def dial(
        self,
        name: str = "client",
        protocols: str = "",
        version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3,
    ) -> ssl.SSLSocket:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.maximum_version = version
        context.load_verify_locations(self.folder / "ca.pem")
        if protocols:
            context.set_alpn_protocols(protocols.split())
        if name:
            context.load_cert_chain(
                self.folder / f"{name}.pem", self.folder / f"{name}.key"
            )
        plain = socket.create_connection(("127.0.0.1", self.node.port), PATIENCE)
        secure = context.wrap_socket(plain, server_hostname="127.0.0.1")
        self.addCleanup(secure.close)
        return secure

    def get(self, connected: socket.socket, path: str = "/version") -> bytes:
        connected.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        with connected.makefile("rb") as reader:
            return reader.read()

    def resume(self, earlier: ssl.SSLSocket, port: int = 0) -> ssl.SSLSocket:
        """Offers the session of a connection."""
        plain = socket.create_connection(("127.0.0.1", port or self.node.port), PATIENCE)
        secure = earlier.context.wrap_socket(
            plain, server_hostname="127.0.0.1", session=earlier.session
        )
        self.addCleanup(secure.close)
        return secure

    def used(self, secure: ssl.SSLSocket) -> ssl.SSLSocket:
        """The ticket arrives with the first response."""
        secure.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n")
        self.assertIn(b" 200 ", secure.recv(4096))
        self.assertTrue(secure.session.has_ticket)
        return secure

    def assert_new_authorities_end_the_session(self, secure: ssl.SSLSocket) -> None:
        both = [(self.folder / name).read_text() for name in ("ca.pem", "stranger.pem")]
        (self.folder / "next.pem").write_text("".join(both))
        (self.folder / "next.pem").replace(self.folder / "ca.pem")
        self.node.process.send_signal(signal.SIGHUP)
        eventually(lambda: not self.used(self.resume(secure)).session_reused)

    def test_sessions_outlast_a_restart_but_not_the_authorities(self) -> None:
        self.serve()
        second = self.used(self.resume(self.used(self.dial())))
        self.assertTrue(second.session_reused)
        self.node.kill()
        self.node.start()
        third = self.used(self.resume(second))
        self.assertTrue(third.session_reused)
        self.assert_new_authorities_end_the_session(third)

    def test_sessions_resume_with_etcd_variables(self) -> None:
        self.serve_with_variables(ETCD_TRUSTED_CA_FILE="ca.pem")
        second = self.used(self.resume(self.used(self.dial())))
        self.assertTrue(second.session_reused)
        self.assert_new_authorities_end_the_session(second)

    def test_a_clients_ticket_is_useless_on_the_peer_port(self) -> None:
        self.serve()
        peer_port = int(self.node.peers.rpartition(":")[2])
        secure = self.resume(self.used(self.dial()), peer_port)
        self.assertFalse(secure.session_reused)
        with contextlib.suppress(ssl.SSLError, ConnectionResetError):
            self.assertEqual(secure.recv(1), b"")

    def test_both_protocols_on_both_versions(self) -> None:
        self.serve()
        value = bytes(range(256)) * 4096
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            self.assertIn(
                b"etcdserver", self.get(self.dial("client", "http/1.1", version))
            )
            secure = self.dial("client", "http/1.1 h2", version)
            self.assertEqual(secure.selected_alpn_protocol(), "h2")
            with contextlib.closing(h2.Client(secure)) as client:
                self.assertEqual(
                    client.call(h2.PUT, h2.message(b"k", value)).status[0], 0
                )
                for stream in [
                    client.start(h2.RANGE, h2.message(b"k")) for _ in range(12)
                ]:
                    self.assertTrue(value in client.result(stream).body)
        self.assertRaises(ssl.SSLError, self.dial, protocols="smtp")

    def test_clients_need_a_trusted_certificate(self) -> None:
        self.serve()
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            for name in ("", "stranger"):
                with self.assertRaises(ssl.SSLError):
                    self.get(self.dial(name, version=version))
        self.node.wait_for("no certificate")
        with socket.create_connection(("127.0.0.1", self.node.port), PATIENCE) as plain:
            self.assertEqual(self.get(plain)[:1], b"\x15")  # an alert

    def test_tls_1_3_can_be_required(self) -> None:
        for serve in self.serve, self.serve_with_variables:
            with self.subTest(serve.__name__):
                serve("--tls-min-version", "TLS1.3")
                self.assertIn(b"etcdserver", self.get(self.dial(version=ssl.TLSVersion.TLSv1_3)))
                with self.assertRaises(ssl.SSLError):
                    self.get(self.dial(version=ssl.TLSVersion.TLSv1_2))

    def test_certificates_can_be_optional(self) -> None:
        self.serve("--client-cert-auth", "false")
        self.assertIn(b"etcdserver", self.get(self.dial("")))
        with self.assertRaises(ssl.SSLError):
            self.get(self.dial("stranger"))

    def test_etcd_variables_turn_tls_on(self) -> None:
        self.serve_with_variables()
        before = self.dial("")
        for name in ("", "stranger"):
            self.assertIn(b"etcdserver", self.get(self.dial(name)))
        with socket.create_connection(("127.0.0.1", self.node.port), PATIENCE) as plain:
            self.assertEqual(self.get(plain)[:1], b"\x15")  # an alert
        self.issue("node")
        self.node.process.send_signal(signal.SIGHUP)
        self.node.wait_for("reloaded the TLS files for clients")
        self.assertNotEqual(before.getpeercert(), self.dial("").getpeercert())

    def metric(self, name: str) -> int:
        found = re.search(rf"(?m)^synod_{name} (\d+)$", self.get(self.dial(), "/metrics").decode())
        return int(found[1])

    def test_the_client_port_has_the_metrics_of_every_certificate(self) -> None:
        for serve, prefix in (self.serve, ""), (self.serve_with_variables, "client_"):
            with self.subTest(prefix):
                serve()
                days = (self.metric(f"{prefix}certificate_expiry_timestamp_seconds") - time.time()) / 86400
                self.assertAlmostEqual(days, 30, delta=1)
                reloaded = f"{prefix}certificates_last_reload_successful"
                self.assertEqual(self.metric(reloaded), 1)
                (self.folder / "node.pem").write_text("-----BEGIN CERTIFICATE-----\n")
                self.node.process.send_signal(signal.SIGHUP)
                eventually(lambda name=reloaded: self.metric(name) == 0)

    def test_an_authority_makes_certificates_mandatory(self) -> None:
        self.serve_with_variables(ETCD_TRUSTED_CA_FILE="ca.pem")
        self.assertIn(b"etcdserver", self.get(self.dial()))
        for name in ("", "stranger"):
            with self.assertRaises(ssl.SSLError):
                self.get(self.dial(name))

    def test_renewal_keeps_open_connections(self) -> None:
        self.serve()
        before = self.dial()
        self.issue("node")
        after = self.dial(protocols="h2")
        self.assertNotEqual(before.getpeercert(), after.getpeercert())
        self.assertEqual(after.selected_alpn_protocol(), "h2")
        self.assertIn(b"etcdserver", self.get(before))

    def test_etcdctl(self) -> None:
        self.serve()
        self.node.endpoint = "https://" + self.node.endpoint
        files = {"cacert": "ca.pem", "cert": "client.pem", "key": "client.key"}
        flags = [f"--{kind}={self.folder / name}" for kind, name in files.items()]
        self.assertEqual(self.node.etcdctl(*flags, "put", "k", "v").stdout, "OK\n")
