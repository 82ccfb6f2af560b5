# SPDX-License-Identifier: BSL-1.0
"""synod-etcd's Lock and Election services."""

import json
import select
import socket

import etcd_http2 as h2
from etcd_fixture import EtcdTest, b64
from server_support import PATIENCE, eventually

NAME = b64("job")


def queue_length(node):
    found = node.call("/kv/range", key=b64("job/"), range_end=b64("job0"))
    return int(found.get("count", 0)) if "header" in found else None


class Concurrency(EtcdTest):
    def grant(self, node, *leases):
        for lease in leases:
            self.assertIn("ID", node.call("/lease/grant", ID=lease, TTL=600))

    def begin(self, node, path, **request):
        connection = node.connect()
        self.addCleanup(connection.close)
        connection.request("POST", "/v3" + path, json.dumps({"name": NAME, **request}))
        return connection

    def wait_in_line(self, node, path, **request):
        before = queue_length(node)
        connection = self.begin(node, path, **request)
        eventually(lambda: queue_length(node) == before + 1)
        self.assert_waits(connection)
        return connection

    def assert_waits(self, connection):
        self.assertEqual(select.select([connection.sock], [], [], 0.1)[0], [])

    def test_waiters_take_turns_across_an_election(self):
        leader, node, other = self.start_cluster()
        self.grant(node, 1, 2, 3)
        key = node.call("/lock/lock", name=NAME, lease=1)["key"]
        self.assertEqual(key, b64("job/1"))
        self.assertEqual(other.call("/lock/lock", name=NAME, lease=1)["key"], key)
        second = self.wait_in_line(other, "/lock/lock", lease=2)
        third = self.wait_in_line(node, "/lock/lock", lease=3)
        leader.kill()
        eventually(node.is_ready)
        self.assert_waits(second)
        node.call("/lock/unlock", key=key)
        self.assertEqual(json.load(second.getresponse())["key"], b64("job/2"))
        self.assert_waits(third)
        node.call("/lease/revoke", ID=2)
        self.assertEqual(json.load(third.getresponse())["key"], b64("job/3"))

    def test_a_waiter_without_its_lease_gets_no_lock(self):
        node = self.start()
        self.assertEqual(node.call("/lock/lock", name=NAME, lease=9)["code"], 5)
        self.grant(node, 2)
        key = node.call("/lock/lock", name=NAME)["key"]
        waiter = self.wait_in_line(node, "/lock/lock", lease=2)
        node.call("/lease/revoke", ID=2)
        node.call("/lock/unlock", key=key)
        self.assertIn("session is expired", json.load(waiter.getresponse())["message"])

    def test_a_cancelled_call_leaves_the_queue(self):
        node = self.start()
        node.call("/lock/lock", name=NAME)
        connected = socket.create_connection(("127.0.0.1", node.port), PATIENCE)
        client = h2.Client(connected)
        self.addCleanup(client.close)
        stream = client.start("/v3lockpb.Lock/Lock", h2.message(b"job"))
        eventually(lambda: queue_length(node) == 2)
        client.cancel(stream)
        eventually(lambda: queue_length(node) == 1)
        self.wait_in_line(node, "/lock/lock").close()
        eventually(lambda: queue_length(node) == 1)

    def test_election(self):
        node = self.start()
        self.grant(node, 1, 2)
        self.assertIn("no leader", node.call("/election/leader", name=NAME)["message"])
        observer = self.begin(node, "/election/observe")
        first = node.call("/election/campaign", name=NAME, lease=1, value=b64("a"))
        seen = observer.getresponse()

        def assert_leads(value):
            self.assertEqual(json.loads(seen.readline())["result"]["kv"]["value"], value)
            self.assertEqual(node.call("/election/leader", name=NAME)["kv"]["value"], value)

        assert_leads(b64("a"))
        second = self.wait_in_line(node, "/election/campaign", lease=2, value=b64("c"))
        node.call("/election/proclaim", leader=first["leader"], value=b64("b"))
        assert_leads(b64("b"))
        node.call("/election/resign", leader=first["leader"])
        self.assertEqual(json.load(second.getresponse())["leader"]["lease"], "2")
        assert_leads(b64("c"))
        late = node.call("/election/proclaim", leader=first["leader"], value=b64("x"))
        self.assertEqual(late["message"], "election: not leader")
