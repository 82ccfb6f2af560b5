# SPDX-License-Identifier: BSL-1.0
"""docs/security.md on the real programs. Addresses beyond loopback exist only in a namespace of the test's own."""

import fcntl
import http.client
import itertools
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest

from server_support import HASH, PATIENCE, PROGRAM, ROOT, Broken, Client, eventually, free_ports

BIN = PROGRAM.parent
SERVERS = ("coordinator", "server", "etcd")
NETWORK = os.environ.get("SYNOD_TEST_NETWORK", "")  # this host's other address, inside the namespace
PUT = json.dumps({"key": "YQ==", "value": "Yg=="})


def tls(name, authorities="ca.pem"):
    return ["--tls-certificate", f"{name}.pem", "--tls-key", f"{name}.key", "--tls-authorities", authorities]


class Node:
    def __init__(self, test, program, number=1, host="127.0.0.1"):
        self.test, self.program, self.id, self.host = test, program, number, host
        self.port, self.peer_port, self.status_port, self.metrics_port = free_ports(4)
        self.data = test.folder / f"{program}-{next(test.names)}"
        self.entry = f"{number}={host}:{self.peer_port}"
        self.peers, self.process = [self], None

    def words(self, *options, **hosts):
        if not (BIN / f"synod-{self.program}").exists():
            self.test.skipTest(f"synod-{self.program} is not built")
        ports = {"listen": self.port, "status": self.status_port, "peer_listen": self.peer_port}
        addresses = [f"--{name.replace('_', '-')}={hosts.get(name, self.host)}:{port}" for name, port in ports.items()]
        return [str(word) for word in (BIN / f"synod-{self.program}", "--id", self.id, "--data", self.data, *addresses, "--peers",
                                       ",".join(each.entry for each in self.peers), "--election-timeout-ms", 300,
                                       "--bootstrap", "majority", *options)]

    def spawn(self, *options, stderr=None, **hosts):
        self.stop()
        with self.data.with_suffix(".log").open("w") as log:
            self.process = subprocess.Popen(self.words(*options, **hosts), cwd=self.test.folder, stderr=stderr or log)
        self.test.addCleanup(self.stop)
        return self

    def start(self, *options, **hosts):
        return self.spawn(*options, **hosts).wait_for("ready:")

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def log(self):
        return self.data.with_suffix(".log").read_text()

    def wait_for(self, text):
        eventually(lambda: self.process.poll() is not None or text in self.log())
        self.test.assertIn(text, self.log())
        return self

    def wait_until_ready(self):
        eventually(lambda: self.http("/readyz", port=self.status_port)[0] == 200)
        return self

    def context(self, name):
        made = ssl.create_default_context(cafile=self.test.folder / "ca.pem")
        made.check_hostname = False
        if name:
            made.load_cert_chain(self.test.folder / f"{name}.pem", self.test.folder / f"{name}.key")
        return made

    def connect(self, name=None, port=0):
        """`name`: of a certificate; "" for TLS without one."""
        plain = socket.create_connection((self.host, port or self.port), PATIENCE)
        made = plain if name is None else self.context(name).wrap_socket(plain)
        self.test.addCleanup(made.close)
        return made

    def http(self, path, body=None, name=None, port=0, **headers):
        """Status 0: no response."""
        connection = http.client.HTTPConnection(self.host, port or self.port, timeout=PATIENCE)
        try:
            connection.sock = self.connect(name, port)
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()

    def redis(self, *command, name=None, user=None):
        try:
            with Client((self.host, self.port), PATIENCE, PATIENCE) as client:
                if name is not None:
                    client.socket = self.context(name).wrap_socket(client.socket)
                if user:
                    client.call("AUTH", user, "secret")
                return client.call(*command)
        except (OSError, Broken):
            return None

    def ctl(self, *words, name=None, timeout="10s"):
        return subprocess.run([BIN / "synodctl", "--servers", f"{self.host}:{self.port}", "--timeout", timeout, "--yes",
                               *(tls(name) if name else ()), *map(str, words)], cwd=self.test.folder,
                              capture_output=True, text=True, timeout=2 * PATIENCE, check=False)

    def writes(self, name=None):
        if self.program == "server":
            return self.redis("SET", "a", "b", name=name) == "OK"
        if self.program == "etcd":
            return self.http("/v3/kv/put", PUT, name)[0] == 200
        return self.ctl("store", "put", "a", "b", name=name, timeout="2s").returncode == 0

    def sets_nodes(self, nodes, name=None):
        listed = ",".join(each.entry for each in nodes)
        if self.program == "server":
            return self.redis("SYNOD", "NODES", listed, name=name) == "OK"
        if self.program == "etcd":
            return self.http("/v3/synod/nodes", json.dumps({"peers": listed}), name)[0] == 200
        return self.ctl("members", "add", nodes[-1].entry, "--no-wait", name=name).returncode == 0


class AccessTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.names = pathlib.Path(folder.name), itertools.count()
        self.issue("ca", None)
        self.issue("node", "serverAuth,clientAuth", "IP:127.0.0.1")
        for name in ("ops", "app"):
            self.issue(name)
        self.write("users", f"ops:{HASH}\napp:{HASH}\n")
        self.write("rules", "* write keys *\n")

    def issue(self, name, usage="clientAuth", names="", by="ca"):
        command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN={name} -keyout {name}.key -out {name}.pem"
        if usage:
            command += f" -CA {by}.pem -CAkey {by}.key -addext basicConstraints=CA:FALSE -addext extendedKeyUsage={usage}"
            command += f" -addext subjectAltName={names or 'DNS:' + name}"
        else:
            command += " -addext keyUsage=critical,keyCertSign,cRLSign"
        subprocess.run(command.split(), cwd=self.folder, check=True, capture_output=True)

    def write(self, name, text):
        (self.folder / "next").write_text(text)
        (self.folder / "next").replace(self.folder / name)

    def pair(self, program):
        nodes = [Node(self, program, number) for number in (1, 2)]
        for node in nodes:
            node.peers = nodes
        return nodes


class Listeners(AccessTest):
    def test_no_listener_leaves_loopback_by_accident(self):
        for program, option in itertools.product(SERVERS, ("listen", "peer_listen", "status")):
            with self.subTest(program=program, option=option):
                node = Node(self, program).spawn(**{option: "0.0.0.0"})
                self.assertEqual(node.process.wait(PATIENCE), 2)
                self.assertRegex(node.log(), rf"--{option.replace('_', '-')}: 0\.0\.0\.0:\d+ .*--tls.*--trusted-network")
                self.assertFalse(node.data.exists())

    def test_partial_authentication_opens_no_other_listener(self):
        metrics = f"--listen-metrics-urls=http://0.0.0.0:{free_ports(1)[0]}"
        for program, options, hosts in (("server", ["--users", "users"], {"peer_listen": "0.0.0.0"}),
                                        ("etcd", [*tls("node"), "--client-cert-auth=false"], {"listen": "0.0.0.0"}),
                                        ("etcd", [metrics], {})):
            node = Node(self, program).spawn(*options, **hosts)
            self.assertEqual(node.process.wait(PATIENCE), 2)
            self.assertIn("--trusted-network", node.log())
        proxy = subprocess.run([BIN / "synod-proxy", "--listen", "127.0.0.1:0", "--backend", "127.0.0.1:1", "--status", "0.0.0.0:0"],
                               capture_output=True, text=True, timeout=PATIENCE, check=False)
        self.assertIn("--trusted-network", proxy.stderr)

    def test_the_table_on_a_network(self):
        listeners = (ROOT / "docs/security.md").read_text().split("\n## Listeners\n")[1].split("\n## ")[0]
        self.assertEqual(len(re.findall(r"(?m)^\| .* \| .* \| .* \| .* \|$", listeners)), 2 + 7,
                         "each row of the table needs its checks here")
        isolated = ["unshare", "--map-root-user", "--net", "sh", "-c"]
        if subprocess.run([*isolated, "ip link set lo up"], capture_output=True, check=False).returncode != 0:
            self.skipTest("needs a network namespace")
        script = 'ip link set lo up && ip address add $SYNOD_TEST_NETWORK dev lo && exec "$@"'
        done = subprocess.run([*isolated, script, "sh", sys.executable, "-B", "-m", "unittest", "all_access_test.OnNetwork.check_each_cell"],
                              cwd=pathlib.Path(__file__).parent, env={**os.environ, "SYNOD_TEST_NETWORK": "192.0.2.1"},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_foreign_web_page_cannot_use_loopback(self):
        node = Node(self, "etcd").start("--host-whitelist", "etcd.example").wait_until_ready()
        own = f"127.0.0.1:{node.port}"
        for headers, status in (({"Origin": "http://site.invalid"}, 403), ({"Origin": "null"}, 403), ({"Host": "site.invalid"}, 403),
                                ({"Host": "site.invalid", "Origin": "http://site.invalid"}, 403), ({"Host": "localhost.invalid"}, 403),
                                ({"Origin": f"http://{own}"}, 200), ({"Host": "LOCALHOST:1"}, 200), ({"Host": "etcd.example"}, 200)):
            self.assertEqual(node.http("/v3/kv/put", PUT, **headers)[0], status, headers)
        for path, status in (("/", 403), ("/metrics", 403), ("/readyz", 200)):
            self.assertEqual(node.http(path, port=node.status_port, Host="site.invalid")[0], status)


class OnNetwork(AccessTest):
    def check_each_cell(self):
        self.issue("node", "serverAuth,clientAuth", f"IP:{NETWORK}")
        self.issue("other", None)
        self.issue("stranger", by="other")
        for program in SERVERS:
            trusting = Node(self, program, host=NETWORK).start("--trusted-network").wait_until_ready()
            self.assertTrue(trusting.writes())
            trusting.stop()
            node = Node(self, program, host=NETWORK)
            metrics = [f"--listen-metrics-urls=http://{NETWORK}:{node.metrics_port}"] if program == "etcd" else []
            node.start(*tls("node"), *metrics).wait_until_ready()
            self.assertEqual([node.writes(name) for name in ("app", None, "stranger")], [True, False, False], program)
            for name in ("app", "stranger"):
                with self.assertRaises(ssl.SSLError):
                    node.connect(name, node.peer_port).recv(1)
            if program == "coordinator":
                self.check_status(node)
            if metrics:
                self.assertEqual([node.http(*request, port=node.metrics_port)[0] for request in (["/metrics"], ["/v3/kv/put", PUT])], [200, 404])
            node.stop()

        server = Node(self, "server").start("--users", "users", listen=NETWORK).wait_until_ready()
        server.host = NETWORK
        self.assertRegex(server.redis("GET", "a"), "^NOAUTH")
        self.assertEqual(server.redis("SET", "a", "b", user="app"), "OK")
        proxy = subprocess.Popen([BIN / "synod-proxy", "--listen", "127.0.0.1:0", "--backend", "127.0.0.1:1", "--trusted-network",
                                  "--status", f"{NETWORK}:{server.metrics_port}"], stdout=subprocess.DEVNULL)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.kill)
        eventually(lambda: "127.0.0.1:1" in server.http("/metrics", port=server.metrics_port)[1])

    def check_status(self, node):
        def pages():
            return "".join(node.http(path, port=node.status_port)[1] for path in ("/", "/metrics", "/readyz"))

        for topic in ("secret-1", "secret-2"):
            self.assertEqual(node.ctl("queues", "produce", topic, "body", name="app").returncode, 0)
        self.assertIn("\nsynod_queue_group_backlog 2\n", pages())
        self.assertNotRegex(pages(), f"secret|{NETWORK}")
        node.start(*tls("node"), "--status-shows-names").wait_until_ready()
        self.assertIn('topic="secret-1"', pages())


