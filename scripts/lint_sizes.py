"""The limits on the size of functions and classes in the library's new files. Used by lint_sources.py.

clang-tidy measures, and reports warnings. This module turns them into findings, unless oversized.txt allows them.
"""

import json
import re
from collections import Counter
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

LIMITS = {"lines": 60, "members": 25}
EXCEPTIONS = Path(__file__).with_name("oversized.txt")

# A query cannot count, so it reports every declaration of data members, with a note at the class.
MEMBER_QUERY = ('match fieldDecl(isExpansionInFileMatching("include/synod/"), unless(isImplicit()), hasParent('
                'cxxRecordDecl(unless(isLambda()), unless(isInstantiated())).bind("class"))).bind("member")')
CONFIG = {
    "InheritParentConfig": True,
    "Checks": "readability-function-size,custom-data-member",
    "WarningsAsErrors": "-readability-function-size,-custom-data-member",
    "CheckOptions": {"readability-function-size.LineThreshold": LIMITS["lines"]},
    "CustomChecks": [{"Name": "data-member", "Query": MEMBER_QUERY, "Diagnostic": [
        {"BindName": "member", "Message": "data member", "Level": "Warning"},
        {"BindName": "class", "Message": "of this class", "Level": "Note"}]}],
}
OPTIONS = ("--experimental-custom-checks", f"--config={json.dumps(CONFIG)}")


class Size(NamedTuple):
    file: Path
    line: int
    name: str
    unit: str  # a key of LIMITS
    amount: int

    @property
    def key(self) -> tuple[str, str, str]:
        """Without the folder, so that an exception survives a move."""
        return self.file.name, self.name, self.unit


def class_name(file: Path, line: int) -> str:
    declaration = re.sub(r"\[\[.*?\]\]|alignas\(.*?\)|template <.*?>", "", file.read_text().splitlines()[line - 1])
    named = re.search(r"\b(?:class|struct|union) +([\w:]+)", declaration)
    return named[1] if named else "unnamed"


def split(output: str) -> tuple[list[Size], str]:
    """Separates the output of clang-tidy into the sizes over a limit, and everything else."""
    sizes, rest = set(), []
    members: Counter[tuple[str, str]] = Counter()
    for report in re.split(r"^(?=\S.*:\d+:\d+: (?:warning|error): )", output, flags=re.MULTILINE):
        if function := re.match(r"(.+?):(\d+):\d+: warning: function '(.+)' exceeds .*\[readability-function-size\]", report):
            name = re.sub(r"(?<=\w)<.*", "", function[3]).replace(" ", "_")
            for lines in re.findall(r"note: (\d+) lines ", report):
                sizes.add(Size(Path(function[1]), int(function[2]), name, "lines", int(lines)))
        elif re.match(r".*\[custom-data-member\]", report):
            members.update(set(re.findall(r"^(.+?):(\d+):\d+: note: of this class", report, re.MULTILINE)))
        else:
            rest.append(report)
    sizes |= {Size(Path(file), int(line), class_name(Path(file), int(line)), "members", count)
              for (file, line), count in members.items() if count > LIMITS["members"]}
    return sorted(sizes), "".join(rest)


def exceptions() -> dict[tuple[str, str, str], int]:
    rows = [line.split() for line in EXCEPTIONS.read_text().splitlines() if line and not line.startswith("#")]
    return {(file, name, unit): int(amount) for file, name, amount, unit in rows}


def findings(sizes: Collection[Size]) -> str:
    allowed = exceptions()
    return "".join(f"{size.file}:{size.line}: error: '{size.name}' has {size.amount} {size.unit}; the limit is {limit}\n"
                   for size in sizes if size.amount > (limit := allowed.get(size.key, LIMITS[size.unit])))


def slack(sizes: Collection[Size]) -> str:
    """Names the exceptions that allow more than is needed. `sizes` must cover the whole library."""
    notes = []
    for key, allowed in exceptions().items():
        needed = max((size.amount for size in sizes if size.key == key), default=0)
        if needed < allowed:
            change = f"lower it to {needed}" if needed else "delete its line"
            notes.append(f"lint: '{key[1]}' of {key[0]} has shrunk; {change} in scripts/{EXCEPTIONS.name}\n")
    return "".join(notes)
