# SPDX-License-Identifier: BSL-1.0
"""How trouble shows in `synodctl status`, on the status page, in metrics and in the alert rules."""

import itertools
import json
import re
import shlex
import shutil
import signal
import subprocess
import unittest

from coordinator_support import BIN, CoordinatorTest
from server_support import HASH, PATIENCE, eventually
from tool_case import ROOT

RULES = ROOT / "apps/coordinator/synod-alerts.yml"
ROLES = BIN / "synod-upgrade-roles"  # runs the coordination machine as a sharded service
needs_promtool = unittest.skipUnless(shutil.which("promtool"), "needs promtool")


class StatusTest(CoordinatorTest):
    def metric(self, series):
        found = re.search(rf"(?m)^synod_{re.escape(series)} (\d+)$", self.get("/metrics"))
        return int(found[1]) if found else None

    def status_is(self, **wanted):
        def matches():
            done = subprocess.run([BIN / "synodctl", "--json", "status"], env=self.environment, capture_output=True,
                                  timeout=2 * PATIENCE, check=False)
            return done.stdout and wanted.items() <= json.loads(done.stdout).items()

        eventually(matches)

    def start_sharded(self, ids):
        if not ROLES.exists():
            self.skipTest(f"{ROLES.name} is not built")
        peers = ",".join(f"{each}={self.peers[each]}" for each in ids)
        nodes = [self.spawn(ROLES, "sharded", self.clients[each], each, peers, f"sharded-{each}", 100, self.status[each],
                            stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) for each in ids]
        self.status_is(health="ok")
        return nodes

    def start_with_tls(self):
        if not shutil.which("openssl"):
            self.skipTest("needs openssl")
        command = "openssl req -x509 -newkey ed25519 -nodes -days 90 -subj /CN=node -keyout key -out pem -addext "
        subprocess.run([*command.split(), "extendedKeyUsage=serverAuth,clientAuth"], cwd=self.folder, capture_output=True, check=True)
        self.environment |= {"SYNOD_TLS_CERTIFICATE": "pem", "SYNOD_TLS_KEY": "key", "SYNOD_TLS_AUTHORITIES": "pem"}
        (self.folder / "rules").write_text("node write topics *\nnode read cluster\n")
        return self.start("--tls-certificate", "pem", "--tls-key", "key", "--tls-authorities", "pem", "--permissions", "rules")

    def produce_sharded(self, topic):
        client = self.spawn(ROLES, "sharded", self.clients[1], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        print("produce", topic, file=client.stdin, flush=True)
        self.assertEqual(client.stdout.readline(), "1\n")


class Degraded(StatusTest):
    def check_healthy(self):
        self.status_is(health="ok", degraded="")
        eventually(lambda: "<p>Ready." in self.get("/"))
        self.assertNotIn("class=trouble", self.get("/"))
        self.assertEqual((self.metric("nodes"), self.metric("nodes_down")), (3, 0))
        eventually(lambda: all(row["protocol"] >= 10 for row in self.json("members")))

    def check_degraded(self, causes):
        self.status_is(health="degraded", degraded=causes, problem="")
        self.assertIn(f"degraded: {causes}\n", self.ctl("status").stdout)  # and it exits with 0
        eventually(lambda: "still serves" in self.get("/") and f"<b>Degraded:</b> {causes}." in self.get("/"))
        self.assertNotIn("Ready.", self.get("/"))
        self.assertEqual(self.get("/readyz"), "ok\n")

    def check_node_3_is_down(self):
        self.assertIn("<tr class=trouble><td>3</td>", self.get("/"))
        self.assertEqual((self.metric("nodes_down"), self.metric('node_down{node="3"}')), (1, 1))
        eventually(lambda: [row["protocol"] != 0 for row in self.json("members")] == [True, True, False])

    def test_a_new_cluster_says_for_whom_it_waits(self):
        for each in 1, 2:
            self.start(id=each, peers=(1, 2, 3))
        waits = "bootstrap waits for node 3,"
        eventually(lambda: waits in (self.folder / "1.log").read_text())
        self.assertIn(waits, self.ctl("status", code=1).stdout)
        self.assertIn(waits, self.ctl("--timeout", "1s", "store", "put", "k", "v", code=1).stderr)
        self.start(id=3, peers=(1, 2, 3))
        self.ctl("store", "put", "k", "v")

    def test_a_member_is_down(self):
        nodes = [self.start(id=each, peers=(1, 2, 3)) for each in (1, 2, 3)]
        self.check_healthy()
        nodes[2].kill()
        self.check_degraded("node 3 is down")
        self.check_node_3_is_down()
        nodes[1].kill()
        self.status_is(health="unavailable", degraded="nodes 2, 3 are down")
        self.ctl("status", code=1)
        self.assertIn("<b>Not ready:</b>", self.get("/"))
        for each in 2, 3:
            self.start(id=each, peers=(1, 2, 3))
        self.check_healthy()

    def test_shards_are_short_of_replicas(self):
        nodes = self.start_sharded((1, 2, 3))
        self.check_healthy()
        nodes[2].kill()
        self.check_degraded("node 3 is down; 8 shards are short of replicas")
        self.check_node_3_is_down()
        self.assertEqual(self.get("/").count("<td>2 of 3 replicas up</td>"), 8)

    def test_a_full_disk(self):
        self.start("--disk-reserve-mib", 1 << 30)
        self.check_degraded("node 1 is short of disk space")

    def test_a_full_quota(self):
        self.start("--quota-mib", 1)

        def fill():
            subprocess.run([BIN / "synodctl", "queues", "produce", "t", "x" * 100_000], env=self.environment,
                           capture_output=True, timeout=2 * PATIENCE, check=False)
            return self.metric("over_quota") == 1

        eventually(fill)
        self.check_degraded("the quota is reached")

    def test_deleting_large_values_frees_the_quota(self):
        self.check_deleting_frees_the_quota("", "x" * 100_000)

    def test_deleting_long_keys_frees_the_quota(self):  # their events are larger than they were
        self.check_deleting_frees_the_quota("x" * 50_000, "")

    def check_deleting_frees_the_quota(self, suffix, value):
        self.start("--quota-mib", 1)
        self.ctl("limits", "set", "store.compaction_grace_ms", 100)
        keys = itertools.count()

        def put():
            return subprocess.run([BIN / "synodctl", "store", "put", f"k/{next(keys)}{suffix}", value], env=self.environment,
                                  capture_output=True, timeout=2 * PATIENCE, check=False).returncode == 0

        eventually(lambda: not put() and self.metric("store_history_events") == 0 and self.metric("over_quota") == 1)
        self.ctl("store", "delete", "k/", "--prefix", "--yes")
        eventually(put)


class Reports(StatusTest):
    def check_lag_grows(self, applied):
        lag = 'queue_group_lag_seconds{topic="t",group=""}'
        eventually(lambda: self.metric(lag) is not None)

        def grows_without_entries():  # an open session has time entries, far apart
            before, first = applied(), self.metric(lag)
            eventually(lambda: self.metric(lag) >= first + 2)
            return applied() == before

        eventually(grows_without_entries)

    def test_lag_grows_on_an_idle_follower(self):
        for each in 1, 2:
            self.start(id=each, peers=(1, 2))
        self.ctl("queues", "produce", "t", "body")
        self.ctl("leader", 2)
        self.check_lag_grows(lambda: self.metric("applied_index"))

    def test_lag_grows_on_an_idle_shard(self):
        self.start_sharded((1, 2, 3))
        self.produce_sharded("t")
        eventually(self.scrape_leader_of_topic)
        self.check_lag_grows(lambda: re.findall(r"synod_shard_applied_index.*", self.get("/metrics")))

    def scrape_leader_of_topic(self):
        self.status[1], self.status[2], self.status[3] = self.status[2], self.status[3], self.status[1]
        return "synod_queue_group_lag_seconds{" in self.get("/metrics")

    def test_names_stay_distinct_text(self):
        self.start()
        labels = {"a\nb": r"a\\x0ab", r"a\x0ab": r"a\\x5cx0ab", r"a\b": r"a\\b", "a\u202eb": r"a\\xe2\\x80\\xaeb",
                  "a\u200fb": r"a\\xe2\\x80\\x8fb", "a\u061cb": r"a\\xd8\\x9cb", "a\x85b": r"a\\xc2\\x85b", "\u05d0": "\u05d0"}
        for topic in labels:
            self.ctl("queues", "produce", topic, "body")
        for label in labels.values():
            self.assertEqual(self.metric(f'queue_group_backlog{{topic="{label}",group=""}}'), 1, label)
        for output in self.get("/"), self.get("/metrics"), self.ctl("queues").stdout, self.ctl("--json", "queues").stdout:
            self.assertNotRegex(output, "[\u202e\u200f\u061c\x85]")

    def test_a_reload_of_certificates_is_no_warning(self):
        self.start_with_tls().send_signal(signal.SIGHUP)
        log = self.folder / "1.log"
        eventually(lambda: "new certificates are in use" in log.read_text())
        self.assertRegex(log.read_text(), r"(?i)info.*new certificates are in use")

    def test_the_recipes_are_valid_command_lines(self):
        for page in "operations", "sharding-operations", "deployment":
            text = (ROOT / f"docs/{page}.md").read_text()
            recipes = re.findall(r"`synodctl (?!recover\b)([^`]+)`", text)  # `recover` works on files
            self.assertTrue(recipes, page)
            for recipe in recipes:
                with self.subTest(recipe):  # no server listens
                    self.assertIn("timed out", self.ctl("--timeout", "20ms", *shlex.split(recipe), code=1).stderr)


@needs_promtool
class Alerts(StatusTest):
    def promtool(self, *words, **how):
        done = subprocess.run(["promtool", *words], capture_output=True, text=True, timeout=2 * PATIENCE, check=False, **how)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_rules(self):
        cases = ROOT / "tests/programs/processes/coordinator_alerts.yml"
        self.promtool("check", "rules", RULES)
        self.promtool("test", "rules", cases)
        for alert in re.findall(r"alert: (\w+)", RULES.read_text()):
            self.assertIn(f'alertname="{alert}"', cases.read_text())

    def scrape(self, *nodes):
        text = self.get("/metrics")
        self.promtool("check", "metrics", input=text)
        for each in nodes:
            each.kill()
            each.wait()
        return set(re.findall(r"(?m)^# TYPE (\w+)", text))

    def test_running_nodes_export_what_the_rules_name(self):
        exported = self.scrape(*self.start_sharded((1, 2, 3)))
        if not (BIN / "synod-server").exists():
            self.skipTest("synod-server is not built")
        (self.folder / "users").write_text(f"alice:{HASH}\n")
        log = self.folder / "server.log"
        with log.open("w") as errors:
            server = self.spawn(BIN / "synod-server", "--id", 1, "--peers", f"1={self.peers[1]}", "--listen", self.clients[1],
                                "--status", self.status[1], "--data", "server", "--users", "users", stderr=errors)
        eventually(lambda: server.poll() is not None or "ready:" in log.read_text())
        self.assertIsNone(server.poll(), log.read_text())
        exported |= self.scrape(server)
        self.start_with_tls()
        self.ctl("queues", "produce", 'odd\n"\\\u202e', "body")
        exported |= self.scrape()
        named = set(re.findall(r"\bsynod_\w+", RULES.read_text()))
        self.assertGreater(len(named), 15)
        of_etcd = {"synod_client_certificate_expiry_timestamp_seconds", "synod_client_certificates_last_reload_successful",
                   "synod_client_authority_expiry_timestamp_seconds"}
        self.assertEqual(named - exported, of_etcd)  # etcd_tls_test and all_alerts_test read those