class Members(AccessTest):
    def test_a_node_joins_once_an_administrator_has_added_it(self):
        self.issue("second", "serverAuth,clientAuth", "IP:127.0.0.1")
        for program in SERVERS:
            with self.subTest(program):
                first, second = self.pair(program)
                first.peers = [first]
                first.start(*tls("node"), "--administrator", "ops").wait_until_ready()
                second.start(*tls("second"), "--join").wait_for("node 2 is not known as a member")
                self.assertFalse(first.sets_nodes([first, second], "app"))
                self.assertTrue(first.sets_nodes([first, second], "ops"))
                self.assertTrue(second.wait_until_ready().writes("app"))
                self.assertRegex(first.log(), r'(?s)client="app" \S+ access=denied.*client="ops" \S+ access=allowed')

    def test_a_password_is_not_bypassed_by_joining(self):
        first, second = self.pair("server")
        first.peers = [first]
        first.start("--users", "users", "--administrator", "ops").wait_until_ready()
        second.start("--join").wait_for("node 2 is not known as a member")
        self.assertRegex(first.redis("SYNOD", "SNAPSHOT", user="app"), "^NOPERM")
        self.assertEqual(first.redis("SYNOD", "NODES", f"{first.entry},{second.entry}", user="ops"), "OK")
        second.wait_for("requires --users")
        self.assertRegex(second.redis("GET", "a"), "^DENIED")

    def test_a_removed_node_lets_nobody_in_and_locks_nobody_out(self):
        first, removed = self.pair("coordinator")
        first.peers, uninvited = [first], Node(self, "coordinator", 3)
        first.start(*tls("node"), "--administrator", "ops").wait_until_ready()
        self.assertTrue(first.sets_nodes([removed], "ops"))
        self.assertEqual(first.ctl("members", "drain", 2, name="ops").returncode, 0)
        removed.peers = uninvited.peers = [first, removed, uninvited]
        removed.start(*tls("node"), "--join", "--permissions", "rules")
        first.wait_for("connected with node 2")
        uninvited.start(*tls("node"), "--join").wait_for("node 3 is not known as a member")
        self.assertTrue(first.writes("app"))
        self.assertNotIn("connected with node 3", first.log())

    def test_a_removed_node_does_not_end_the_requirement_at_a_restarted_member(self):
        nodes = [Node(self, "coordinator", number) for number in (1, 2, 3)]
        first, second, removed = nodes
        plain = (*tls("node"), "--administrator", "ops")
        for node in nodes:
            node.peers = nodes
            node.start(*plain, "--permissions", "rules")
        removed.wait_until_ready().stop()
        self.assertEqual(first.ctl("members", "drain", 3, name="ops").returncode, 0)
        eventually(lambda: second.writes("ops"))
        removed.spawn(*plain, "--drop-access-rules").process.wait(PATIENCE)
        first.stop()  # so that the second cannot replay the removal
        for peers in (nodes, [first, second]):
            second.peers = peers
            second.start(*plain)
            if removed not in peers:
                first.start(*plain)  # which passes on the address
            removed.spawn(*plain)
            second.wait_for("connected with node 3")
            removed.stop()
            self.assertFalse(second.writes("app"))
            self.assertNotIn("no longer requires", second.log())

    def test_which_certificates_are_nodes(self):
        self.issue("peers", None)
        self.issue("web", "serverAuth,clientAuth")
        for name, by in ("one", "ca"), ("two", "ca"), ("three", "peers"), ("four", "peers"):
            self.issue(name, "serverAuth,clientAuth", "URI:spiffe://example.org/node", by)
        first, second = self.pair("server")
        for own, options, impostor, cause, other in (
                ("node", [], "web", "does not name its host 127.0.0.1", "node"),
                ("one", ["--tls-node-name", "spiffe://example.org/node"], "node", "has none of the node names", "two"),
                ("three", ["--tls-peer-authorities", "peers.pem"], "node", "not signed by the peer authorities", "four")):
            first.start(*tls(own), *options)
            second.start(*tls(impostor))
            first.wait_for(cause)
            self.assertNotIn("connected with node 2", first.log())
            second.start(*tls(other), *options).wait_until_ready().stop()

    def test_a_node_without_the_rules_serves_no_client(self):
        for program, rules, without in (("coordinator", ["--permissions", "rules"], []), ("server", ["--users", "users"], []),
                                        ("etcd", [], ["--client-cert-auth=false"])):
            with self.subTest(program):
                first, second = self.pair(program)
                for node in first, second:
                    node.start(*tls("node"), *without)
                self.assertTrue(second.wait_until_ready().writes("app"))
                first.start(*tls("node"), *rules).wait_until_ready()
                self.assertFalse(second.wait_for("serves no client").writes("app"))
                first.stop()
                self.assertFalse(second.start(*tls("node"), *without).wait_for("serves no client").writes("app"))
                self.assertEqual(second.http("/readyz", port=second.status_port)[0], 503)
                self.assertEqual(first.spawn(*tls("node"), "--drop-access-rules").process.wait(PATIENCE), 0)
                first.start(*tls("node"), *without)
                self.assertTrue(second.wait_until_ready().writes("app"))

    def test_a_restore_keeps_the_requirement(self):
        node = Node(self, "server").start("--users", "users", "--administrator", "*", "--backup-dir", ".").wait_until_ready()
        self.assertIn(b"saved", node.redis("SYNOD", "BACKUP", "saved", user="app"))
        copy = Node(self, "server")
        subprocess.run([BIN / "synod-log", "restore", "saved.backup", copy.data, copy.entry], cwd=self.folder, check=True, capture_output=True)
        self.assertRegex(copy.start().redis("GET", "a"), "^DENIED")


