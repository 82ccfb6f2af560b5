# SPDX-License-Identifier: BSL-1.0
"""kazoo_client.py SERVERS lock|children|clear PATH. A lock is held until the program is interrupted."""

import signal
import sys
from contextlib import suppress

from kazoo.client import KazooClient

servers, action, path = sys.argv[1:]
signal.signal(signal.SIGINT, signal.default_int_handler)
client = KazooClient(servers)
client.start(timeout=60)
if action == "children":
    print("CHILDREN", len(client.get_children(path)))
elif action == "clear":
    client.delete(path, recursive=True)
else:
    with suppress(KeyboardInterrupt), client.Lock(path, "kazoo", extra_lock_patterns=["-lock-"]):
        print("HOLDS", flush=True)
        signal.pause()
client.stop()
