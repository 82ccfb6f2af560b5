#!/usr/bin/env python3
"""Checks what three user programs cost the compiler with separate compilation, relative to a small Asio server.

Like compile_budget.py, it counts the instructions of the compiler's front end, which do not depend on load.
Exit status: 0 within the budgets, 1 above one.
"""

import sys
from concurrent.futures import ThreadPoolExecutor

from compile_budget import instructions, root

BASELINE = "tests/compile_budget/asio_baseline.cpp"
PROGRAMS = ("examples/locks/lock_node.cpp", "examples/locks/lock_client.cpp", "examples/bank.cpp")
BUDGET = 2.2  # times the baseline, for g++ 12


def main() -> int:
    with ThreadPoolExecutor(2) as pool:
        counts = [pool.submit(instructions, root / file, "-DSYNOD_SEPARATE_COMPILATION") for file in PROGRAMS]
        baseline = pool.submit(instructions, root / BASELINE).result()
    print(f"{BASELINE:<40}{baseline:>8.0f} M instructions")
    ratios = [count.result() / baseline for count in counts]
    for file, ratio in zip(PROGRAMS, ratios, strict=True):
        print(f"{file:<40}{ratio:>8.2f} of {BUDGET}{'  over budget' if ratio > BUDGET else ''}")
    return 1 if max(ratios) > BUDGET else 0


if __name__ == "__main__":
    sys.exit(main())
