#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Random operator actions and faults on real processes under TLS, with a checked history. Needs Linux.

A round starts clients, perhaps changes the members, and injects up to four faults. Then the clients stop and the faults
end. Every member must become ready and serve, the change must complete, and the history must be linearizable.
"""

import argparse
import collections
import random
import shutil
import sys
import tempfile
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "runtime/faults"), str(TESTS / "programs/cluster")]

import actions  # noqa: E402
from clients import Load  # noqa: E402
from deployment import Deployment  # noqa: E402
from harness.outcome import Failure  # noqa: E402
from nodes import expect  # noqa: E402


def play_round(cluster, load, counts, journal):
    def note(action, *details):
        counts[action.__name__] += 1
        print(time.strftime("%T"), f"round {load.round}:", action.__name__, *details, file=journal, flush=True)

    draw, leaving = cluster.random, None
    with load.running():
        time.sleep(draw.uniform(0.5, 2))
        if draw.random() < 0.3:
            change = draw.choice(actions.changes(cluster))
            note(change)
            leaving = change(cluster)
        for _ in range(draw.randint(1, 4)):
            if nodes := actions.running(cluster):
                event = draw.choice(actions.EVENTS)
                note(event, nodes[0])
                event(cluster, nodes[0])
            time.sleep(draw.uniform(0, 4))
        if draw.random() < 0.5:  # the clients also see the recovery
            cluster.heal()
    cluster.heal()
    cluster.await_members()
    if leaving:
        leaving.discard()
    load.read_back(draw.choice(cluster.members))


def soak(cluster, judge, seconds):
    counts, calls = collections.Counter(), collections.Counter()
    end = time.monotonic() + seconds
    cluster.heal()
    rounds = 0
    with (cluster.folder / "actions.log").open("w") as journal:
        while time.monotonic() < end:
            load = Load(cluster, rounds := rounds + 1)
            play_round(cluster, load, counts, journal)
            load.history.judge(judge, cluster.folder / "history.txt")
            calls.update(load.history.counts)
    expect(calls["ok"] > calls["unknown"] + calls["refused"], f"most calls failed: {dict(calls)}")
    print(*(f"{count:8}  {name}" for name, count in sorted(counts.items())), sep="\n")
    print(f"{cluster.kind}: {rounds} rounds, {counts.total()} actions; calls: {calls['ok']} done, "
          f"{calls['unknown']} unknown, {calls['refused']} not done; all histories are linearizable")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for program in ("--node", "--synodctl", "--judge"):
        parser.add_argument(program, type=Path, required=True)
    parser.add_argument("kind", choices=["plain", "sharded"])
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="decides the actions, not their timing")
    wanted = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="synod-soak-"))
    print(f"seed {wanted.seed}; logs and data are in {folder}, and are kept after a failure", flush=True)
    cluster = Deployment(wanted.kind, wanted.node.resolve(), wanted.synodctl.resolve(), folder, random.Random(wanted.seed))
    try:
        soak(cluster, wanted.judge, 60 * wanted.minutes)
    except (AssertionError, Failure) as problem:
        print(f"FAIL: {problem}")
        return 1
    finally:
        for node in cluster.all_nodes:
            node.kill()
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
