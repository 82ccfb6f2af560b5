# SPDX-License-Identifier: BSL-1.0
"""Ties the cases to the rules of docs/data-safety.md.

A rule is a section, an item of a list, or the first cell of a table's row. Each message in a cell
that lists several is one rule. A case names a rule by its beginning. The page's last sections,
on divergence and poison commands, have other tests.
"""

import re

from nodes import ROOT

PAGE = ROOT / "docs/data-safety.md"
CASES = []

# Rules that no case here can exercise, and why.
EXEMPT = {
    "## Quorum rules and platforms": "shards have neither; the node simulation covers both",
}


def case(*rules, **variants):
    """Registers a function of a `Cluster`. It runs on every kind, once for each variant."""

    def register(function):
        arguments = [{name: value} for name, values in variants.items() for value in values]
        for each in arguments or [{}]:
            suffix = "".join(f"[{name}={value}]" for name, value in each.items())
            CASES.append((function.__name__ + suffix, function, each, rules))
        return function

    return register


def rules_in(text):
    """A section with a table or a list is covered through those."""
    for section in re.split(r"^(?=## )", text, flags=re.MULTILINE)[1:]:
        body = re.sub(r"^\|.*\n\|[-|: ]+$", "", section, flags=re.MULTILINE)
        rules = re.findall(r"^(?:[-*]|\d+\.) (.*)", body, re.MULTILINE)
        for cell in re.findall(r"^\| *(.*?) *\|", body, re.MULTILINE):
            rules += cell.split(", ") if re.fullmatch(r"`[^`]+`(, `[^`]+`)+", cell) else [cell]
        yield from rules or [section.splitlines()[0]]


def coverage_problems():
    text, _ = PAGE.read_text().split("\n## Divergence\n")
    rules = list(rules_in(text))
    known = {*rules, *re.findall(r"^## .*", text, re.MULTILINE)}
    names = {*EXEMPT, *(name for *_, covered in CASES for name in covered)}
    for name in sorted(names):
        if (count := sum(rule.startswith(name) for rule in known)) != 1:
            yield f"'{name}' begins {count} rules of {PAGE.name} instead of one"
    for rule in rules:
        if not rule.startswith(tuple(names)):
            yield f"no case covers this rule of {PAGE.name}: {rule}"
