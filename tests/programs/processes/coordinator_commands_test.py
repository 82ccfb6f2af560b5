# SPDX-License-Identifier: BSL-1.0
"""synodctl against synod-coordinator."""

import json
import os
import pty
import shutil
import subprocess

from coordinator_support import BIN, CoordinatorTest
from server_support import PATIENCE, eventually

ODD = '<img src=x onerror="document.title=1">\x1b[2J\n\u00e9'


class Data(CoordinatorTest):
    def setUp(self):
        super().setUp()
        self.node = self.start()

    def test_store(self):
        revision = self.json("store", "put", "a/1", ODD)["revision"]
        self.ctl("store", "put", "a/2", input="from\0input")
        self.ctl("store", "put", "--", "b", "")
        self.assertEqual([row["value"] for row in self.json("store", "get", "--prefix", "a/")], [ODD, "from\0input"])
        self.assertEqual(self.ctl("store", "get", "--raw", "a/1").stdout, ODD)
        self.assertEqual(self.ctl("store", "get", "--raw", "b").stdout, "")
        self.assertNotIn("\x1b", self.ctl("store", "get", "a/1").stdout)
        self.assertEqual(self.json("store", "delete", "a/1"), {"deleted": 1})
        self.assertEqual(self.ctl("--json", "store", "get", "a/1", code=1).stdout, "")
        watch = self.spawn(BIN / "synodctl", "store", "watch", "a/1", "--json", "--revision", revision, stdout=subprocess.PIPE)
        self.assertEqual([json.loads(watch.stdout.readline())["event"] for _ in range(2)], ["put", "delete"])
        self.assertIn("too long", self.ctl("store", "put", "c", input="x" * 2_000_000, code=1).stderr)

    def test_queues(self):
        for body in ("one", "two"):
            self.ctl("queues", "produce", "mail", body)
        self.ctl("queues", "produce", "mail", "later", "--delay", "1h", "--key", "k")
        self.assertEqual([(row["topic"], row["depth"]) for row in self.json("queues")], [("mail", 3)])
        self.assertEqual([row["body"] for row in self.json("queues", "peek", "mail", "--from", 2, "--limit", 1)], ["two"])
        self.ctl("queues", "purge", "mail", "--group", "", code=2)
        self.ctl("queues", "replay", "mail", "nobody", code=1)
        self.assertEqual(self.json("queues", "purge", "mail"), {"dropped": 3})

    def test_words_are_taken_as_given(self):
        for word in ("++", "status", "get", "[a,b]"):
            self.ctl("store", "put", word, word, input="from the input")
            self.assertEqual(self.ctl("store", "get", "--raw", word).stdout, word)
        self.ctl("queues", "produce", "peek", "++")
        self.assertEqual([row["topic"] for row in self.json("queues", "list", "peek")], ["peek"])
        self.ctl("--servers", f"{self.clients[2]},  {self.clients[1]}", "store", "get", "++")

    def test_a_failed_read_changes_nothing(self):
        self.ctl("store", "put", "k", "kept")
        directory = os.open(self.folder, os.O_RDONLY)
        self.addCleanup(os.close, directory)
        self.assertIn("Is a directory", self.ctl("store", "put", "k", stdin=directory, code=1).stderr)
        self.ctl("store", "put", "k", preexec_fn=lambda: os.close(0), code=1)
        self.assertEqual(self.ctl("store", "get", "--raw", "k").stdout, "kept")
        self.ctl("store", "get", "other", "--missing-exit-code", 4, code=4)
        self.ctl("--servers", self.clients[2], "--timeout", "200ms", "store", "get", "other", "--missing-exit-code", 4, code=1)

    def test_listing_and_deleting_every_key(self):
        for key in "abcdefg":
            self.ctl("store", "put", key, "secret")
        self.assertEqual([set(row) for row in self.json("store", "list", "c")], [{"key", "revision"}])
        self.ctl("limits", "set", "store.max_keys_per_command", 3)
        self.assertIn("EVERY key", self.answer(b"n\n", "store", "delete", "--prefix", "", "--all", code=1).stderr)
        self.assertEqual(len(self.json("store", "list")), 7)
        self.assertEqual(self.answer(b"y\n", "store", "delete", "--prefix", "", "--all").stdout, "deleted: 7\n")
        self.assertEqual(self.json("store", "list"), [])

    def test_topics_and_groups(self):
        self.ctl("queues", "configure", "mail", code=1)
        self.ctl("limits", "set", "queues.defaults.max_deliveries", 4)
        made = self.json("queues", "configure", "mail", "--max-age", "7d", "--backoff", "5s")
        self.assertEqual((made["max_deliveries"], made["max_age_ms"], made["backoff_ms"]), (4, 604_800_000, 5000))
        self.ctl("queues", "configure", "mail", "--max-messages", 3)
        self.assertEqual(self.json("queues", "configure", "mail"), {**made, "max_messages": 3})
        self.assertIn("--max-backoff", self.ctl("queues", "configure", "mail", "--max-messages", 9, "--backoff", "1h", code=2).stderr)
        self.ctl("queues", "create-group", "mail", "senders")
        for body in "abc":
            self.ctl("queues", "produce", "mail", body)
        self.assertIn("`synodctl queues configure`", self.ctl("queues", "produce", "mail", "d", code=1).stderr)
        self.assertIn("--from 3", self.ctl("queues", "peek", "mail", "--limit", 2).stderr)
        self.assertEqual(self.ctl("queues", "peek", "mail", "--limit", 3).stderr, "")
        for words in (("configure", "mail", "--max-age", "1ms"), ("delete-group", "mail", "senders"), ("delete", "mail")):
            self.assertIn("3 ", self.answer(b"\n", "queues", *words, code=1).stderr)
        self.assertEqual([(row["group"], row["backlog"]) for row in self.json("queues")], [("senders", 3)])
        self.ctl("queues", "delete-group", "mail", "senders")
        self.assertEqual([row["group"] for row in self.json("queues")], [""])
        self.assertGreater(self.json("queues")[0]["lag_seconds"], 0)
        self.ctl("queues", "delete", "mail")
        self.assertEqual(self.json("queues"), [])

    def test_a_small_group_that_lags_has_metrics_beside_200_larger_ones(self):
        self.ctl("queues", "produce", "small", "body")
        eventually(lambda: self.json("queues")[0]["lag_seconds"] > 0)
        for number in range(200):
            self.ctl("queues", "create-group", f"large{number // 50}", number)
        for number in range(8):
            self.ctl("queues", "produce", f"large{number // 2}", "body")
        self.assertIn('synod_queue_group_lag_seconds{topic="small"', self.get("/metrics"))

    def answer(self, keys, *words, code=0):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, keys)
        return self.ctl(*words, stdin=terminal, code=code, confirms=False)

    def test_a_script_must_give_its_consent(self):
        self.ctl("store", "put", "k", "v")
        self.ctl("queues", "produce", "mail", "kept")
        for words in (("store", "delete", "k"), ("store", "delete", "--prefix", "", "--all"), ("queues", "purge", "mail"),
                      ("queues", "delete", "mail"), ("queues", "discard", "mail", "g", "--all"), ("members", "drain", 1)):
            self.assertIn("--yes", self.ctl(*words, code=2, confirms=False).stderr)
        for words in ("store", "delete", "--prefix", ""), ("queues", "discard", "mail", "g"):
            self.assertIn("--all", self.ctl(*words, code=2).stderr)
        self.assertEqual((len(self.json("store", "list")), self.json("queues")[0]["depth"]), (1, 1))

    def test_a_terminal_is_asked_first(self):
        self.ctl("queues", "produce", "mail", "one")
        for answer, code, depth in ((b"\n", 1, 1), (b"y\n", 0, 0)):
            self.assertIn("[y/N]", self.answer(answer, "queues", "purge", "mail", code=code).stderr)
            self.assertEqual(self.json("queues")[0]["depth"], depth)

    def test_backup_and_restore(self):
        self.ctl("store", "put", "k", "v")
        self.ctl("backup", "saved")
        self.node.terminate()
        self.assertEqual(self.node.wait(PATIENCE), 0)
        subprocess.run([BIN / "synod-log", "restore", "--coordinator", "saved", "2", f"2={self.peers[2]}"],
                       cwd=self.folder, check=True, capture_output=True)
        self.start(id=2, peers=(2,))
        self.assertEqual(self.ctl("--servers", self.clients[2], "store", "get", "--raw", "k").stdout, "v")

    def test_a_final_backup_seals_until_the_move_is_abandoned(self):
        self.ctl("backup", "--final", "--partial", "saved", code=2)
        self.ctl("backup", "--final", "saved")
        self.assertIn("synodctl unseal", self.ctl("store", "put", "k", "v", code=1).stderr)
        self.ctl("unseal")
        self.ctl("store", "put", "k", "v")

    def test_metrics_and_page(self):
        self.hold(ODD)
        self.ctl("queues", "produce", ODD, "secret")
        metrics = self.get("/metrics")
        self.assertIn("# HELP synod_lock_holders ", metrics)
        self.assertIn("\nsynod_lock_holders 1\n", metrics)
        self.assertIn(r'{topic="<img src=x onerror=\"document.title=1\">\\x1b[2J\\x0a', metrics)
        self.assertNotIn("secret", self.get("/"))
        if not shutil.which("chromium"):
            self.skipTest("needs chromium")
        page = subprocess.run(
            ["chromium", "--headless", "--no-sandbox", "--disable-background-networking", "--no-proxy-server",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", f"--user-data-dir={self.folder}/browser",
             "--dump-dom", f"http://{self.status[1]}/"], capture_output=True, text=True, timeout=120, check=True).stdout
        self.assertIn("<title>synod, node 1</title>", page)
        self.assertIn("<td>leader</td>", page)
        self.assertEqual(page.count('<td>&lt;img src=x onerror="document.title=1"&gt;\\x1b[2J\\x0a\u00e9</td>'), 2)
        self.assertNotIn("<img", page)