class Withdrawal(AccessTest):
    def assert_closes(self, connection):
        try:
            while connection.recv(4096):
                pass
        except (ssl.SSLError, ConnectionResetError):
            pass

    def test_a_removed_user_is_disconnected(self):
        node = Node(self, "server").start("--users", "users").wait_until_ready()
        connections = {user: node.connect() for user in ("app", "ops")}
        for user, connection in connections.items():
            connection.sendall(f"AUTH {user} secret\r\n".encode())
            self.assertEqual(connection.recv(64), b"+OK\r\n")
        self.write("users", f"ops:{HASH}\n")
        self.assert_closes(connections["app"])
        connections["ops"].sendall(b"PING\r\n")
        self.assertEqual(connections["ops"].recv(64), b"+PONG\r\n")

    def test_a_removed_authority_ends_its_connections(self):
        self.issue("other", None)
        self.issue("guest", by="other")
        own, other = ((self.folder / name).read_text() for name in ("ca.pem", "other.pem"))
        for program, request in ("server", b"PING\r\n"), ("etcd", b"GET /livez HTTP/1.1\r\n\r\n"):
            self.write("both.pem", own + other)
            node = Node(self, program).start(*tls("node", "both.pem")).wait_until_ready()
            guest, app = node.connect("guest"), node.connect("app")
            for connection in guest, app:
                connection.sendall(request)
                self.assertTrue(connection.recv(4096))
            self.write("both.pem", own)
            self.assert_closes(guest)
            node.wait_for("is now rejected")
            app.sendall(request)
            self.assertTrue(app.recv(4096))

    def test_rules_reload_by_themselves_and_know_uris(self):
        self.issue("app", names="URI:spiffe://example.org/app")
        self.write("rules", "spiffe://example.org/app write keys a\n")
        node = Node(self, "coordinator").start(*tls("node"), "--permissions", "rules").wait_until_ready()
        self.assertEqual([node.writes(name) for name in ("app", "ops")], [True, False])
        self.write("rules", "ops write keys a\n")
        node.wait_for("new permissions are in use")
        self.assertEqual([node.writes(name) for name in ("app", "ops")], [False, True])

    def test_an_action_without_its_audit_line_is_denied(self):
        for program in SERVERS:
            with self.subTest(program):
                reader, writer = os.pipe()
                self.addCleanup(os.close, reader)
                self.addCleanup(os.close, writer)
                first, second = self.pair(program)
                second.entry += "/learner"
                first.peers = [first]
                first.spawn(stderr=writer).wait_until_ready()
                os.read(reader, 1 << 20)
                os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
                self.assertTrue(first.writes())
                self.assertFalse(first.sets_nodes([first, second]))
                os.read(reader, 1 << 20)
                self.assertTrue(first.sets_nodes([first, second]))
                self.assertIn(b"access=allowed", os.read(reader, 1 << 20))
