#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""Checks that today's programs print every metric and JSON member that a release printed.

Additions pass. A metric must keep its name, type and label keys, and a member its name and type.
Exit status: 0 compatible, 1 incompatible.
"""

import argparse
import json
import re
import sys
import tarfile
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from output_fixtures import SCENARIOS, collect
from release_build import FIXTURES

LABEL = r'(\w+)="(?:[^"\\]|\\.)*",?'
SAMPLE = re.compile(rf"([\w:]+)(?:\{{((?:{LABEL})*)\}})? \S+(?: \d+)?")
JSON_TYPES = {str: "string", int: "integer", float: "number", bool: "boolean", list: "array", dict: "object"}


def read_metrics(text: str) -> tuple[dict[str, str], dict[str, set[frozenset[str]]]]:
    """The type of each family, and the label keys of each series, by name."""
    types, series = {}, defaultdict(set)
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            name, kind = line.split()[2:]
            types[name] = kind
        elif sample := SAMPLE.fullmatch(line):
            series[sample[1]].add(frozenset(re.findall(LABEL, sample[2] or "")))
        elif line and not line.startswith("#"):
            raise ValueError(f"not Prometheus text: {line}")
    return types, series


def lost_metrics(released: str, today: str) -> Iterator[str]:
    (old_types, old_series), (types, series) = read_metrics(released), read_metrics(today)
    for name, kind in old_types.items():
        if types.get(name) != kind:
            yield f"the {kind} {name} is {f'a {types[name]}' if name in types else 'missing'}"
    for name, key_sets in old_series.items():
        for keys in key_sets:
            if not any(keys <= each for each in series[name]):
                yield f"no series {name}{{{','.join(sorted(keys))}}}"


def lost_members(released: list, today: list, path: str = "$") -> Iterator[str]:
    """Compares all the values at one path, such as a column of a table."""
    old_types, types = ({JSON_TYPES.get(type(value), "null") for value in each} for each in (released, today))
    if "number" in old_types:
        old_types.add("integer")
    if not released:
        yield f"{path}: the release printed no value to compare with"
    elif not today:
        yield f"{path} has no values"
    elif not types <= old_types:
        yield f"{path} is of type {', '.join(sorted(types))} instead of {', '.join(sorted(old_types))}"
    elif old_types == {"array"}:
        yield from lost_members(sum(released, []), sum(today, []), f"{path}[]")
    elif old_types == {"object"}:
        for name in released[0]:
            if all(name in each for each in today):
                yield from lost_members(*([each[name] for each in side] for side in (released, today)), f"{path}.{name}")
            else:
                yield f"{path}.{name} is missing"


def losses(name: str, released: str, today: str) -> list[str]:
    if name.endswith(".json"):
        return list(lost_members([json.loads(released)], [json.loads(today)]))
    return list(lost_metrics(released, today))


def recorded(scenario: str) -> Iterator[tuple[str, str, str]]:
    """The archive, name and contents of each file that a release wrote in the scenario."""
    for path in sorted(FIXTURES.glob("*-output.tar.gz")):
        with tarfile.open(path) as archive:
            for member in archive:
                folder, _, name = member.name.partition("/")
                if folder == scenario and (file := archive.extractfile(member)):
                    yield path.name, name, file.read().decode()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="has today's programs and synod-upgrade-roles")
    parser.add_argument("--only", choices=SCENARIOS, help="one scenario instead of all")
    arguments = parser.parse_args()
    failures = []
    for scenario in [arguments.only] if arguments.only else SCENARIOS:
        today = collect(scenario, arguments.bin.resolve().joinpath)
        files = list(recorded(scenario))
        if not files:
            failures.append(f"{scenario}: no release has recorded it")
        for archive, name, text in files:
            failures += [f"{archive}:{scenario}/{name}: {loss}" for loss in losses(name, text, today[name])]
        print(f"{scenario}: compared {len(files)} outputs", flush=True)
    for failure in failures:
        print(f"FAILED {failure}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
