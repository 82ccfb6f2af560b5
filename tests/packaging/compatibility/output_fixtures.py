# SPDX-License-Identifier: BSL-1.0
"""Collects `/metrics` and the output of `synodctl --json`, from a release's programs or from today's.

Each scenario yields file names and their contents. A name that ends in .json has one JSON value.
It uses only what the last release has.
"""

import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

from release_build import LAST_RELEASE, unpack
from server_process import TIMEOUT_SECONDS, Node, cluster, free_addresses, http_text, start_daemon, wait_until

Outputs = Iterator[tuple[str, str]]


class Site:
    """A folder and the processes in it. `program` finds one by its name in today's build."""

    def __init__(self, program: Callable[[str], Path], stack: ExitStack) -> None:
        self.program, self.stack = program, stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.servers = ""

    def spawn(self, name: str, *words: object) -> subprocess.Popen[str]:
        command, pipe = [self.program(name), *map(str, words)], subprocess.PIPE
        process = subprocess.Popen(command, cwd=self.folder, stdin=pipe, stdout=pipe, text=True)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def daemon(self, name: str, *options: str, cluster_name: str = "fixture") -> tuple[Node, str]:
        """A single node and its status address."""
        [node] = self.stack.enter_context(cluster(self.program(name), self.folder, 1, cluster_name))
        [status] = free_addresses(1)
        self.servers = f"127.0.0.1:{node.port}"
        start_daemon(node, "--status", status, *options)
        wait_until(lambda: http_text(status, "/readyz") != "", "readiness")
        return node, status

    def spawn_synodctl(self, command: str) -> subprocess.Popen[str]:
        options = ("--json", "--yes", "--servers", self.servers, "--timeout", TIMEOUT_SECONDS)
        return self.spawn("synodctl", *options, *command.split())

    def synodctl(self, command: str) -> str:
        """Empty if it fails."""
        process = self.spawn_synodctl(command)
        output = process.communicate(timeout=2 * TIMEOUT_SECONDS)[0]
        return output if process.returncode == 0 else ""

    def outputs(self, commands: dict[str, str]) -> Outputs:
        for name, command in commands.items():
            if not (output := self.synodctl(command)):
                raise RuntimeError(f"synodctl {command} failed")
            yield f"{name}.json", output


def metrics(*addresses: str, awaited: str = "") -> str:
    """Those of all nodes in a row, once they have the series that need time to appear."""

    def fetch() -> str:
        pages = [http_text(address, "/metrics") for address in addresses]
        return "".join(pages) if all(pages) and any(awaited in page for page in pages) else ""

    return wait_until(fetch, f"metrics {awaited}")


