#!/usr/bin/env python3
"""Compares the list of hooks with the members that the headers detect, with the tests, and with the manual."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LIST = "include/synod/base/detail/hook_list.hpp"
OTHERS = "tests/hooks/other_members.txt"
MANUAL = "docs/hooks.md"
CLOSING = {"(": ")", "{": "}"}


def code_of(path: Path) -> str:
    return re.sub(r'"(?:\\.|[^"\\\n])*"|//.*', "", path.read_text())


def end_of_group(code: str, start: int) -> int:
    depth = 0
    for at in range(start, len(code)):
        depth += (code[at] == code[start]) - (code[at] == CLOSING[code[start]])
        if depth == 0:
            return at + 1
    return len(code)


def requirements(code: str) -> Iterator[str]:
    """The body of each requires-expression."""
    for found in re.finditer(r"\brequires[\s\\]*([({])", code):
        start = found.start(1)
        if found[1] == "(":
            after = end_of_group(code, start)
            start = after + len(code[after:]) - len(code[after:].lstrip(" \n\\"))
        if code[start : start + 1] == "{":
            yield code[start : end_of_group(code, start)]


def detected_members(code: str) -> set[str]:
    """`object.name`, `pointer->name` and `Type::name`, where `Type` is capitalized like a template parameter."""
    member = r"(?:(?<!\.)\.|(?<! )->|\b[A-Z]\w*::)(?:template )?([a-z_]\w*)"
    return {name for body in requirements(code) for name in re.findall(member, body)}


def listed_hooks() -> dict[str, list[str]]:
    roles = re.findall(r"struct (\w+) \{\s*enum id \{(.*?)\}", code_of(ROOT / LIST), re.DOTALL)
    return {role: [name for name in re.findall(r"\w+", names) if name != "none"] for role, names in roles}


def problems() -> Iterator[str]:
    headers = {path: code_of(path) for path in sorted((ROOT / "include").rglob("*.[hi]pp"))}
    roles = listed_hooks()
    hooks = {name for names in roles.values() for name in names}
    others = set(re.sub(r"#.*", "", (ROOT / OTHERS).read_text()).split())
    detected = set()
    for path, code in headers.items():
        found = detected_members(code)
        detected |= found
        for name in sorted(found - hooks - others):
            if not name.startswith("synod_"):
                yield f"{path.relative_to(ROOT)} detects `{name}`. Add it to {LIST}, or to {OTHERS} if it is no optional hook"
    for name in sorted(others - detected):
        yield f"{OTHERS}: nothing detects `{name}`"

    slips = "".join(path.read_text() for path in (ROOT / "tests/must_not_compile").glob("*.cpp"))
    manual = (ROOT / MANUAL).read_text()
    for role, names in roles.items():
        checks = "".join(path.read_text() for path, code in headers.items() if role in code and path != ROOT / LIST)
        for name in names:
            if not re.search(rf"static_assert\([^;]*\b{name}\b", checks):
                yield f"no static_assert reports {role}::{name}"
            if name.startswith("bad_"):
                continue
            if not re.search(rf"\b{role}, {name}\)|// expect: .*\b{name}\b", slips):
                yield f"nothing in tests/must_not_compile mistypes {role}::{name}"
            if not re.search(rf"`[^`\n]*\b{name}\b[^`\n]*`", manual):
                yield f"{MANUAL} lacks {role}::{name}"


def main() -> int:
    assert detected_members("if constexpr (requires(T& t) { { t.a(1) } -> std::same_as<int>; T::b; p->c; })") == {"a", "b", "c"}
    found = list(problems())
    print("\n".join(found) or "the list of hooks is complete")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
