# SPDX-License-Identifier: BSL-1.0
"""SYNOD BACKUP, synod-log restore, and the commands of docs/backups.md."""

import contextlib
import itertools
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Sequence

from server_support import PROGRAM, ROOT, Server, ServerTest, eventually, free_ports


def status(server: Server, name: str) -> str:
    return re.search(rf"^{name}:(\S*)", server.call("SYNOD", "STATUS").decode(), re.M)[1]


class Backups(ServerTest):
    def tool(self, *words: object, under: Sequence[str] = ()) -> subprocess.CompletedProcess[str]:
        command = [*under, PROGRAM.with_name("synod-log"), *words]
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False, timeout=120)

    def fixture(self, version: int = 2) -> str:
        archive = ROOT / f"tests/packaging/compatibility/fixtures/backup-{version}.tar.gz"
        subprocess.run(["tar", "-xzf", archive], cwd=self.folder, check=True)
        return "server.backup"

    def restore(self, backup: object, name: str, *options: str, floor: int = 0) -> tuple[Server, str]:
        peers = f"7=127.0.0.1:{free_ports(1)[0]}"
        era = ["--era-floor", str(floor)] if floor else []
        self.assertEqual(self.tool("restore", backup, f"{name}/data", peers, *era).stderr, "")
        server = Server(self.folder / name, ["--id", "7", "--peers", peers, *options])
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        server.wait_for("ready:")
        eventually(server.is_writable)
        return server, peers

    def test_a_follower_backup_grows_into_a_second_cluster(self) -> None:
        for protocol in ("raft", "paxos", "zab"):
            with self.subTest(protocol):
                chosen = ("--protocol", protocol)
                leader, follower, third = self.start_cluster("--backup-dir", self.folder, *chosen)
                leader.call("SYNOD", "NODES", leader.call("SYNOD", "NODES"))
                leader.call("SET", "large", "x" * 600_000)
                if protocol != "zab":
                    eventually(lambda node=follower: "begun" in str(node.call("SYNOD", "SNAPSHOT")))
                leader.call("SET", "last", protocol)
                backup = self.folder / f"{protocol}.backup"
                self.assertEqual(follower.call("SYNOD", "BACKUP", protocol), bytes(backup))
                self.assertEqual(backup.stat().st_mode & 0o77, 0)
                leader.call("SET", "last", "later")

                restored, peers = self.restore(backup, protocol, *chosen)
                joined = self.start("--join", *chosen, node=2, peers=f"{peers},2=127.0.0.1:{free_ports(1)[0]}")
                eventually(joined.is_writable)
                self.assertEqual(joined.call("MGET", "last", "large"), [protocol.encode(), b"x" * 600_000])
                self.assertNotEqual(status(restored, "cluster_id"), status(leader, "cluster_id"))
                self.assertEqual(third.call("GET", "last"), b"later")
                for node in (leader, follower, third, restored, joined):
                    node.kill()

    def test_each_restore_of_the_fixture_is_another_cluster(self) -> None:
        first, second = (self.restore(self.fixture(), name)[0] for name in "ab")
        self.assertEqual(first.call("MGET", "in-snapshot", "in-log"), [b"1", b"2"])
        self.assertNotEqual(status(first, "cluster_id"), status(second, "cluster_id"))

    def test_format_1_is_restored(self) -> None:
        server, _ = self.restore(self.fixture(1), "old")
        self.assertEqual(server.call("MGET", "in-snapshot", "in-log"), [b"1", b"2"])

    def test_format_3_is_restored_with_its_era_and_limits(self) -> None:
        server, _ = self.restore(self.fixture(3), "new", floor=4 * 10**15)
        self.assertEqual(server.call("MGET", "in-snapshot", "in-log"), [b"1", b"2"])

    def test_the_documented_fencing_token_rises_after_a_restore(self) -> None:
        script = re.search(r'eval "(.*?)"', (ROOT / "docs/server.md").read_text(), re.S)[1]
        tokens = []
        for name in "ab":
            server, _ = self.restore(self.fixture(), name)
            tokens += [int(server.call("EVAL", script, "2", lock, "token", "owner")) for lock in "xy"]
            self.assertIsNone(server.call("EVAL", script, "2", "x", "token", "rival"))
        self.assertEqual(tokens, sorted(set(tokens)))

    def test_a_clock_behind_the_data_changes_nothing(self) -> None:
        future = 8 * 10**15
        server, peers = self.restore(self.fixture(), "future", "--backup-dir", self.folder, floor=future)
        self.assertGreater(int(server.call("SYNOD", "SESSION", "OPEN", "60000")), future)
        server.call("SYNOD", "BACKUP", "future")
        server.kill()
        server.wait()
        before = self.tool("entries", "future/data").stdout
        for command in (("restore", "future.backup", "data", peers), ("alone", "future/data", "127.0.0.1:1")):
            self.assertIn("the clock is earlier", self.tool(*command).stderr)
            self.assertIn("too low", self.tool(*command, "--era-floor", str(future)).stderr)
            for bad in ("0", "-1", "1e3", str(2**53)):
                self.assertIn("--era-floor", self.tool(*command, "--era-floor", bad).stderr)
            self.assertEqual(self.tool("entries", "future/data").stdout, before)
            self.assertFalse((self.folder / "data").exists())
        self.restore("future.backup", "later", floor=future + 10**9)

    def test_a_backup_is_not_restored_for_another_program(self) -> None:
        for flag in ("--etcd", "--service"):
            done = self.tool("restore", flag, self.fixture(), "data", "1=127.0.0.1:1")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("a backup of 'synod-server'", done.stderr)
            self.assertFalse((self.folder / "data").exists())

    def test_clients_cannot_choose_a_path_or_overwrite(self) -> None:
        self.assertIn("--backup-dir", self.start().call("SYNOD", "BACKUP", "a"))
        backups = self.folder / "backups"
        backups.mkdir()
        (backups / "link.backup").symlink_to(self.folder / "target")
        server = self.start("--backup-dir", backups)
        eventually(server.is_writable)
        for names in ([], [""], ["../a"], ["a/../../a"], [str(self.folder / "a")], ["a\0"], ["a" * 129], ["a", "b"]):
            self.assertIn("takes a name", server.call("SYNOD", "BACKUP", *names))
        self.assertIn("exists", server.call("SYNOD", "BACKUP", "link"))
        with server.connect() as client:  # leaves without waiting
            client.pipeline(("SYNOD", "BACKUP", "a"))
        server.wait_for("backup written")
        self.assertEqual(sorted(path.name for path in backups.iterdir()), ["a.backup", "link.backup"])

    def test_an_unusable_backup_directory_is_reported_at_startup(self) -> None:
        (self.folder / "file").touch(0o755)
        self.assertIn("file: Not a directory", self.start("--backup-dir", self.folder / "file").log())
        self.assertNotIn("--backup-dir", self.start("--backup-dir", self.folder).log())
        late = self.folder / "late"
        server = self.start("--backup-dir", late)
        self.assertIn(f"--backup-dir {late}: No such file or directory", server.log())
        late.mkdir()
        eventually(server.is_writable)
        self.assertEqual(server.call("SYNOD", "BACKUP", "a"), bytes(late / "a.backup"))

    def test_a_failed_system_call_never_leaves_a_partial_restore_that_opens(self) -> None:
        trace = ["strace", "-E", "LSAN_OPTIONS=detect_leaks=0", "-f", "-o", "trace"]  # LSan needs ptrace itself
        if not shutil.which("strace") or self.tool("--help", under=trace).returncode != 0:
            self.skipTest("strace does not work here")
        restore = ("restore", self.fixture(), "data", "1=127.0.0.1:1", "--era-floor", "1000000")
        self.tool(*restore)
        complete = self.tool("entries", "data").stdout
        for call in ("flock", "getdents64", "fsync", "fdatasync", "pwrite64"):
            for nth in itertools.chain(range(1, 9), itertools.count(64)):  # skips most of the preallocation
                shutil.rmtree(self.folder / "data")
                done = self.tool(*restore, under=[*trace, "-e", call, "-e", f"inject={call}:error=EIO:when={nth}"])
                if "INJECTED" not in (self.folder / "trace").read_text():
                    break
                left = self.tool("entries", "data")
                with self.subTest(call=call, nth=nth):
                    if done.returncode != 0:
                        self.assertIn("Input/output error", done.stderr)
                    if done.returncode == 0 or len(left.stdout.splitlines()) > 2:
                        self.assertEqual(left.stdout, complete)

    def test_a_plan_recovers_a_log_on_rocksdb(self) -> None:
        peers = f"1=127.0.0.1:{free_ports(1)[0]}"
        options = ["--id", "1", "--peers", peers, "--store", "rocksdb", "--protocol", "zab"]

        def start(*flags: object) -> Server:
            server = Server(self.folder, [*options, *flags])
            self.addCleanup(server.wait)
            self.addCleanup(server.kill)
            return server

        server = start()
        eventually(lambda: server.poll() is not None or "ready:" in server.log())
        if "without RocksDB" in server.log() or not PROGRAM.with_name("synodctl").exists():
            self.skipTest("built without RocksDB or synodctl")
        eventually(server.is_writable)
        server.call("SET", "key", "value")
        server.terminate()
        server.wait()
        report, plan = self.folder / "report", self.folder / "plan"
        self.assertEqual(start("--recover-collect", report).wait(), 0)
        subprocess.run([PROGRAM.with_name("synodctl"), "recover", "plan", plan, report], capture_output=True, check=True)
        wrong = start("--recover-apply", report)
        self.assertEqual(wrong.wait(), 3)
        self.assertIn(f"{report}: not a plan", wrong.log())
        self.assertEqual(start("--recover-apply", plan).wait(), 0)
        server = start()
        server.wait_for("ready:")
        self.assertIn("executed the recovery plan", server.log())
        eventually(server.is_writable)
        self.assertEqual(server.call("GET", "key"), b"value")

    def test_the_documented_commands(self) -> None:
        if not shutil.which("redis-cli"):
            self.skipTest("redis-cli is missing")
        script = "".join(re.findall(r"```sh\n(.*?)```", (ROOT / "docs/backups.md").read_text(), re.S))
        ports = dict(zip(("6379", "7379", "6380", "7380"), free_ports(4), strict=True))
        script = re.sub("|".join(ports), lambda found: str(ports[found[0]]), script)
        environment = {**os.environ, "PATH": f"{PROGRAM.parent}:{os.environ['PATH']}"}
        output = self.folder / "output"
        with output.open("w") as out:
            shell = subprocess.Popen(
                ["bash", "-ec", script], cwd=self.folder, env=environment, stdout=out, stderr=out, start_new_session=True
            )
        try:
            self.assertEqual(shell.wait(60), 0, output.read_text())
            self.assertIn("hello\n", output.read_text())
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
