#!/usr/bin/env python3
"""Checks what three user programs cost the compiler, relative to a small Asio server.

Like compile_budget.py, it counts the instructions of the compiler's front end, which do not depend on load.
Exit status: 0 within the budgets, 1 above one.
"""

import argparse
import sys
from concurrent.futures import ThreadPoolExecutor

from compile_budget import instructions, root

BASELINE = "tests/compile_budget/asio_baseline.cpp"
BANK, CLIENT, NODE = "examples/bank.cpp", "examples/locks/lock_client.cpp", "examples/locks/lock_node.cpp"
FLAGS = {"header-only": [], "separate": ["-DSYNOD_SEPARATE_COMPILATION"]}
# Multiples of the baseline, for g++ 12. The most expensive come first, so that both jobs end together.
SLOW_BUDGETS = {(NODE, "header-only"): 15.0, (BANK, "header-only"): 7.0}
BUDGETS = {(CLIENT, "header-only"): 5.0, (NODE, "separate"): 2.2, (CLIENT, "separate"): 2.2, (BANK, "separate"): 2.2}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--all", action="store_true", help="also the header-only nodes, which take far longer")
    budgets = {**SLOW_BUDGETS, **BUDGETS} if parser.parse_args().all else BUDGETS
    with ThreadPoolExecutor(2) as pool:
        counts = {(file, mode): pool.submit(instructions, root / file, *FLAGS[mode]) for file, mode in budgets}
        baseline = pool.submit(instructions, root / BASELINE).result()
    print(f"{BASELINE:<46}{baseline:>8.0f} M instructions")
    exceeded = 0
    for (file, mode), budget in budgets.items():
        ratio = counts[file, mode].result() / baseline
        exceeded += ratio > budget
        print(f"{file:<34}{mode:<12}{ratio:>8.2f} of {budget}{'  over budget' if ratio > budget else ''}")
    return 1 if exceeded else 0


if __name__ == "__main__":
    sys.exit(main())
