# SPDX-License-Identifier: BSL-1.0
"""What a case is given: a cluster of either kind, with the same operations."""

import abc
import re
import uuid

from nodes import CALL_SECONDS, ELECTION_SECONDS, SHARDS, Node, eventually, expect, peer_list, poll


class Cluster(abc.ABC):
    """Begins with three initial members that have not been started."""

    kind: str
    leader_metric: str
    divergence_metric: str
    admits_removed_ids: bool

    def __init__(self, program, folder, **options):
        self.program = program
        self.folder = folder
        self.options = {
            "cluster": uuid.uuid4().hex,
            "shards": SHARDS,
            "election_timeout_ms": round(ELECTION_SECONDS * 1000),
            "call_timeout_ms": round(CALL_SECONDS * 1000),
            **options,
        }
        self.problems = []
        self.all_nodes = []
        self.initial = [self.new_node(number) for number in (1, 2, 3)]
        for node in self.initial:
            node.peers = self.initial

    def new_node(self, number, *contacts):
        node = Node(self, number)
        node.peers = [*contacts, node]
        self.all_nodes.append(node)
        return node

    def start(self, *nodes, **options):
        for node in nodes:
            node.start(**options)

    def kill(self):
        for node in self.all_nodes:
            node.kill()

    def establish(self, value="first", **options):
        """Bootstraps the initial members, and returns them once all have `value`."""
        self.start(*self.initial, **options)
        self.settle(value)
        return self.initial

    def settle(self, value):
        for node in self.initial:
            node.wait_for_connections(2)
        for node in self.initial:
            self.wait_for_identity(node)
        self.initial[0].write(value)
        for node in self.initial:
            node.expect_value(value)
            node.wait_for(node.is_ready, "readiness")

    def cluster_id(self, node):
        """None while the cluster is provisional."""
        found = re.search(r'synod_cluster_info\{id="(\w+)"', node.fetch("/metrics")[1])
        return found[1] if found and found[1].strip("0") else None

    def wait_for_identity(self, node):
        node.wait_for(lambda: self.cluster_id(node), "a cluster ID")

    def leader(self):
        """Of a sharded service: the leader of its first shard."""
        return eventually(
            lambda: next((node for node in self.initial if node.metric(self.leader_metric)), None),
            "a leader",
        )

    # --- checks that let the case continue, so that a wrong message hides no later failure ---

    def check(self, condition, message):
        if not condition:
            self.problems.append(message)

    def check_message(self, node, found, *messages):
        self.check(
            any(message in found for message in messages),
            f"{node} reported '{found}' instead of {' or '.join(map(repr, messages))}",
        )

    def expect_stop(self, node, *messages):
        """Returns whether it has stopped. In either case it must serve nothing."""
        if failure := poll(node.failure):
            self.check_message(node, failure, *messages)
        self.check(failure, f"{node} did not stop with {messages}")
        node.expect_unavailable()
        node.kill()
        return bool(failure)

    def expect_no_start(self, node, *messages, **options):
        """Twice, because a failed start must not clear its cause."""
        for _ in range(2):
            failure = node.launch("serve", **options)
            expect(failure, f"{node} has started, but should have failed with {messages}")
        self.check_message(node, failure, *messages)

    def expect_fence(self, node, *messages, **options):
        if self.expect_stop(node, *messages):
            self.expect_no_start(node, "data: ", **options)

    # --- what differs between the kinds ---

    @abc.abstractmethod
    def add(self, new, members, **options):
        """Starts `new` as a joining node, and returns once it votes with `members`."""

    @abc.abstractmethod
    def listing_request(self, new, members):
        """The words of an operator's request to add `new` to `members`."""

    @abc.abstractmethod
    def replace(self, old, new, members):
        """Starts `new` in place of `old`, and returns once it votes with `members`."""

    @abc.abstractmethod
    def remove(self, old, members):
        """Returns once only `members` are left."""

    @abc.abstractmethod
    def recover(self, survivor):
        """Forces a recovery from the directory of a node that is not running, and starts it."""

    @abc.abstractmethod
    def restore(self, backup):
        """Restores a backup into the initial members, whose directories are missing."""


class Plain(Cluster):
    kind = "plain"
    leader_metric = "synod_leads"
    divergence_metric = "synod_state_diverged_index"
    admits_removed_ids = True
    recovery_changes_id = True

    def wait_for_voters(self, members):
        wanted = {"synod_voters": len(members), "synod_joining_nodes": 0, "synod_leaving_nodes": 0}
        for node in reversed(members):
            node.insist("get", "probe")
            node.wait_for(
                lambda node=node: all(node.metric(name) == wanted[name] for name in wanted),
                f"{len(members)} voters",
            )

    def add(self, new, members, **options):
        new.start(joins=1, **options)
        self.wait_for_voters([*members, new])

    def listing_request(self, new, members):
        return "change_nodes", peer_list([*members, new])

    def replace(self, old, new, members):
        new.start(replaces=old.id)
        self.wait_for_voters([*members, new])

    def remove(self, old, members):
        members[0].insist("change_nodes", peer_list(members))
        self.wait_for_voters(members)

    def recover(self, survivor):
        survivor.run("recover", address=survivor.address)
        survivor.peers = [survivor]
        survivor.start()

    def restore(self, backup):
        first = self.initial[0]
        first.peers = [first]
        first.run("restore", backup=backup)
        first.start()
        for count, node in enumerate(self.initial[1:], 1):
            self.add(node, self.initial[:count])


class Sharded(Cluster):
    kind = "sharded"
    leader_metric = 'synod_shard_leads{shard="0"}'
    divergence_metric = "synod_groups_diverged"
    admits_removed_ids = False
    recovery_changes_id = False

    def change(self, through, *request):
        through.insist(*request)
        through.insist("wait_until_balanced")

    def add(self, new, members, **options):
        new.start(joins=1, **options)
        self.change(members[0], *self.listing_request(new, members))

    def listing_request(self, new, members):
        return "add_node", new.entry

    def replace(self, old, new, members):
        new.start(joins=1)
        self.change(members[0], "replace_node", old.id, new.entry)

    def remove(self, old, members):
        self.change(members[0], "drain_node", old.id)
        members[0].wait_for(lambda: members[0].metric("synod_nodes") == len(members), "the removal")

    def recover(self, survivor):
        survivor.run("recover", address=survivor.address)
        survivor.start()

    def restore(self, backup):
        self.start(*self.initial, awaits_restore=1)
        for node in self.initial:
            node.wait_for_connections(2)
        self.initial[0].insist("restore", backup)


KINDS = (Plain, Sharded)
