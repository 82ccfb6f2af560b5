# SPDX-License-Identifier: BSL-1.0
"""Runs every case on a plain and on a sharded service, several side by side."""

import argparse
import importlib
import shutil
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from clusters import KINDS
from manual import CASES, coverage_problems

LOG_LINES = 12


def run_case(wanted, name, kind, function, arguments):
    """Returns whether the case has passed, and its report."""
    began = time.monotonic()
    folder = Path(tempfile.mkdtemp(prefix="synod-faults-"))
    cluster = kind(wanted.program, folder, **({"mutant": wanted.mutant} if wanted.mutant else {}))
    try:
        function(cluster, **arguments)
    except Exception as error:
        frames = traceback.extract_tb(error.__traceback__)
        line = next(frame for frame in frames if frame.name == function.__name__)
        cluster.problems.append(f"{Path(line.filename).name}:{line.lineno}: {error!r}")
    finally:
        cluster.kill()
    has_passed = not cluster.problems
    lines = [f"{'ok  ' if has_passed else 'FAIL'} {name} ({time.monotonic() - began:.1f} s)"]
    lines += [f"  {problem}" for problem in cluster.problems]
    if not has_passed:
        for node in cluster.all_nodes:
            lines += [f"    {node}: {line}" for line in node.log().splitlines()[-LOG_LINES:]]
    if wanted.keep:
        lines.append(f"  kept {folder}")
    else:
        shutil.rmtree(folder)
    return has_passed, "\n".join(lines)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the path of synod-fault-node")
    parser.add_argument("only", nargs="*", help="parts of KIND.NAME that select cases")
    parser.add_argument("--jobs", type=int, default=8, help="cases that run side by side")
    parser.add_argument("--keep", action="store_true", help="keep the directories and logs")
    parser.add_argument("--mutant", help="a mutant to activate; needs SYNOD_TESTS_MUTANTS")
    wanted = parser.parse_intermixed_args()

    for module in sorted(Path(__file__).parent.glob("*_cases.py")):
        importlib.import_module(module.stem)
    failed = list(coverage_problems())
    runs = {
        f"{kind.kind}.{name}": (kind, function, arguments)
        for name, function, arguments, _ in CASES
        for kind in KINDS
    }
    chosen = [name for name in runs if any(part in name for part in wanted.only or [""])]
    if not chosen:
        parser.error("no case matches")
    with ThreadPoolExecutor(wanted.jobs) as pool:
        names = {pool.submit(run_case, wanted, name, *runs[name]): name for name in chosen}
        for future in as_completed(names):
            has_passed, report = future.result()
            print(report, flush=True)
            if not has_passed:
                failed.append(names[future])
    print(f"{len(chosen)} runs, {len(failed)} failures", *sorted(failed), sep="\n  ")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
