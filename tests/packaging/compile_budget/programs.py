#!/usr/bin/env python3
"""Checks what three user programs cost the compiler with separate compilation, relative to a small Asio server.

Like compile_budget.py, it counts the instructions of the compiler's front end, which do not depend on load.
With --memory it counts the bytes that g++ allocates instead, which gives nearly the same ratios without valgrind.
With --header-only it compiles them without the library, and counts the functions that g++ emits.
Exit status: 0 within the budgets, 1 above one.
"""

import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compile_budget import compile_command, instructions, root

BASELINE = "tests/packaging/compile_budget/asio_baseline.cpp"
# Multiples of the baseline, about 5% above the cost with g++ 12. They are not ratios of whole compilations: these
# programs spend less of their time on code generation than the baseline does.
BUDGETS = {"examples/locks/lock_node.cpp": 2.45, "examples/locks/lock_client.cpp": 2.3, "examples/bank.cpp": 1.8}

HEADER_ONLY_BUDGETS = {"examples/locks/lock_node.cpp": 34.5, "examples/locks/lock_client.cpp": 9, "examples/bank.cpp": 19}


def functions(source: Path, *flags: str) -> float:
    command = [word for word in compile_command(source) if word != "-fsyntax-only"]
    with tempfile.NamedTemporaryFile(suffix=".o") as output:
        subprocess.run([*command, *flags, "-c", "-o", output.name], check=True)
        return len(re.findall(r" [TtW] ", subprocess.check_output(["nm", output.name], text=True)))


def megabytes(source: Path, *flags: str) -> float:
    done = subprocess.run([*compile_command(source), "-ftime-report", *flags], capture_output=True, text=True, check=False)
    total = re.search(r"^ TOTAL .* (\d+)M$", done.stderr, re.MULTILINE)
    if done.returncode != 0 or total is None:
        raise SystemExit(f"{source} does not compile, or the compiler is not g++:\n{done.stderr}")
    return int(total[1])


def main() -> int:
    cost, unit = (megabytes, "MiB") if "--memory" in sys.argv else (instructions, "M instructions")
    budgets, flags = BUDGETS, ["-DSYNOD_SEPARATE_COMPILATION"]
    if "--header-only" in sys.argv:
        cost, unit, budgets, flags = functions, "functions", HEADER_ONLY_BUDGETS, []
    with ThreadPoolExecutor(2) as pool:
        costs = {file: pool.submit(cost, root / file, *flags) for file in budgets}
        baseline = pool.submit(cost, root / BASELINE).result()
    print(f"{BASELINE:<40}{baseline:>8.0f} {unit}")
    exceeded = 0
    for file, budget in budgets.items():
        ratio = costs[file].result() / baseline
        exceeded += ratio > budget
        print(f"{file:<40}{ratio:>8.2f} of {budget}{'  over budget' if ratio > budget else ''}")
    return 1 if exceeded else 0


if __name__ == "__main__":
    sys.exit(main())
