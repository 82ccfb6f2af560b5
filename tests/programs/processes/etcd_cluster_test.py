# SPDX-License-Identifier: BSL-1.0
"""Members, health, failover and the consistency of followers."""

import concurrent.futures
import json
import signal

from etcd_fixture import EtcdTest, Member, b64
from server_support import PATIENCE, eventually, free_ports


def client_urls(node: Member) -> dict[int, list[str]]:
    members = node.call("/cluster/member/list", linearizable=True)["members"]
    return {int(each["ID"]): each.get("clientURLs", []) for each in members}


def urls_of(*nodes: Member) -> dict[int, list[str]]:
    return {node.id: [f"http://{node.endpoint}"] for node in nodes}


class Cluster(EtcdTest):
    def test_writes_survive_a_killed_leader_exactly_once(self) -> None:
        nodes = leader, first, second = self.start_cluster()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            writes = [pool.submit(first.put, "key", "x") for _ in range(200)]
            writes[20].result()
            leader.kill()
        revisions = sorted(int(each.result()["header"]["revision"]) for each in writes)
        self.assertEqual(revisions, list(range(2, 202)))

        self.assertEqual(second.stop(), 0)
        second.start()
        self.assertEqual(client_urls(second), urls_of(*nodes))

        first.kill()
        eventually(lambda: second.leader() == 0)
        self.assertEqual(second.http("/health"), (503, '{"health":"false","reason":"RAFT NO LEADER"}'))
        self.assertFalse(second.is_ready())
        self.assertEqual(second.http("/health?serializable=true")[0], 200)
        self.assertEqual(second.http("/livez")[0], 200)
        self.assertEqual(second.call("/maintenance/status")["errors"], ["etcdserver: no leader"])
        self.assertEqual(second.get("key", serializable=True), "x")

    def test_a_lagging_follower_waits_for_its_own_store(self) -> None:
        peers = ",".join(f"{n}=127.0.0.1:{port}" for n, port in enumerate(free_ports(5), 1))
        options = ("--snapshot-entries", 20, "--keep-entries", 0, "--bootstrap", "majority")
        nodes = [self.member(*options, node=n, peers=peers) for n in (1, 2, 3, 4)]
        for node in nodes[:3]:
            node.start()
        writer, late = nodes[0], nodes[3]
        eventually(writer.is_ready)
        self.assertEqual(client_urls(writer)[5], [])
        for step in ("read", "write"):
            for number in range(40):
                writer.put(str(number), "x" * 30_000)
            writer.put("key", "old")
            late.start("--sync-delay-ms", 50)
            if step == "read":
                self.assertEqual(late.get("key"), "old")
            else:
                late.put("key", "new")
                self.assertEqual(late.get("key", serializable=True), "new")
            late.kill()

    def test_move_leader_and_restart_leases(self) -> None:
        leader, target, other = self.start_cluster()

        def move(at: Member, to: int) -> object:
            return at.call("/maintenance/transfer-leadership", targetID=to).get("message")

        self.assertEqual(move(other, target.id), "etcdserver: not leader")
        for stranger in (0, 9):
            self.assertEqual(move(leader, stranger), "etcdserver: bad leader transferee")
        self.assertIsNone(move(leader, leader.id))
        leader.call("/lease/grant", ID=1, TTL=600)
        eventually(lambda: int(leader.call("/lease/timetolive", ID=1)["TTL"]) <= 597)
        self.assertIsNone(move(leader, target.id))
        eventually(lambda: int(target.call("/lease/timetolive", ID=1)["TTL"]) > 597)
        self.assertEqual(target.leader(), target.id)
        for command in ("health", "status"):
            done = other.etcdctl("endpoint", command, "--cluster")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(leader.endpoint, done.stdout + done.stderr)

    def test_replace_demote_and_remove(self) -> None:
        leader, kept, lost = self.start_cluster()
        leader.put("key", "value")
        self.assertEqual(lost.stop(), 0)
        eventually(lambda: "synod_connected_nodes 1" in leader.http("/metrics")[1])
        remove = "/cluster/member/remove"
        self.assertIn("no quorum", leader.call(remove, ID=kept.id)["message"])
        self.assertEqual(leader.call(remove, ID=9)["message"], "etcdserver: member not found")
        self.assertEqual(leader.call("/synod/nodes", peers="nonsense")["code"], 9)

        peers = [each for each in leader.peers.split(",") if not each.startswith(f"{lost.id}=")]
        new = self.member(node=4, peers=",".join([*peers, f"4=127.0.0.1:{free_ports(1)[0]}"]))
        new.start("--replace", lost.id)
        eventually(lambda: client_urls(leader) == urls_of(leader, kept, new))
        self.assertEqual(new.get("key"), "value")
        eventually(lambda: "isLearner" not in new.call("/maintenance/status"))
        kept.call("/synod/nodes", peers=new.peers + "/learner")
        eventually(lambda: "isLearner" in new.call("/maintenance/status"))
        self.assertEqual(len(leader.call(remove, ID=4)["members"]), 2)
        self.assertEqual(new.process.wait(PATIENCE), 6)

        kept.kill()
        leader.kill()
        leader.peers = next(each for each in leader.peers.split(",") if each.startswith(f"{leader.id}="))
        leader.spawn("--alone")
        self.assertEqual(leader.process.wait(PATIENCE), 0)
        leader.start()
        self.assertEqual(leader.get("key"), "value")

    def test_version_urls_and_unimplemented_methods(self) -> None:
        node = self.start("--advertise-client-url", "https://localhost:1")
        self.assertEqual(client_urls(node), {1: ["https://localhost:1"]})
        version = json.loads(node.http("/version")[1])["etcdserver"]
        self.assertEqual(node.call("/maintenance/status")["version"], version)
        for path in ("/auth/enable", "/cluster/member/add", "/maintenance/downgrade"):
            self.assertEqual(node.call(path)["code"], 12)
        node.process.send_signal(signal.SIGHUP)
        node.wait_for("SIGHUP")
        self.assertEqual(node.stop(), 0)
        node.options, node.listen = ("--trusted-network",), f"0.0.0.0:{node.port}"
        node.start()
        self.assertEqual(client_urls(node), urls_of(node))

    def test_waiting_reads_are_limited(self) -> None:
        peers = "1=127.0.0.1:{},2=127.0.0.1:{}".format(*free_ports(2))
        node = self.member("--max-pending-reads", 1, "--request-timeout-ms", 600_000, peers=peers)
        node.start()
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            reads = [pool.submit(node.call, "/kv/range", key=b64("a")) for _ in range(2)]
            first = next(concurrent.futures.as_completed(reads)).result()
            node.kill()
        self.assertEqual(first["message"], "etcdserver: too many requests")
        self.assertIn("--max-pending-reads", node.log())
