#!/usr/bin/env python3
"""Prints the tables of docs/benchmarks.md: protocol_tables.py CURVES.csv CONSENSUS.json

CURVES is what synod-protocol-curves prints, CONSENSUS a report of `./dev bench consensus`.
"""

import csv
import json
import pathlib
import sys

HEADERS = pathlib.Path(__file__).parent.parent / "include" / "synod"
# What a protocol has for itself, beside what is shared.
FILES = {
    "Raft": ["raft/vote.hpp"],
    "Multi-Paxos": ["paxos/core.hpp", "paxos/phase_one.hpp", "paxos/with.hpp", "consensus/detail/ballots.hpp"],
    "Zab": ["zab/*.hpp"],
    "CASPaxos": ["caspaxos/*.hpp", "paxos/acceptor.hpp", "paxos/proposal.hpp", "paxos/proposer.hpp"],
    "Single-decree Paxos": ["paxos/acceptor.hpp", "paxos/proposal.hpp", "paxos/proposer.hpp",
                            "paxos/learner.hpp", "paxos/single_decree.hpp"],
}
SHARED_BY_LOGS = ["raft/*.hpp", "consensus/*.hpp"]
IN_BENCHMARKS = {"Raft": "raft", "Multi-Paxos": "paxos", "Zab": "zab"}
PARTITIONS = [
    "the leader reaches one node, which reaches everybody",
    "the same, but the leader is gone, and that node lacks entries",
    "a chain of three nodes, one end leads",
]


def code_lines(patterns):
    """Lines that are neither empty nor a comment."""
    files = {file for pattern in patterns for file in HEADERS.glob(pattern)}
    lines = (line.strip() for file in files for line in file.read_text(encoding="utf-8").splitlines())
    return sum(1 for line in lines if line and not line.startswith("//"))


def table(heads, rows):
    print(f"\n| {' | '.join(heads)} |\n|{' --- |' * len(heads)}")
    for row in rows:
        print(f"| {' | '.join(row)} |")


def main(curves, consensus):
    measured = {}
    for what, protocol, x, y in csv.reader(open(curves, encoding="utf-8")):
        measured.setdefault((what, protocol), {}).setdefault(float(x), []).append(float(y))
    protocols = list(dict.fromkeys(protocol for _, protocol in measured))

    def value(what, protocol, x, digits=0):
        found = measured.get((what, protocol), {}).get(x)
        return "" if found is None else f"{found[0]:.{digits}f}"

    def three_and_five(what, protocol, x, digits=0):
        both = [value(f"{what}-{nodes}", protocol, x, digits) for nodes in (3, 5)]
        return " / ".join(one for one in both if one)

    table(["one write, 3 / 5 nodes", "messages", "syncs, of all disks", "message delays", "asked at another node",
           "syncs waited for", "of 64 clients: messages", "message delays"],
          [[of if ("messages-3", of) in measured else f"{of}, 5 nodes", three_and_five("messages", of, 1), three_and_five("syncs", of, 1), value("delays-5", of, 1),
            value("away-5", of, 1), value("waits-5", of, 1), three_and_five("messages", of, 64, 2),
            value("delays-5", of, 64)] for of in protocols])

    def until_next_write(what, of):
        return [f"{value(what, of, 50)}, {value(what, of, 100)}" if (what, of) in measured else ""]

    table(["ms: median, worst", "process killed, 3 nodes", "5 nodes", "machine gone, 3 nodes", "5 nodes"],
          [[of] + sum((until_next_write(what, of) for what in ("killed-3", "killed-5", "gone-3", "gone-5")), [])
           for of in protocols if ("killed-5", of) in measured])

    def in_partition(of, x):
        found = measured["partition", of][x]
        none = [f"**no leader** in {-one:.0f} of 100 runs" for one in found if one < 0]
        return ", ".join([f"{one:.0f} ms" for one in found if one >= 0] + none)

    cut = [of for of in protocols if ("partition", of) in measured]
    table(["who has lost whom"] + cut,
          [[what] + [in_partition(of, x) for of in cut] for x, what in enumerate(PARTITIONS)])

    medians = {one["run_name"]: one["cpu_time"] for one in json.loads(pathlib.Path(consensus).read_text())["benchmarks"]
               if one.get("aggregate_name") == "median"}

    def speed(of, shape):
        return f"{medians[f'entry/{IN_BENCHMARKS[of]}/{shape}']:.0f}" if of in IN_BENCHMARKS else ""

    table(["3 nodes", "lines of code of its own", "ns a write, one client", "64 clients"],
          [[of, str(code_lines(files)), speed(of, "w1"), speed(of, "w64")] for of, files in FILES.items()])
    shared = code_lines(SHARED_BY_LOGS) - code_lines(FILES["Raft"]) - code_lines(["consensus/detail/ballots.hpp"])
    print(f"\nShared by the three with a log: {shared} lines.")


main(*sys.argv[1:])
