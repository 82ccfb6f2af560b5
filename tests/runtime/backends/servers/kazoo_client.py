# SPDX-License-Identifier: BSL-1.0
"""kazoo_client.py SERVERS lock|children|clear|allow|deny PATH. A lock is held until the program is interrupted."""

import signal
import sys
from contextlib import suppress

from kazoo.client import KazooClient
from kazoo.exceptions import NoNodeError
from kazoo.security import make_digest_acl

servers, action, path = sys.argv[1:]
signal.signal(signal.SIGINT, signal.default_int_handler)
client = KazooClient(servers)
client.start(timeout=60)
if action == "children":
    print("CHILDREN", len(client.get_children(path)))
elif action == "clear":
    client.delete(path, recursive=True)
elif action in ("allow", "deny"):  # for the user app, on the path and its children
    client.add_auth("digest", "app:secret")
    client.add_auth("digest", "root:root")
    client.ensure_path(path)
    rights = [make_digest_acl("root", "root", all=True)] + [make_digest_acl("app", "secret", all=True)] * (action == "allow")
    for each in [path] + [f"{path}/{child}" for child in client.get_children(path)]:
        with suppress(NoNodeError):
            client.set_acls(each, rights)
else:
    with suppress(KeyboardInterrupt), client.Lock(path, "kazoo", extra_lock_patterns=["-lock-"]):
        print("HOLDS", flush=True)
        signal.pause()
client.stop()
