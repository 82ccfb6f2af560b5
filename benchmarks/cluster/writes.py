# SPDX-License-Identifier: BSL-1.0
"""Writes a second and CPU seconds, beside etcd."""

from contextlib import ExitStack

import tools
from etcd import Etcd, by_version
from harness.cluster import Cluster
from harness.outcome import say
from harness.processes import cpu_seconds

CLIENTS = (1, 50, 200)


class Side:
    """Three servers that are measured."""

    def __init__(self, pids, run):
        self.pids, self.run = pids, run


def rows_of(options, synod, rivals):
    """{(client, system, operation, clients): what runs it once}; all runs take about as long."""
    leader = synod.wait_leader().client
    pids = [node.process.pid for node in synod.nodes]
    rows = {}

    def row(client, system, operation, clients, processes, run):
        rows[client, system, operation, clients] = Side(processes, run)

    for clients in CLIENTS:
        for operation in ("set", "incr"):
            if options.load:
                row("go", "synod", operation, clients, pids,
                    lambda o=operation, c=clients: tools.go_load(options, "redis", [leader],
                                                                 operation=o, clients=c))
            row("redis-benchmark", "synod", operation, clients, pids,
                lambda o=operation, c=clients: benchmark(options, leader, o, c))
        for name, etcd in rivals.items():
            theirs = [process.pid for process in etcd.processes]
            for connections in sorted({1, min(8, clients), clients}):
                row("go", f"{name}, {connections} connection{'s' * (connections > 1)}", "put", clients, theirs,
                    lambda to=etcd.clients, c=clients, n=connections: tools.go_load(options, "etcd", to, clients=c,
                                                                                    connections=n))
    return rows


rates = {}  # requests that take redis-benchmark a second, as seen last


def benchmark(options, address, operation, clients):
    """redis-benchmark takes a number of requests, not of seconds."""
    expected = rates.get((operation, clients)) or tools.redis_benchmark(
        address, operation, clients, 500 * min(clients, 10))["per_second"]
    requests = max(200, int(expected * options.seconds))
    report = tools.redis_benchmark(address, operation, clients, requests)
    rates[operation, clients] = report["per_second"]
    return report | {"writes": requests}


def once(side):
    before = sum(map(cpu_seconds, side.pids))
    report = side.run()
    used = sum(map(cpu_seconds, side.pids)) - before
    # The load program's warm-up costs as well: per second it is as much as the rest.
    writes = report["writes"] if "seconds" not in report else report["per_second"] * (report["seconds"] + 0.3)
    return report | {"cpu_s_per_1000": used * 1000 / writes}


def measure(options, folder, chance):
    # With --beside, etcd would only take time between the two servers.
    programs = by_version(options.etcd) if options.load and not options.beside else {}
    if not programs and not options.beside:
        say(f"SKIPPED: comparison with etcd: {'etcd' if options.load else 'the Go load program'} is missing")
    with Cluster(options.server, folder) as synod, ExitStack() as running:
        synod.start()
        rivals = {}
        for name, program in programs.items():
            (folder / name).mkdir()
            rivals[name] = running.enter_context(Etcd(folder / name, program))
            rivals[name].wait_ready(options.load)
        return run_all(options, rows_of(options, synod, rivals), chance)


def run_all(options, rows, chance):
    reports = {key: [] for key in rows}
    for turn in range(options.rounds):
        say(f"writes: round {turn + 1} of {options.rounds}, {len(rows)} rows")
        keys = list(rows)
        chance.shuffle(keys)
        for key in keys:
            reports[key].append(once(rows[key]))
    found = [{"client": key[0], "system": key[1], "operation": key[2], "clients": key[3],
              **tools.medians(reports[key])} for key in rows]
    compare(found)
    return found


def compare(rows):
    """Beside each row of ours by the same client: how many times etcd's best it is."""
    for row in rows:
        rivals = [(one["per_second"], one["system"]) for one in rows
                  if one["system"].startswith("etcd") and one["clients"] == row["clients"]]
        if row["system"] == "synod" and rivals:
            rate, system = max(rivals)
            row.update(of_etcds_best=row["per_second"] / rate, best_etcd=system)
