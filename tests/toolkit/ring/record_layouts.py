#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Prints recorded_layouts.hpp, before `./dev format`: the owners of 400 keys in real nginx and twemproxy processes.

usage: unshare -rn tests/toolkit/ring/record_layouts.py NGINX NUTCRACKER
The new network namespace makes the fixed addresses available, and keeps both programs on loopback.
"""

import http.client
import socket
import socketserver
import string
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import contextmanager
from pathlib import Path

KEYS = [f"key-{i}" + "\u00e9" * (i % 2) for i in range(400)]
PORT = 9000
PROLOGUE = """// SPDX-License-Identifier: BSL-1.0
// Written by record_layouts.py.
#pragma once

#include <string_view>
#include <vector>

#include "synod/ring/node.hpp"

namespace synod::test {

struct recorded_layout {
  std::string_view name;
  std::vector<ring_node_view> servers;
  std::string_view owners;  ///< a letter for each key: a for the first server
};

inline std::vector<recorded_layout> recorded_layouts() {
  return {"""


@contextmanager
def running(*command):
    with subprocess.Popen(command) as process:
        try:
            for _ in range(100):
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", PORT)) == 0:
                        break
                time.sleep(0.05)
            yield
        finally:
            process.terminate()


def nginx_owners(folder, servers):
    """Nobody listens on the addresses; the error response names the one that nginx tried."""
    upstream = "".join(f"server {name} weight={weight} max_fails=0;" for name, weight in servers)
    temporary = "".join(f"{kind}_temp_path {folder};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(
        f"daemon off; master_process off; user root; pid {folder}/pid; error_log /dev/null; events {{}}"
        f"http {{ access_log off; {temporary} upstream all {{ hash $http_key consistent; {upstream} }}"
        f"server {{ listen 127.0.0.1:{PORT}; location / {{ proxy_pass http://all; proxy_next_upstream off;"
        "add_header Owner $upstream_addr always; } } }")
    tried = [name.replace("UNIX:", "unix:") if name.rstrip(string.digits).endswith(":") or "/" in name else name + ":80"
             for name, _ in servers]
    with running(sys.argv[1], "-e", "/dev/null", "-c", folder / "nginx.conf"):
        for key in KEYS:
            connection = http.client.HTTPConnection("127.0.0.1", PORT)
            connection.request("GET", "/", headers={"Key": key.encode()})
            yield tried.index(connection.getresponse().getheader("Owner").replace("UNIX:", "unix:"))
            connection.close()


class Backend(socketserver.BaseRequestHandler):
    def handle(self):
        while self.request.recv(4096):
            self.request.sendall(b":%d\r\n" % (int(self.request.getsockname()[0].split(".")[3]) - 1))


def twemproxy_owners(folder, hash_name, servers):
    """Server i is 127.0.0.(i + 1), and responds with i."""
    lines = "".join(f"   - {name}:{weight}\n" if ":" in name else f"   - 127.0.0.{i}:6379:{weight} {name}\n"
                    for i, (name, weight) in enumerate(servers, 1))
    (folder / "pool.yml").write_text(f"pool:\n  listen: 127.0.0.1:{PORT}\n  redis: true\n  distribution: ketama\n"
                                     f"  hash: {hash_name}\n  servers:\n{lines}")
    with (running(sys.argv[2], "-a", "127.0.0.1", "-o", folder / "log", "-c", folder / "pool.yml"),
          socket.create_connection(("127.0.0.1", PORT)) as proxy):
        for key in map(str.encode, KEYS):
            proxy.sendall(b"*2\r\n$6\r\nSTRLEN\r\n$%d\r\n%s\r\n" % (len(key), key))
            yield int(proxy.recv(100)[1:])


def print_row(layout, servers, owners):
    letters = "".join(string.ascii_lowercase[each] for each in owners)
    print(f'{{"{layout}", {{' + ",\n  ".join(f'{{"{name}", {weight}}}' for name, weight in servers) + "},")
    print("\n".join(f' "{letters[at:at + 80]}"' for at in range(0, len(letters), 80)) + "},")


def main():
    if len(sys.argv) != 3 or subprocess.check_output(["ip", "link", "show", "up"]):
        sys.exit(__doc__)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for port in (6379, 11211):
        backends = socketserver.ThreadingTCPServer(("", port), Backend)
        backends.daemon_threads = True
        threading.Thread(target=backends.serve_forever, daemon=True).start()
    print(PROLOGUE)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        servers = [("127.0.0.1:8080", 1), ("127.0.0.2", 3), ("127.0.0.2:81", 2), ("[::1]:8080", 1), ("[::1]", 1),
                   ("unix:/nonexistent/a:1", 2), ("UNIX:/nonexistent/b", 1)]
        print_row("nginx", servers, nginx_owners(folder, servers))
        mixed = [("127.0.0.1:11211", 5), ("127.0.0.2:6379", 3), ("cache-3", 1), ("b", 2)]
        for hash_name in ("fnv1a_64", "md5", "one_at_a_time", "crc32a"):
            print_row(hash_name, mixed, twemproxy_owners(folder, hash_name, mixed))
        equal = [(f"s{i}", 1) for i in range(25)]  # rounding gives each 156 points
        print_row("fnv1a_64", equal, twemproxy_owners(folder, "fnv1a_64", equal))
    print("};\n}\n\n}  // namespace synod::test")


main()
