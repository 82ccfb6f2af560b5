# SPDX-License-Identifier: BSL-1.0
"""The cases; importing this package registers them all, in the order in which they run."""

# pylint: disable=unused-import
from cases import kill, power, freeze, partition, disk, clock, restart, members  # noqa: F401
from cases import operations, quorums, sessions, pipelines, bad_clients, bad_peers  # noqa: F401
from cases import limits, replies, tls, go_redis, redis_py  # noqa: F401
