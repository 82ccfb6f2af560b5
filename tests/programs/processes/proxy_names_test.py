# SPDX-License-Identifier: BSL-1.0
"""Host names with several or changing addresses. The proxy runs with a private /etc/hosts."""

import shutil
import signal
import subprocess

from proxy_support import OK, ProxyTest

MOUNTS = 'for f in hosts nsswitch.conf; do mount --bind "$0/$f" /etc/$f || exit; done; RESOLV_MULTI=on exec "$@"'


class Names(ProxyTest):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / "nsswitch.conf").write_text("hosts: files\n")
        self.resolve_to("127.0.0.1")
        self.wrapper = ["unshare", "-rm", "sh", "-c", MOUNTS, str(self.folder)]
        if not shutil.which("unshare") or subprocess.run([*self.wrapper, "true"], check=False).returncode:
            self.skipTest("needs user and mount namespaces")

    def resolve_to(self, *addresses: str, name: str = "app.test") -> None:
        (self.folder / "hosts").write_text("".join(f"{address} {name}\n" for address in addresses))

    def start_by_name(self, *options: str, name: str = "app.test") -> None:
        self.start("--backend", f"{name}:{self.backend.port}", *options, wrapper=self.wrapper)

    def test_every_address_is_tried(self) -> None:
        self.backend = self.start_backend("127.0.9.3")
        self.resolve_to("127.0.9.2", "127.0.9.3", "127.0.9.4")
        for mode in ([], ["--tcp"]):
            self.start_by_name("--attempts", "1", *mode)
            self.assertEqual(self.status(), 200)
            self.assertEqual(self.metric("backend_failures"), [0])

    def test_every_address_is_listened_on(self) -> None:
        self.resolve_to("127.0.9.2", "127.0.9.3")
        self.start("--listen", "app.test:0", wrapper=self.wrapper)
        self.connect("127.0.9.2")
        self.connect("127.0.9.3")

    def test_unreachable_backend_is_found_at_its_new_address(self) -> None:
        self.resolve_to("127.0.9.2")
        self.start_by_name("--tcp")
        self.assertEqual(self.connect().recv(1), b"")
        self.resolve_to("127.0.0.1")
        self.eventually(lambda: "now resolves to 127.0.0.1" in self.log())
        self.assertEqual(self.status(), 200)

    def test_new_address_ends_the_ejection_and_drops_pooled_connections(self) -> None:
        self.start_backend("127.0.9.2", self.backend.port)
        self.backend.response = OK.replace(b"200", b"500")
        self.start_by_name("--eject-after", "1", "--eject-for-ms", "600000")
        self.assertEqual(self.status(), 500)
        self.resolve_to("127.0.9.2")
        self.eventually(lambda: self.metric("backend_ejected") == [0])
        self.assertEqual(self.status(), 200)

    def test_unusable_result_keeps_the_previous_address(self) -> None:
        self.start_by_name("--listen", f"127.0.9.2:{self.backend.port}")
        self.resolve_to()
        self.process.send_signal(signal.SIGHUP)
        self.eventually(lambda: "keeping the previous addresses" in self.log())
        self.resolve_to("127.0.9.2")
        self.process.send_signal(signal.SIGHUP)
        self.eventually(lambda: "is the proxy itself" in self.log())
        link = self.connect("127.0.9.2")
        link.sendall(b"GET / HTTP/1.0\r\n\r\n")
        self.assertIn(b" 200 ", link.recv(100))

    def test_name_is_escaped(self) -> None:
        name = 'a"<b\\c'
        self.resolve_to("127.0.0.1", name=name)
        self.start_by_name(name=name)
        self.assertIn(r'{backend="a\"<b\\c:', self.page())
        self.assertNotIn("<b\\", self.page("/"))
