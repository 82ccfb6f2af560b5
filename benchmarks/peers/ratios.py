#!/usr/bin/env python3
"""Rivals against synod, from a report of synod-bench-peers: ratios.py [--markdown] FILE

A rival stands beside synod of the same family (all of the name but the package) and the same count.
Compared is the fastest run of each, as others on the machine can only add time; a ratio above 1 says
that the rival takes that many times as long. The targets follow; missing one does not change the exit status.
"""

import json
import sys
from collections.abc import Iterator

MINE = "synod"
SINGLE_LOOKUPS = (("rendezvous", 4.0), ("ketama", 2.0), ("jump_back", 1.3), ("anchor", 1.3), ("jump", 2.0))
Times = dict[str, float]  # nanoseconds by package


def fastest(report):
    """{what: {package: ns}}, by family and count: the fastest run of each."""
    found = {}
    for one in report["benchmarks"]:
        if one.get("error_occurred") or one["run_type"] == "aggregate":
            continue
        family, package, count = one["run_name"].rsplit("/", 2)
        argument, number = count.split(":")
        times = found.setdefault((family, argument, int(number)), {})
        times[package] = min(one["cpu_time"], times.get(package, one["cpu_time"]))
    return {f"{key[0]}/{key[1]}:{key[2]}": found[key] for key in sorted(found)}


def ranked(times):
    """synod first, then its rivals, the fastest first: (package, ns, ratio or None)."""
    mine = times.get(MINE)
    for package, time in sorted(times.items(), key=lambda one: (one[0] != MINE, one[1])):
        yield package, time, None if mine is None or package == MINE else time / mine


def print_text(found):
    width = max(len(package) for times in found.values() for package in times)
    for what, times in found.items():
        print(f"\n{what}")
        for package, time, ratio in ranked(times):
            of_mine = "" if ratio is None else f"{ratio:8.1f} x"
            print(f"  {package:{width}}  {time:8.1f} ns{of_mine}")


def print_markdown(found):
    print("| | synod, ns | rivals, ns (of synod's) |\n| --- | --- | --- |")
    for what, times in found.items():
        rivals = ", ".join(
            f"{package} {time:.1f}" + ("" if ratio is None else f" ({ratio:.1f})")
            for package, time, ratio in ranked(times)
            if package != MINE
        )
        mine = f"{times[MINE]:.1f}" if MINE in times else ""
        print(f"| `{what}` | {mine} | {rivals} |")


def targets(what: str, times: Times) -> Iterator[tuple[str, Times, float | None]]:
    """The comparisons for one family and count: our row, its rivals, and the required ratio, if any."""
    rivals = {package: time for package, time in times.items() if not package.startswith(MINE)}
    if what.startswith("log/"):
        best, ratio = ("omnipaxos", 2.0) if what.endswith(":1") else ("omnipaxos_full_batches", 1.3)
        yield MINE, {best: rivals[best]} if best in rivals else {}, ratio
        yield "synod_full_batches", rivals, None
        yield "synod_core", rivals, None
    elif what.startswith("owner") and rivals != times:
        yield MINE, rivals, next((ratio for family, ratio in SINGLE_LOOKUPS if family in what), None)
        yield "synod_batched", rivals, 5


def comparison(mine: float | None, rivals: Times, target: float | None) -> str:
    if mine is None or not rivals:
        return "not measured" if mine is None else f"{mine:.1f} ns, rival not measured"
    time, rival = min((time, rival) for rival, time in rivals.items())
    verdict = "" if target is None else f", target {target} x {'met' if time / mine >= target else 'MISSED'}"
    return f"{mine:.1f} ns, {rival} {time:.1f} ns: {time / mine:.2f} x{verdict}"


def print_targets(found: dict[str, Times]) -> None:
    lines = [
        f"- {what} {row}: {comparison(times.get(row), rivals, target)}"
        for what, times in found.items()
        for row, rivals, target in targets(what, times)
    ]
    if lines:
        print("\nTargets\n", *lines, sep="\n")


def main(arguments):
    files = [one for one in arguments if not one.startswith("--")]
    if len(files) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    with open(files[0], encoding="utf-8") as file:
        text = file.read()
    found = fastest(json.loads(text)) if text else {}  # empty: no benchmark was asked for
    if not found:
        print("no benchmark ran")
    elif "--markdown" in arguments:
        print_markdown(found)
    else:
        print_text(found)
    print_targets(found)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
