# SPDX-License-Identifier: BSL-1.0
"""synod-etcd with etcd's flags and ETCD_* variables. Those for TLS are in etcd_tls_test."""

import socket
import subprocess

from etcd_fixture import PROGRAM, EtcdTest, Member
from server_support import PATIENCE, eventually, free_ports


def etcd_flags(node: Member, name: str, urls: dict[str, str]) -> dict[str, object]:
    return {
        "name": name,
        "data-dir": node.data,
        "listen-client-urls": f"http://{node.endpoint}",
        "advertise-client-urls": f"http://{node.endpoint}",
        "listen-peer-urls": urls[name],
        "initial-advertise-peer-urls": urls[name],
        "initial-cluster": ",".join(f"{each}={url}" for each, url in urls.items()),
        "initial-cluster-state": "new",
        "initial-cluster-token": "blue",
    }


def as_words(flags: dict[str, object]) -> list[str]:
    return [f"--{name}={value}" for name, value in flags.items()]


def as_variables(flags: dict[str, object]) -> dict[str, object]:
    return {"ETCD_" + k.upper().replace("-", "_"): v for k, v in flags.items()}


def peer_urls(*names: str) -> dict[str, str]:
    ports = free_ports(len(names))
    return {k: f"http://127.0.0.1:{v}" for k, v in zip(names, ports, strict=True)}


def names_of(node: Member) -> set[str]:
    return {each.get("name") for each in node.call("/cluster/member/list")["members"]}


