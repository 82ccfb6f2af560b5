#!/usr/bin/env python3
"""Counts the instructions of the hot paths with callgrind: cost.py PROGRAMS [budgets | table]

`budgets` exits with 1 if a row costs more than its budget. `table` prints the cost of a durable write by layer.

Three durable nodes in one process take 64-byte writes from 256 callers, as a plain service and with 128 groups. The
clock is simulated, at 8 µs per write, so a slow run has the same batches. The kernel's instructions are not counted,
and library code counts for the layer that calls it. A copy is a call of `memcpy`, and a wake-up is a send or a signal
that can wake another thread.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

from profiles import LAYERS, Profile, read_profile

# About 5% above the counts with g++ at -O2 on x86-64. Lower a budget when its row has become cheaper.
BUDGETS = [
    ("ring lookup of a text key", "algorithms ring", 62),
    ("commit index of five voters", "algorithms commit-index 5", 46),
    ("core's entry, 1 in flight", "algorithms core 1", 2_570),
    ("core's entry, 64 in flight", "algorithms core 64", 167),
    ("replica's entry, 1 in flight", "algorithms replica 1", 3_390),
    ("replica's entry, 64 in flight", "algorithms replica 64", 267),
    ("plain write", "writes 0 64 256 10000", 8_600),
    ("write to a single shard", "writes 1 64 256 10000", 10_900),
    ("write to one of 128 groups", "writes 128 64 256 6000", 22_000),
    ("plain write of 1 MiB", "writes 0 1048000 16 32", 17_500_000),
]


def measure(programs: Path, command: str, is_durable: bool = False) -> tuple[int, Profile]:
    """Returns the number of operations too."""
    program, *arguments = command.split()
    with tempfile.TemporaryDirectory(dir=programs) as folder:
        output = Path(folder, "profile")
        operations = subprocess.check_output(
            ["valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no", "--collect-systime=yes",
             f"--callgrind-out-file={output}", programs / f"synod-cost-{program}", *arguments,
             *([folder] if is_durable else [])], timeout=900)
        return int(operations), read_profile(output)


def check_budgets(programs: Path) -> int:
    failures = 0
    for name, command, budget in BUDGETS:
        operations, profile = measure(programs, command)
        cost = profile.total / operations
        # Far less means that the work was not counted, or that the budget is out of date.
        verdict = "over budget" if cost > budget else "far below its budget" if cost < 0.7 * budget else "ok"
        failures += verdict != "ok"
        print(f"{name:32}{cost:12,.0f} instructions, budget {budget:,}: {verdict}", flush=True)
    return 1 if failures else 0


def print_table(programs: Path) -> int:
    runs = [measure(programs, f"writes {groups} 64 256 20000", is_durable=True) for groups in (0, 128)]
    print("| layer | instructions | copies | allocations | system calls | wake-ups |\n" + "| --- " * 6 + "|")
    for layer in [*(name for name, _ in LAYERS), "other", "all"]:
        columns = []
        for event, digits in (("instructions", 0), ("copies", 1), ("allocations", 2), ("system_calls", 3), ("wake_ups", 3)):
            counts = [(getattr(profile, event), operations) for operations, profile in runs]
            columns.append(" / ".join(f"{(each.total() if layer == 'all' else each[layer]) / operations:,.{digits}f}"
                                      for each, operations in counts))
        print(f"| {layer} | {' | '.join(columns)} |")
    return 0


if __name__ == "__main__":
    modes = {"budgets": check_budgets, "table": print_table}
    mode = sys.argv[2] if len(sys.argv) == 3 else "budgets"
    if len(sys.argv) not in (2, 3) or mode not in modes:
        sys.exit(__doc__)
    sys.exit(modes[mode](Path(sys.argv[1])))
