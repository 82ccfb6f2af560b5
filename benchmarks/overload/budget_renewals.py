# SPDX-License-Identifier: BSL-1.0
"""The rate of lease renewals on one keep-alive stream of synod-etcd, with slow commits."""

import socket
import time
from argparse import Namespace
from collections.abc import Iterator
from contextlib import closing

import etcd_http2 as h2  # type: ignore[import-not-found]
from budget_nodes import IDS, PATIENCE, Nodes
from harness.outcome import expect_equal  # type: ignore[import-not-found]
from sections import verdict  # type: ignore[import-not-found]
from targets import Row

LEASES = range(1, 10_001)
ROUNDS = 10
TTL = 3600


def grant(address: tuple[str, int]) -> None:
    with closing(h2.Client(socket.create_connection(address, PATIENCE))) as client:
        for first in range(0, len(LEASES), 500):
            streams = [client.start(h2.GRANT, h2.framed(h2.integer(1, TTL) + h2.integer(2, lease)))
                       for lease in LEASES[first:first + 500]]
            expect_equal({client.result(each).status for each in streams}, {(0, "")}, "granting leases")


def renewals_per_second(address: tuple[str, int]) -> float:
    requests = b"".join(h2.framed(h2.integer(1, lease)) for lease in LEASES) * ROUNDS
    with closing(h2.Client(socket.create_connection(address, PATIENCE))) as client:
        began = time.monotonic()
        stream = client.call(h2.KEEP_ALIVE, requests)
        seconds = time.monotonic() - began
    expect_equal(stream.status, (0, ""), "the status of the stream")
    full_ttl = h2.integer(3, TTL)
    expect_equal(sum(each.endswith(full_ttl) for each in stream.messages()), len(LEASES) * ROUNDS, "renewals")
    return len(LEASES) * ROUNDS / seconds


def renewals(options: Namespace) -> Iterator[Row]:
    with Nodes(options.programs / "synod-etcd", options.work, "--sync-delay-ms", 40) as nodes:
        nodes.start(*IDS)
        leader = nodes.leader()
        grant(nodes.address(leader))
        for role, node in (("the leader", leader), ("a follower", min(set(IDS) - {leader}))):
            yield {"renewals/s_on": role, **verdict(renewals_per_second(nodes.address(node)), ">=", 20_000)}