class Flags(EtcdTest):
    def spawn_alone(self, *words: object, **variables: object) -> Member:
        node = self.member()
        flags = etcd_flags(node, "solo", peer_urls("solo"))
        node.spawn_with(*as_words(flags), *words, **variables)
        return node

    def assert_rejected(self, node: Member, cause: str) -> None:
        self.assertEqual(node.process.wait(PATIENCE), 2)
        self.assertIn(cause, node.log())
        self.assertFalse(node.data.exists())

    def test_a_cluster_from_flags_and_variables(self) -> None:
        urls = peer_urls("a", "b", "c")
        a, b, c = (self.member() for _ in urls)
        a.spawn_with(*as_words(etcd_flags(a, "a", urls)))
        b.spawn_with(**as_variables(etcd_flags(b, "b", urls)))
        c.spawn_with(*as_words(etcd_flags(c, "c", dict(reversed(urls.items())))))
        for node in a, b, c:
            node.wait_for("ready:")
        eventually(c.is_ready)
        a.put("key", "value")
        eventually(lambda: names_of(b) == {"a", "b", "c"})
        # Charts pass "existing" at every start after the first.
        c.kill()
        again = etcd_flags(c, "c", urls) | {"initial-cluster-state": "existing"}
        c.spawn_with(*as_words(again))
        c.wait_for("ready:")
        self.assertEqual(c.get("key"), "value")

    def test_the_id_of_a_name_never_changes(self) -> None:
        node = self.spawn_alone()
        node.wait_for("ready:")
        self.assertEqual(node.call("/maintenance/status")["header"]["member_id"], "17609")

    def test_limits_and_further_urls(self) -> None:
        metrics = self.member()
        node = self.spawn_alone(
            f"--listen-metrics-urls=http://{metrics.endpoint}",
            "--auto-compaction-retention=1",
            ETCD_QUOTA_BACKEND_BYTES=5 << 20,
        )
        node.wait_for("ready:")
        eventually(metrics.is_ready)
        self.assertIn("quota_backend_bytes 5242880\n", metrics.http("/metrics")[1])
        self.assertEqual(metrics.http("/v3/kv/range", "{}")[0], 404)

    def test_limits_are_lowered_and_lists_may_end_in_a_comma(self) -> None:
        node = self.member()
        flags = etcd_flags(node, "solo", peer_urls("solo"))
        for name in "initial-cluster", "listen-peer-urls", "listen-client-urls":
            flags[name] = f"{flags[name]},"
        flags |= {"max-request-bytes": 10 << 20, "max-txn-ops": 10000, "max-concurrent-streams": 2**32 - 1}
        node.spawn_with(*as_words(flags), "--name=solo")
        node.wait_for("ready:")
        eventually(node.is_ready)
        for name, maximum in ("request-bytes", 2000000), ("txn-ops", 4096), ("concurrent-streams", 1000000):
            self.assertIn(f"--max-{name} is lowered to the maximum of {maximum}\n", node.log())
        self.assertIn("header", node.put("key", "x" * 1_900_000))
        self.assertIn("too large", node.put("key", "x" * 2_100_000)["message"])

    def test_a_supervisor_is_notified(self) -> None:
        for prefix in "", "@":
            with self.subTest(prefix), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
                name = f"{prefix}{self.member().data}.notify"
                manager.bind(name.replace("@", "\0", len(prefix)))
                manager.settimeout(PATIENCE)
                node = self.spawn_alone(NOTIFY_SOCKET=name)
                self.assertEqual(manager.recv(100), b"READY=1")
                self.assertEqual(node.http("/livez")[0], 200)
                self.assertEqual(node.stop(), 0)
                self.assertEqual(manager.recv(100), b"STOPPING=1")
        for unusable in "/missing/socket", "/" + "x" * 200:
            node = self.spawn_alone(NOTIFY_SOCKET=unusable)
            node.wait_for("NOTIFY_SOCKET: ")
            eventually(node.is_ready)

    def test_tuning_and_foreign_variables_only_warn(self) -> None:
        node = self.spawn_alone(
            "--max-wals",
            5,
            "--experimental-initial-corrupt-check",
            "--enable-v2=false",
            "--bcrypt-cost=12",
            "--discovery-fallback=exit",
            "--listen-metrics-urls=",
            ETCD_PORT_2379_TCP="tcp://10.0.0.1:2379",
            ETCD_NAME="other",
        )
        node.wait_for("ready:")
        for name in "--max-wals", "ETCD_PORT_2379_TCP", "ETCD_NAME":
            self.assertIn(f"{name} is ignored", node.log())

    def test_other_flags_are_rejected_with_advice(self) -> None:
        for flag, advice in (
            ("--force-new-cluster", "--alone"),
            ("--discovery-srv=example.org", "--initial-cluster"),
            ("--quota-backend-bytes=8G", "number of bytes"),
            ("--name=twice", "given twice"),
            ("--listen-metrics-urls=,", "the value is empty"),
            ("--no-such-flag", "--no-such-flag"),
        ):
            with self.subTest(flag):
                self.assert_rejected(self.spawn_alone(flag), advice)

    def test_an_unsupported_variable_is_rejected_like_its_flag(self) -> None:
        for name in "discovery discovery-srv proxy wal-dir force-new-cluster enable-v2".split():
            with self.subTest(name):
                variables = as_variables({name: "true"})
                self.assert_rejected(self.spawn_alone(**variables), *variables)

    def test_an_existing_cluster_is_never_bootstrapped(self) -> None:
        node = self.member()
        native = ["--id", 1, "--peers", node.peers, "--data", node.data, "--listen", node.listen]
        for words in as_words({"data-dir": node.data}), native:
            node.spawn_with(*words, ETCD_INITIAL_CLUSTER_STATE="existing")
            self.assert_rejected(node, "no other member is listed")
        node.start()
        node.put("key", "value")
        node.stop()
        node.spawn_with(*native, ETCD_INITIAL_CLUSTER_STATE="existing")
        node.wait_for("ready:")
        self.assertEqual(node.get("key"), "value")

    def test_a_security_setting_is_never_ignored(self) -> None:
        for name in (
            "cert-file key-file trusted-ca-file client-cert-auth auto-tls cipher-suites "
            "peer-cert-file peer-trusted-ca-file peer-client-cert-auth peer-auto-tls "
            "client-crl-file peer-cert-allowed-cn client-cert-allowed-hostname tls-min-version auth-token config-file"
        ).split():
            with self.subTest(name):
                self.assert_rejected(self.spawn_alone(f"--{name}=true"), name)
                variables = as_variables({name: "true"})
                native = self.member()
                words = ["--id", 1, "--peers", native.peers, "--data", native.data]
                native.spawn_with(*words, "--listen", native.listen, **variables)
                self.assert_rejected(native, *variables)

    def test_snapshot_save_and_restore_under_a_name(self) -> None:
        node = self.start()
        node.put("key", "x" * 1_000_000)
        file = self.folder / "snapshot.db"
        saved = node.etcdctl("snapshot", "save", str(file))
        self.assertEqual(saved.returncode, 0, saved.stderr)
        self.assertEqual([each.name for each in node.data.glob("outgoing*")], [])
        copy, urls = self.member(), peer_urls("copy")
        restore = ["restore", file, copy.data, "copy=" + urls["copy"]]
        subprocess.run(
            [PROGRAM.with_name("synod-log"), *restore, "--etcd", "--cluster=blue"],
            check=True,
            capture_output=True,
        )
        both = urls | peer_urls("second")
        copy.spawn_with(*as_words(etcd_flags(copy, "copy", both)))
        copy.wait_for("ready:")
        self.assertIn("recovered as a cluster of one, which waits for node", copy.log())
        self.assertFalse(copy.is_ready())
        second = self.member()
        joins = etcd_flags(second, "second", both) | {"initial-cluster-state": "existing"}
        second.spawn_with(*as_words(joins))
        second.wait_for("ready:")
        eventually(second.is_ready)
        self.assertTrue(second.get("key") == "x" * 1_000_000)
        eventually(lambda: names_of(copy) == {"copy", "second"})
        copy.kill()
        copy.spawn_with(*as_words(etcd_flags(copy, "copy", both)))
        copy.wait_for("ready:")
