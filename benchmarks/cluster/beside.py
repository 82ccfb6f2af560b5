# SPDX-License-Identifier: BSL-1.0
"""Two servers by the same section, in turn: a machine whose speed drifts strikes both alike."""

import statistics

from harness.outcome import say

# What names a row, and what tells only how long it ran.
KEYS = ("client", "system", "operation", "clients", "when", "role", "leader", "protocol", "while")
COUNTS = ("times", "writes", "seconds")


def figures_of(rows):
    """{(row, column): value}; of rows with the same name, the last."""
    return {(" ".join(str(row[key]) for key in KEYS if key in row), column): value
            for row in rows for column, value in row.items()
            if isinstance(value, (int, float)) and column not in KEYS + COUNTS}


def measure(run, servers, turns, chance):
    """run(server) gives the rows of a section. A ratio is of two runs that followed each other."""
    runs = ([], [])
    for turn in range(turns):
        say(f"beside: turn {turn + 1} of {turns}")
        for side in chance.sample((0, 1), 2):
            runs[side].append(figures_of(run(servers[side])))
    rows = []
    for cell in runs[0][0]:
        if cell not in runs[1][0]:  # an older server cannot do it
            continue
        ours, theirs = ([figures[cell] for figures in side] for side in runs)
        row = {"row": cell[0], "figure": cell[1].replace("_", " "),
               "this": statistics.median(ours), "other": statistics.median(theirs)}
        if all(theirs):
            ratios = [one / other for one, other in zip(ours, theirs)]
            row |= {"ratio": statistics.median(ratios), "least": min(ratios), "most": max(ratios)}
        rows.append(row)
    return rows
