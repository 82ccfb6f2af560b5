#!/usr/bin/env python3
"""Checks what three user programs cost the compiler with separate compilation, relative to a small Asio server.

Like compile_budget.py, it counts the instructions of the compiler's front end, which do not depend on load.
Exit status: 0 within the budgets, 1 above one.
"""

import sys
from concurrent.futures import ThreadPoolExecutor

from compile_budget import instructions, root

BASELINE = "tests/compile_budget/asio_baseline.cpp"
# Multiples of the baseline, about 5% above the cost with g++ 12. They are not ratios of whole compilations: these
# programs spend less of their time on code generation than the baseline does.
BUDGETS = {"examples/locks/lock_node.cpp": 2.45, "examples/locks/lock_client.cpp": 2.3, "examples/bank.cpp": 1.8}


def main() -> int:
    with ThreadPoolExecutor(2) as pool:
        counts = {file: pool.submit(instructions, root / file, "-DSYNOD_SEPARATE_COMPILATION") for file in BUDGETS}
        baseline = pool.submit(instructions, root / BASELINE).result()
    print(f"{BASELINE:<40}{baseline:>8.0f} M instructions")
    exceeded = 0
    for file, budget in BUDGETS.items():
        ratio = counts[file].result() / baseline
        exceeded += ratio > budget
        print(f"{file:<40}{ratio:>8.2f} of {budget}{'  over budget' if ratio > budget else ''}")
    return 1 if exceeded else 0


if __name__ == "__main__":
    sys.exit(main())
