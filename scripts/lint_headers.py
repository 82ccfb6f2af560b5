"""Holds the tree to docs/headers.md, the list of public headers: lint_headers.py [--reference]

With --reference, it prints the headers whose names the API reference shows.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PAGE = "docs/headers.md"
PATH = re.compile(r"\bsynod/[a-z0-9_/]+\.hpp")
GUARDS = [f'#include "synod/base/detail/{name}_macros.inc"' for name in ("suspend", "restore")]
PUBLIC_NAMES = "// Its names are public; its path is not.\n"
# What users read, and may copy an include from.
MANUAL = ("README.md", "docs/**/*.md", "docs/.site/*.dox", "examples/**/*.[ch]pp", "examples/**/*.md", "test_package/*.cpp")


def read(root: Path) -> tuple[dict[str, str], set[str]]:
    """The text of each header, and the public ones."""
    files = sorted((root / "include").rglob("[!.]*.[hi]pp"))
    headers = {str(file.relative_to(root / "include")): file.read_text(encoding="utf-8") for file in files}
    return headers, set(PATH.findall((root / PAGE).read_text(encoding="utf-8")))


def is_private(header: str) -> bool:
    return "/detail/" in header or "/runtime/" in header


def included_by(first: set[str], headers: dict[str, str]) -> set[str]:
    found: set[str] = set()
    pending = list(first)
    while pending:
        if (header := pending.pop()) in headers and header not in found:
            found.add(header)
            pending += re.findall(r'^#include "(.+)"', headers[header], re.MULTILINE)
    return found


def has_guards(text: str) -> bool:
    """Whether they enclose everything but comments and `#pragma once`."""
    lines = [line for line in text.splitlines() if line and not line.startswith(("//", "#pragma once"))]
    return [*lines[:1], *lines[-1:]] == GUARDS


def problems(root: Path) -> Iterator[str]:
    headers, public = read(root)
    for header in sorted(public):
        if header not in headers or is_private(header):
            yield f"{PAGE} lists {header}, which is {'private' if header in headers else 'missing'}"
        elif header != "synod/version.hpp" and not has_guards(headers[header]):
            yield f"include/{header} is public: begin it with {GUARDS[0]} and end it with {GUARDS[1]}"
    reached = included_by(public, headers)
    for header in sorted(headers.keys() - public):
        is_part = header in reached and f"{Path(header).parent}.hpp" in public
        if not is_private(header) and not is_part:
            yield f"include/{header} is no part of an entry header: move it under detail/, or list it in {PAGE}"
        if any(guard in headers[header] for guard in GUARDS):
            yield f"include/{header} is not public, and needs no macro guards"
        if PUBLIC_NAMES in headers[header] and header not in reached:
            yield f"include/{header} has public names, but no public header includes it"
    for file in sorted(file for pattern in MANUAL for file in root.glob(pattern)):
        for header in sorted(set(PATH.findall(file.read_text(encoding="utf-8"))) - public):
            yield f"{file.relative_to(root)} names {header}, which {PAGE} does not list"
    for file in sorted(file for top in ("include", "apps") for file in (root / top).rglob("[!.]*.[chi]pp")):
        if "SYNOD_MUTANT" in file.read_text(encoding="utf-8"):
            yield f"{file.relative_to(root)} has a mutant: describe it in tests/mutants instead"


def main(arguments: list[str]) -> int:
    if arguments == ["--reference"]:
        headers, public = read(ROOT)
        print(*(f"include/{name}" for name, text in headers.items() if name in public or PUBLIC_NAMES in text))
        return 0
    found = list(problems(ROOT))
    for problem in found:
        print(f"lint: {problem}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
