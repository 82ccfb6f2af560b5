# SPDX-License-Identifier: BSL-1.0
"""A proxy in front of each node's peer port.

A node has one address for all its peers, and TLS hides who dials. So the proxy looks up which process owns the socket.
"""

import collections
import os
import socket
import threading
from pathlib import Path

from harness.proxy import Direction, Links


class PeerLinks(Links):
    def __init__(self, cluster):
        self.cluster = cluster
        self.directions = collections.defaultdict(Direction)
        self.sockets = {}
        self.lock = threading.Lock()
        self.listeners = []

    def mend(self):
        for direction in list(self.directions.values()):
            direction.delay = direction.jitter = 0.0
            direction.open.set()

    def listen_for(self, node):
        host, port = node.address.split(":")
        self.listeners.append(socket.create_server((host, int(port))))
        threading.Thread(target=self._accept_any, args=(self.listeners[-1], node), daemon=True).start()
        return self.listeners[-1]

    def _accept_any(self, listener, node):
        while True:
            try:
                near, (_, port) = listener.accept()
            except OSError:
                return
            source = self._owner_of(port, listener.getsockname()[1])
            if source is None:
                near.close()
            else:
                threading.Thread(target=self._serve, args=(near, source, node.id), daemon=True).start()

    def _owner_of(self, port, remote_port):
        rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
        wanted = {f"socket:[{row[9]}]" for row in rows
                  if row[1].endswith(f":{port:04X}") and row[2].endswith(f":{remote_port:04X}")}
        for node in list(self.cluster.all_nodes):
            process = node.process
            if process and wanted & open_files(process.pid):
                return node.id
        return None


def open_files(pid):
    """Descriptors, and the process itself, may go away meanwhile."""
    found = set()
    try:
        descriptors = list(Path(f"/proc/{pid}/fd").iterdir())
    except OSError:
        return found
    for each in descriptors:
        try:
            found.add(os.readlink(each))
        except OSError:
            continue
    return found
