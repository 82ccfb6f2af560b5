#!/usr/bin/env python3
"""Draws the charts of docs/images from measurements.

    plots.py DRAW CURVES.csv RING.json PLACEMENT.json FOLDER

DRAW is the program synod-draw; CURVES what synod-curves, synod-policy-curves and
synod-protocol-curves print; the two others are reports of `./dev bench ring` and `./dev bench placement`.
"""

import csv
import json
import pathlib
import re
import subprocess
import sys


def medians(report):
    """{(family, contender, name, argument): the benchmark's medians}, of names family/contender/name:argument."""
    found = {}
    for one in json.loads(pathlib.Path(report).read_text())["benchmarks"]:
        parts = re.match(r"([^/]+)/([^/]+)/(\w+):(\d+)", one["run_name"])
        if parts and one.get("aggregate_name", "median") == "median" and "cpu_time" in one:
            family, contender, name, x = parts.groups()
            found[family, contender, name, int(x)] = one
    return found


def rows_of(measured, family, value, argument="points"):
    return [(contender, x, value(one)) for (of, contender, name, x), one in sorted(measured.items())
            if of == family and name == argument]


def in_ns(one):
    return one["cpu_time"] * {"ns": 1, "us": 1e3, "ms": 1e6, "s": 1e9}[one["time_unit"]]


def main(draw, curves, ring, placement, folder):
    drawn = list(csv.reader(open(curves, encoding="utf-8")))
    of_ring, of_placement = medians(ring), medians(placement)
    # The anchors with a capacity, and those with nodes down, are in the tables.
    of_placement = {key: one for key, one in of_placement.items()
                    if "%" not in key[1] and "capacity" not in key[1]}
    memory = [(contender, x, one["bytes_a_node"])
              for (family, contender, _, x), one in sorted(of_placement.items())
              if family == "owner" and "bytes_a_node" in one]
    def curve(name):
        return [row[1:] for row in drawn if row[0] == name]

    charts = {
        "placement-balance": ("Largest share among 100 nodes", "points per node", "relative to a fair share", "--log-x",
                              curve("balance")),
        "placement-movement": ("Keys moved by adding one node", "nodes before", "relative to the minimum", "--log-x",
                               curve("movement")),
        "ring-owner": ("Lookup time by ring size", "points", "ns", "--log-x --log-y",
                       rows_of(of_ring, "owner", in_ns) + [
                           (f"{name} (batch)", x, y)
                           for name, x, y in rows_of(of_ring, "owner_batch", in_ns)]),
        "ring-build": ("Building a ring", "points", "ms", "--log-x --log-y",
                       [(name, x, y / 1e6) for name, x, y in rows_of(of_ring, "build", in_ns)]),
        "placement-owner": ("Lookup time by number of nodes", "nodes", "ns", "--log-x --log-y",
                            rows_of(of_placement, "owner", in_ns, "nodes")),
        "placement-memory": ("Memory", "nodes", "bytes per node", "--log-x --log-y", memory),
        "balance-fullest": ("As many requests as backends", "backends", "requests at the busiest backend", "--log-x",
                            curve("balance-fullest")),
        "balance-tail": ("Ten equal backends", "utilization in percent", "ms, p99", "--log-y", curve("balance-tail")),
        "balance-slow": ("One of ten is four times slower", "utilization in percent", "ms, p99", "--log-y",
                         curve("balance-slow")),
        "resilience-stall": ("A server stalls for two seconds", "second", "calls answered", "",
                             curve("resilience-stall")),
        "resilience-herd": ("A thousand clients at once", "second", "waiting clients", "",
                            curve("resilience-herd")),
        "resilience-hedge": ("3 % of the requests are slow", "percentile", "ms", "--log-y",
                             curve("resilience-hedge")),
        "protocol-gone": ("Failover after the leader's host fails", "percent of runs", "ms until the next write",
                          "--log-y", curve("gone-3")),
        "protocol-latency": ("Five nodes, messages of varying delay", "percentile", "write latency in ms", "", curve("latency")),
        "protocol-writers": ("Clients at several nodes at once", "nodes", "longest write in ms", "--log-y",
                             curve("writers")),
    }
    for name, (title, x, y, logarithmic, rows) in charts.items():
        if not rows:
            raise SystemExit(f"{name}: nothing was measured")
        text = "".join(f"{series},{at},{value}\n" for series, at, value in rows)
        made = subprocess.run([draw, "--title", title, "--x", x, "--y", y, *logarithmic.split()],
                              input=text, capture_output=True, text=True, check=True)
        pathlib.Path(folder, f"{name}.svg").write_text(made.stdout, encoding="utf-8")
        print(f"wrote {folder}/{name}.svg")


main(*sys.argv[1:])