def server(site: Site) -> Outputs:
    """With TLS and users, which add metrics."""
    key, certificate, users = (str(site.folder / name) for name in ("key", "certificate", "users"))
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node"
    request += " -addext subjectAltName=IP:127.0.0.1 -addext extendedKeyUsage=serverAuth,clientAuth"
    subprocess.run([*request.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
    Path(users).write_text("ann:" + subprocess.check_output(["openssl", "passwd", "-6", "secret"], text=True))
    tls = ("--tls-key", key, "--tls-certificate", certificate, "--tls-authorities", certificate)
    yield "metrics", metrics(site.daemon("synod-server", "--users", users, *tls)[1])


def etcd(site: Site) -> Outputs:
    node, status = site.daemon("synod-etcd")
    nodes = f'{{"peers": "{node.peers},2={free_addresses(1)[0]}/learner"}}'  # node 2 never starts
    wait_until(lambda: http_text(site.servers, "/v3/kv/put", '{"key": "YQ=="}'), "a write")
    wait_until(lambda: http_text(site.servers, "/v3/synod/nodes", nodes), "a learner")
    yield "metrics", metrics(site.servers, awaited="etcd_network_peer_sent_failures_total{")
    yield "status-metrics", metrics(status)


def proxy(site: Site) -> Outputs:
    listen, status, backend = free_addresses(3)
    site.spawn("synod-proxy", "--listen", listen, "--status", status, "--backend", backend)
    yield "metrics", metrics(status)


def coordinator(site: Site) -> Outputs:
    """On stored data, so that every table has rows."""
    unpack(f"{LAST_RELEASE}-coordinator", site.folder)
    status = site.daemon("synod-coordinator", cluster_name="synod")[1]
    commands = {
        "status": "status",
        "locks": "locks",
        "locks-list": "locks list log",
        "locks-release": "locks release log/owned --now",
        "registry": "registry",
        "registry-list": "registry list log",
        "queues": "queues",
        "queues-list": "queues list log",
        "queues-peek": "queues peek log",
        "queues-dead-letters": "queues dead-letters log workers",
        "queues-replay": "queues replay log workers",
        "queues-produce": "queues produce log body",
        "queues-purge": "queues purge log",
        "queues-discard": "queues discard log/retried workers 1",
        "queues-configure": "queues configure log --backoff 2s",
        "queues-create-group": "queues create-group log/later other",
        "queues-delete-group": "queues delete-group log/later other",
        "queues-delete": "queues delete log/later",
        "store-put": "store put key value",
        "store-list": "store list log/",
        "store-get": "store get key",
        "store-get-prefix": "store get --prefix log/",
        "store-delete": "store delete key",
    }
    yield from site.outputs(commands)
    watch = site.spawn_synodctl("store watch key --revision 5")
    assert watch.stdout
    for event in ("put", "delete"):
        yield f"store-watch-{event}.json", watch.stdout.readline()
    yield "metrics", metrics(status)


def service(site: Site, kind: str) -> Outputs:
    """Three nodes of fixtures/upgrade_roles.cpp."""
    addresses = free_addresses(11)
    clients, peers, status, unused = (addresses[at : at + 3] for at in range(0, 11, 3))
    entries = ",".join(f"{n}={address}" for n, address in enumerate(peers, 1))
    nodes = [site.spawn("synod-upgrade-roles", kind, clients[n], n + 1, entries, n, 4, status[n]) for n in range(3)]
    site.servers = ",".join(clients[:2])
    client = site.spawn("synod-upgrade-roles", kind, site.servers)
    client.communicate("produce topic\n", 2 * TIMEOUT_SECONDS)
    wait_until(lambda: all(http_text(address, "/readyz") for address in status), "readiness")
    wait_until(lambda: site.synodctl("limits"), "the protocol that lists limits")
    yield "metrics", metrics(*status, awaited="synod_queue_group_backlog{")
    commands = {
        "status": "status",
        "members": "members",
        "members-list": "members list",
        "limits": "limits",
        "limits-list": "limits list",
        "limits-set": "limits set queues.max_names 5",
        "backup": "backup file",
    }
    if kind == "plain":
        commands |= {"leader": "leader 2", "members-set": "members set 2/priority=1"}
    else:
        commands |= {"shards": "shards", "leader": "leader 2 --shard 0", "members-set": "members set 2/weight=2"}
        commands |= {"backup-partial": "backup --partial partial"}
    yield from site.outputs(commands)
    yield from site.outputs(
        {
            "members-add": f"members add 4={unused[0]} --no-wait",
            "members-drain": "members drain 4 --no-wait",
            "members-replace": f"members replace 3 5={unused[1]} --no-wait",
        }
    )
    if kind == "sharded":
        nodes[2].kill()
        yield "degraded-metrics", metrics(status[0], awaited="synod_node_down{")
        yield from recovery(site)


def recovery(site: Site) -> Outputs:
    """On the directories of a stopped service."""
    (site.folder / "stored").mkdir()
    unpack(f"{LAST_RELEASE}-sharded", site.folder / "stored")
    # The stored addresses are not this test's, and 0.3.0 does not dial them.
    usage = subprocess.check_output([site.program("synodctl"), "recover", "apply", "--help"], text=True)
    offline = " --offline" if "--offline" in usage else ""
    commands = {
        "recover-collect": "recover collect stored/1 report",
        "recover-plan": "recover plan plan report --lost 2,3,4",
        "recover-show": "recover show plan",
        "recover-apply": f"recover apply stored/1 plan{offline}",
        "recover-cancel": "recover cancel stored/1",
    }
    yield from site.outputs(commands)


SCENARIOS: dict[str, Callable[[Site], Outputs]] = {
    "server": server,
    "etcd": etcd,
    "proxy": proxy,
    "coordinator": coordinator,
    "plain": lambda site: service(site, "plain"),
    "sharded": lambda site: service(site, "sharded"),
}


def collect(scenario: str, program: Callable[[str], Path]) -> dict[str, str]:
    with ExitStack() as stack:
        return dict(SCENARIOS[scenario](Site(program, stack)))


def record_output(program: Callable[[str], Path], out: Path) -> None:
    for scenario in SCENARIOS:
        (out / scenario).mkdir()
        for name, text in collect(scenario, program).items():
            (out / scenario / name).write_text(text, encoding="utf-8")
