# SPDX-License-Identifier: BSL-1.0
"""Writes the data directory that etcd_operations_test.py opens. Usage: ARCHIVE.tar.gz"""

import pathlib
import sys
import tarfile
import tempfile

from etcd_fixture import Member, b64
from server_support import free_ports


def fill(node: Member, lease: int, place: str) -> None:
    node.call("/lease/grant", ID=lease, TTL=1_000_000)
    node.put(place, "old")
    node.put(place, "new", lease=lease)
    key = b64(place + "-deleted")
    node.call("/kv/txn", success=[{"request_put": {"key": key}}])
    node.call("/kv/deleterange", key=key)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        node = Member(pathlib.Path(folder), 1, f"1=127.0.0.1:{free_ports(1)[0]}")
        try:
            node.start()
            fill(node, 1, "snapshot")
            node.stop()
            node.start()
            fill(node, 2, "log")
            node.call("/kv/compaction", revision=2)
            node.call("/maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=7)
        finally:
            node.kill()
        with tarfile.open(sys.argv[1], "w:gz") as archive:
            archive.add(node.data / "log", "log")


if __name__ == "__main__":
    main()
