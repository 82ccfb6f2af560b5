# SPDX-License-Identifier: BSL-1.0
"""The command line and output of a benchmark whose sections compare results with targets."""

import json
import shutil
import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from tempfile import mkdtemp

import table
from harness.outcome import Failure  # type: ignore[import-not-found]
from run import machine, sync_ms

Row = dict[str, object]
Sections = Mapping[str, Callable[[Namespace], Iterable[Row]]]


def verdict(result: float, relation: str, target: float) -> Row:
    result = round(result, 2)
    is_met = result >= target if relation == ">=" else result <= target
    return {"result": result, "target": f"{relation} {target}", "met": "yes" if is_met else "NO"}


def parse_options(parser: ArgumentParser, sections: Sections, programs: Iterable[str],
                  sizes: Mapping[str, float]) -> Namespace:
    parser.add_argument("sections", nargs="*", metavar="SECTION", help=f"{', '.join(sections)}; default: all")
    for program in programs:
        parser.add_argument(f"--{program}", type=Path, required=True, help="path of the program; set by ./dev")
    parser.add_argument("--json", type=Path, help="file for the results")
    parser.add_argument("--work", type=Path, default=Path("build/bench"), help="directory on the disk to measure")
    for name, default in sizes.items():
        parser.add_argument(f"--{name}", type=type(default), default=default, help="default: %(default)s")
    options = parser.parse_args()
    for name in sizes:
        if not getattr(options, name.replace("-", "_")) > 0:
            parser.error(f"--{name} must be positive")
    for name in set(options.sections) - set(sections):
        parser.error(f"unknown section '{name}'; choose from {', '.join(sections)}")
    return options


def run_sections(options: Namespace, sections: Sections, rivals: Mapping[str, str]) -> int:
    """Returns the exit status."""
    disk = options.work.resolve()
    disk.mkdir(parents=True, exist_ok=True)
    host = machine() | {"fdatasync_ms": round(sync_ms(disk), 3)}  # type: ignore[no-untyped-call]
    results = {"machine": host, "rivals": rivals}
    print(json.dumps(results, indent=1), flush=True)
    status = 0
    for name in options.sections or sections:
        options.work = Path(mkdtemp(prefix=f"{name}-", dir=disk))
        try:
            results[name] = list(sections[name](options))
        except Failure as failure:
            print(f"FAIL {name}: {failure} (logs in {options.work})", file=sys.stderr)
            status = 1
        else:
            shutil.rmtree(options.work)
            table.show(name, results[name])  # type: ignore[no-untyped-call]
    if options.json:
        options.json.write_text(json.dumps(results, indent=1) + "\n")
    return status