class Cluster(CoordinatorTest):
    def test_members_leader_and_limits(self):
        nodes = {id: self.start(id=id, peers=(1, 2, 3)) for id in (1, 2, 3)}
        self.ctl("store", "put", "k", "v")
        self.assertEqual(self.json("leader", 3), {"leader": 3})
        replacing = self.spawn(BIN / "synodctl", "--yes", "members", "replace", 3, f"4={self.peers[4]}",
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.assertIn("node 4 is joining", replacing.stderr.readline())
        self.start("--join", id=4, peers=(1, 4))
        self.assertEqual(replacing.wait(PATIENCE), 0)
        self.assertEqual(nodes[3].wait(PATIENCE), 6)
        self.assertEqual([row["id"] for row in self.json("members")], [1, 2, 4])
        self.ctl("limits", "set", "locks.max_waiters", 5)
        self.assertIn({"name": "locks.max_waiters", "value": 5}, [{"name": row["name"], "value": row["value"]} for row in self.json("limits")])
        self.assertEqual(self.json("status")["membership"], "settled")
        for words in (("upgrade",), ("upgrade", "finalize")):
            rows = [row for row in self.json(*words) if row["node"] in (1, 2)]
            self.assertEqual([(row["version"] - row["in_force"], row["program"], row["upgrade"]) for row in rows], [(0, "current", "none")] * 2)
            self.assertGreater(rows[0]["version"], 3)  # the queues alone have 3
        nodes[2].kill()
        eventually(lambda: [row["state"] for row in self.json("upgrade")] == ["up", "down", "up"])

    def test_bad_command_lines(self):
        for words in (("--timeout", "soon", "status"), ("--servers", "nowhere", "status"), ("store",), ("lock", "m"),
                      ("--tls-key", "k", "status"), ("limits", "set", "a", "-1"), ("status", "locks")):
            with self.subTest(words):
                self.ctl(*words, code=2)
        self.assertIn("timed out", self.ctl("--timeout", "200ms", "status", code=1).stderr)
        for options in (("--peers", f"1={self.peers[1]}"), ("--administrator", "me")):
            self.assertEqual(self.spawn(BIN / "synod-coordinator", *options, stderr=subprocess.DEVNULL).wait(PATIENCE), 2)
