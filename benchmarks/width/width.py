#!/usr/bin/env python3
"""Runs the width programs and flags operations that grow faster than their job, or are slower than a sibling.

It times the placements, tallies and balancers at 100, 1,000 and 10,000 nodes, also with small zones, extreme weights,
hot keys and long lists of changes. Times exclude page faults. An operation may take twice as long as a sibling that
does the same job, and a change of nodes 1.5 times as long as `make`. A flag without a known reason fails the run.
"""

import argparse
import math
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

# A tenfold size may cost this multiple of what the job's growth gives: logarithms, and for times also caches.
TIME_ALLOWANCE = 4.0
INSTRUCTION_ALLOWANCE = 2.5
REPEATS = 2  # of a flagged subject, since other work on the machine can only add time
TIMED_SIZE = 10_000
COUNTED_SIZE = 500


@dataclass
class Row:
    program: Path
    job: int
    sibling: str
    limit: float
    reason: str
    excused_growth: int
    costs: dict[int, float] = field(default_factory=dict)  # by size

    def outgrows(self, power: int, allowance: float) -> bool:
        """Judges the two largest sizes, where fixed costs hide the least."""
        small, large = sorted(self.costs)[-2:]
        return bool(self.costs[large] > self.costs[small] * (large / small) ** power * allowance)


type Rows = dict[tuple[str, str], Row]  # by subject and operation


def run(program: Path, subjects: str, is_counted: bool) -> list[tuple[list[str], float]]:
    """Returns each line's fields and the cost of its whole run."""
    with tempfile.TemporaryDirectory(dir=program.parent) as folder:
        profile = Path(folder, "profile")
        callgrind = ["valgrind", "--quiet", "--tool=callgrind", "--collect-atstart=no", "--combine-dumps=yes",
                     "--dump-line=no", f"--callgrind-out-file={profile}"]
        output = subprocess.check_output(
            [*callgrind, program, str(COUNTED_SIZE), subjects] if is_counted else [program, str(TIMED_SIZE), subjects],
            text=True, timeout=3600)
        lines = [line.split("\t") for line in output.splitlines()]
        if not is_counted:
            return [(fields, float(fields[4])) for fields in lines]
        totals = re.findall(r"^totals: (\d+)", profile.read_text(encoding="utf-8"), re.MULTILINE)
        return list(zip(lines, map(float, totals[:-1]), strict=True))  # the last part is the program's exit


def measure(rows: Rows, program: Path, subjects: str, is_counted: bool) -> None:
    """Keeps the lowest cost of a row that has been measured before."""
    for (subject, operation, size, count, _, job, sibling, limit, reason, grows), cost in run(program, subjects, is_counted):
        row = rows.setdefault((subject, operation), Row(program, int(job), sibling, float(limit), reason, int(grows)))
        row.costs[int(size)] = min(cost / int(count), row.costs.get(int(size), math.inf))


def judge(rows: Rows, subject: str, row: Row, is_counted: bool) -> tuple[str, bool]:
    """Returns the row's flags, and whether its reason covers them. Only times are compared between siblings."""
    allowance = INSTRUCTION_ALLOWANCE if is_counted else TIME_ALLOWANCE
    flags = ["grows faster than its job"] if row.outgrows(row.job, allowance) else []
    if row.sibling and not is_counted:
        ratio = max(cost / rows[subject, row.sibling].costs[size] for size, cost in row.costs.items())
        if ratio > row.limit:
            flags.append(f"{ratio:.1f} times `{row.sibling}`")
    is_excused = bool(row.reason) and not row.outgrows(max(row.job, row.excused_growth), allowance)
    return ", ".join(flags), is_excused


def suspects(rows: Rows) -> set[tuple[Path, str]]:
    """The subjects with a flagged time that has no reason."""
    verdicts = [(row.program, subject, *judge(rows, subject, row, is_counted=False)) for (subject, _), row in rows.items()]
    return {(program, subject) for program, subject, flags, is_excused in verdicts if flags and not is_excused}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", type=Path)
    parser.add_argument("--subjects", default="", help="measure only subjects whose name contains this text")
    parser.add_argument("--instructions", action="store_true", help="count instructions at smaller sizes, and judge only growth")
    parser.add_argument("--all", action="store_true", help="also print the rows without a flag")
    options = parser.parse_args()
    rows: Rows = {}
    for program in options.programs:
        measure(rows, program, options.subjects, options.instructions)
    for _ in range(0 if options.instructions else REPEATS):
        for program, subject in suspects(rows):
            measure(rows, program, subject, is_counted=False)
    if not rows:
        sys.exit("width: no subject matches")
    excused = failed = 0
    for (subject, operation), row in rows.items():
        flags, is_excused = judge(rows, subject, row, options.instructions)
        excused += bool(flags) and is_excused
        failed += bool(flags) and not is_excused
        if flags or options.all:
            costs = "; ".join(f"{size:,}: {cost:,.1f}" for size, cost in row.costs.items())
            verdict = "" if not flags else f" [{flags}: {row.reason}]" if is_excused else f" FLAGGED: {flags}"
            print(f"{subject}, {operation}: {costs}{verdict}")
    unit = "instructions" if options.instructions else "nanoseconds"
    print(f"{len(rows)} operations in {unit}: {excused} flagged with a reason, {failed} without one")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
