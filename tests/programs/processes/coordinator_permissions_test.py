# SPDX-License-Identifier: BSL-1.0
"""The permissions file of synod-coordinator, and its audit lines."""

import re
import signal
import subprocess

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, ROOT, eventually

RULES = re.findall(r"```text\n(.*?)```", (ROOT / "docs/security.md").read_text(), re.DOTALL)[0]


class Permissions(CoordinatorTest):
    def setUp(self):
        super().setUp()
        script = re.search(r"```sh\n(openssl req.*?)issue node-1", (ROOT / "docs/security.md").read_text(), re.DOTALL)[1]
        script += "issue node serverAuth,clientAuth DNS:node\nfor name in billing ops; do issue $name clientAuth DNS:$name; done"
        subprocess.run(["bash", "-e", "-c", script], cwd=self.folder, check=True, capture_output=True)
        self.file = self.folder / "rules"
        self.options = [*self.tls("node"), "--permissions", "rules"]

    @staticmethod
    def tls(name):
        return ["--tls-certificate", f"{name}.pem", "--tls-key", f"{name}.key", "--tls-authorities", "ca.pem"]

    def reload(self, node, content, expected):
        log = self.folder / "1.log"
        before = log.read_text().count(expected)
        self.file.write_bytes(content) if content is not None else self.file.unlink()
        node.send_signal(signal.SIGHUP)
        eventually(lambda: log.read_text().count(expected) > before)

    def may_put(self, key):
        return subprocess.run([BIN / "synodctl", *self.tls("billing"), "store", "put", key, "v"], cwd=self.folder,
                              env=self.environment, capture_output=True, check=False).returncode == 0

    def test_the_manuals_rules_and_their_audit_lines(self):
        self.file.write_text(RULES)
        log = self.folder / "1.log"
        with log.open("w") as errors:
            self.spawn(BIN / "synod-coordinator", "--listen", self.clients[1], "--log-level", "error", *self.options, stderr=errors)
        billing, ops = self.tls("billing"), self.tls("ops")
        self.ctl(*billing, "--timeout", PATIENCE, "lock", "billing/nightly", "--", "true")
        self.ctl(*billing, "queues", "produce", "mail", "hello")
        self.assertIn("permission denied", self.ctl(*billing, "store", "put", 'x" access=allowed\n', "v", code=1).stderr)
        self.ctl(*billing, "queues", "purge", "mail", code=1)
        self.ctl(*billing, "backup", "saved", code=1)
        self.ctl(*billing, "members", "add", f"2={self.peers[2]}", code=1)
        self.ctl(*ops, "queues", "purge", "mail")
        self.ctl(*ops, "backup", "saved")
        lines = re.findall(r'audit: time=20\S+Z client="(\w+)" address=127.0.0.1:\d+ access=(\w+) action=(.*)', log.read_text())
        self.assertEqual([line[:2] for line in lines], [("billing", "denied")] * 4 + [("ops", "allowed")] * 2, lines)
        self.assertEqual([lines[at][2] for at in (0, 1, 4, 5)], [
            r'store.put key="x\" access=allowed\x0a" needs="write keys x\" access=allowed\x0a"',
            'queue.purge topic="mail" group="" needs="administer topics mail"',
            'queue.purge topic="mail" group=""',
            "backup"])

    def test_a_new_topic_has_the_defaults_that_its_client_may_not_list(self):
        self.file.write_text("ops administer cluster\nbilling administer topics *\n")
        self.start(*self.options)
        self.ctl(*self.tls("ops"), "limits", "set", "queues.defaults.max_deliveries", 4)
        self.assertEqual(self.json(*self.tls("billing"), "queues", "configure", "t", "--backoff", "2s")["max_deliveries"], 4)
        self.ctl(*self.tls("billing"), "limits", code=1)
        self.assertRegex((self.folder / "1.log").read_text(), 'access=denied .* needs="read cluster"')

    def test_a_malformed_file_opens_nothing(self):
        malformed = (b"", b"# nothing\n", b"billing write keys\n", b'billing write keys ""\n', b"billing write keys a/ b/\n",
                     b"billing wirte keys *\n", b"billing write key *\n", b"billing write keys a/*/b\n", b'"billing write keys *\n',
                     b"bill* write keys *\n", b"billing write keys # a/\n", b"billing write keys *\n\xff\n", b"* write cluster\n",
                     b"billing,ops write keys *\n", b"billing write keys a/,b/\n", b"CN=billing write keys *\n", b"billing write keys a?\n",
                     b'billing write keys "a*"\n', b"billing write keys ${TEAM}/\n", b"spiffe://example.org/ write keys *\n")
        for content in malformed[:3]:
            self.file.write_bytes(content)
            failed = self.spawn(BIN / "synod-coordinator", "--listen", self.clients[1], *self.options, stderr=subprocess.PIPE)
            self.assertEqual(failed.wait(PATIENCE), 2)
            self.assertIn("--permissions rules:", failed.stderr.read())
        self.assertFalse((self.folder / "synod-coordinator.data").exists())
        self.assertEqual(self.spawn(BIN / "synod-coordinator", "--permissions", "rules", stderr=subprocess.DEVNULL).wait(PATIENCE), 2)

        self.file.write_text("billing write keys a/\n")
        node = self.start(*self.options)
        for content in (*malformed, None):
            self.reload(node, content, "the previous rules stay in use")
        self.assertEqual((self.may_put("a/k"), self.may_put("b/k")), (True, False))
        self.assertIn("\nsynod_permissions_last_reload_successful 0", self.get("/metrics"))

    def test_names_are_exact_unless_written_as_a_prefix(self):
        self.file.write_text('billing write keys a\nbilling write keys b*\nbilling write keys "c d"*\nbilling write keys "e\\*"\n')
        self.start(*self.options)
        allowed = [key for key in ("a", "ab", "a/b", "b", "bc", "c de", "e*", "ef") if self.may_put(key)]
        self.assertEqual(allowed, ["a", "b", "bc", "c de", "e*"])

    def test_a_file_is_checked_without_a_node(self):
        for content, code, text in (("billing read keys a\n", 0, "valid"), ("\nbilling read keys\n", 2, "rules:2:")):
            self.file.write_text(content)
            checked = self.spawn(BIN / "synod-coordinator", "--check-permissions", "rules", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.assertEqual(checked.wait(PATIENCE), code)
            self.assertIn(text, checked.stdout.read())
        self.assertFalse((self.folder / "synod-coordinator.data").exists())

    def test_files_as_people_save_them(self):
        self.file.write_text("billing read cluster\n")
        node = self.start(*self.options)
        for number, (text, encoding) in enumerate((("# rules\r\nbilling write keys {}\r\n", "utf-8-sig"),
                                                   ("billing\twrite\tkeys\t{}*", "utf-8"),
                                                   ('\r  "billing"\u00a0write keys "{}"  # why\r', "utf-8"))):
            self.reload(node, text.format(f"{number}/").encode(encoding), "new permissions are in use")
            self.assertEqual((self.may_put(f"{number}/k"), self.may_put(f"{number - 1}/k")), (True, False))
