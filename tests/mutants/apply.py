#!/usr/bin/env python3
"""Checks that each mutant matches exactly once, and writes mutated sources into FOLDER.

FOLDER gets a copy of include/ and apps/ in which mutant.hpp switches among the mutants. Lines keep their numbers,
diagnostics name the original files, and unchanged files keep their times. README.md describes the .toml files.
"""

import argparse
import os
import re
import sys
import tomllib
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
KINDS = ("expression", "statement", "always")


class MutantError(Exception):
    pass


@dataclass(frozen=True)
class Mutant:
    table: str  # the .toml file
    file: str
    name: str
    context: tuple[str, str, str]  # before, within and after the marks
    kind: str
    replacement: str

    def __str__(self):
        return f"{self.table}: {self.name or 'a patch'} in {self.file}"

    def insertions(self):
        """What goes before and after the marked code."""
        is_active = f'::synod::mutant::active(::synod::mutant::constant<::synod::mutant::id("{self.name}")>)'
        if self.kind == "expression":
            return f"({is_active} ? ({self.replacement}) : (", "))"
        return f"{{ if ({is_active}) {{ {self.replacement} }} else {{ ", " } }"


def parse(table, file, entry):
    if not isinstance(entry, dict) or not all(isinstance(value, str) for value in entry.values()):
        raise MutantError(f"{table}: {entry} is no table of strings")
    kinds = [kind for kind in KINDS if kind in entry]
    keys = {"code", *kinds} if kinds == ["always"] else {"name", "code", *kinds}
    marked = re.fullmatch("([^«»]*)«([^«»]*)»([^«»]*)", entry.get("code", ""))
    if len(kinds) != 1 or entry.keys() != keys or not marked or not re.fullmatch(r"\w+", entry.get("name", "patch")):
        raise MutantError(f"{table}: {entry} needs a name, code with one «mark», and one of {', '.join(KINDS)}")
    if "//" in entry[kinds[0]]:
        raise MutantError(f"{table}: {entry} becomes one line, so it cannot have a comment")
    return Mutant(table, file, entry.get("name", ""), marked.groups(), kinds[0], " ".join(entry[kinds[0]].split()))


def load(root=ROOT):
    mutants = []
    for path in sorted((root / "tests/mutants").glob("*.toml")):
        table = str(path.relative_to(root))
        try:
            files = tomllib.loads(path.read_text(encoding="utf-8-sig"))
        except (tomllib.TOMLDecodeError, UnicodeDecodeError) as error:
            raise MutantError(f"{table}: {error}") from error
        for file, entries in files.items():
            if not isinstance(entries, list):
                raise MutantError(f'{table}: begin each mutant with [["{file}"]]')
            mutants += [parse(table, file, entry) for entry in entries]
    return mutants


def significant(text):
    """The text without whitespace and comments, and the position of each character that is left."""
    tokens = re.finditer(r'//.*|"(?:\\.|[^"\\\n])*"|\S', text)
    kept = [at for token in tokens if not token[0].startswith("//") for at in range(*token.span()) if not text[at].isspace()]
    return "".join(text[at] for at in kept), kept


def locate(text, mutants, problems):
    """Yields each mutant that matches once, with the span of its marked code."""
    code, positions = significant(text)
    for mutant in mutants:
        before, marked, after = (significant(part)[0] for part in mutant.context)
        whole = before + marked + after
        first = code.find(whole)
        if first < 0 or first != code.rfind(whole):
            problems.append(f"{mutant} {'does not match' if first < 0 else 'matches more than once'}")
            continue
        start = first + len(before)
        end = positions[start + len(marked) - 1] + 1
        yield mutant, positions[start] if marked else end, end


def mutate(text, mutants, problems):
    patches = list(locate(text, [each for each in mutants if each.kind == "always"], problems))
    for patch, start, end in sorted(patches, key=lambda found: -found[1]):
        text = text[:start] + patch.replacement + "\n" * text.count("\n", start, end) + text[end:]
    # At one position, inner marks close first, then come empty ones, and outer ones open first.
    edits = []
    for order, (mutant, start, end) in enumerate(locate(text, [each for each in mutants if each.name], problems)):
        opening, closing = mutant.insertions()
        if start == end:
            edits.append(((start, 1, 0, order), opening + closing))
        else:
            edits += [((start, 2, -end, order), opening), ((end, 0, -start, -order), closing)]
    for (at, *_), inserted in sorted(edits, reverse=True):
        text = text[:at] + inserted + text[at:]
    return text


def source_files(root):
    """Without what editors leave beside them."""
    found = (path for top in ("include", "apps") for path in (root / top).rglob("[!.]*"))
    return {path.relative_to(root).as_posix() for path in found if path.suffix in (".hpp", ".ipp", ".inc", ".cpp")}


def mutated_sources(root=ROOT):
    by_file = defaultdict(list)
    for mutant in load(root):
        by_file[mutant.file].append(mutant)
    sources, problems, known = {}, [], source_files(root)
    for file, mutants in by_file.items():
        if file in known:
            sources[file] = mutate((root / file).read_text(encoding="utf-8"), mutants, problems)
        else:
            problems += [f"{mutant}: include/ and apps/ have no such file" for mutant in mutants]
    if problems:
        raise MutantError("\n".join(problems))
    return sources


def write_copy(folder, mutated, root=ROOT):
    marker = folder / ".mutated"
    if not marker.exists() and any(path.is_file() for path in folder.rglob("*")):
        raise MutantError(f"{folder} has files that this script did not write")
    folder.mkdir(parents=True, exist_ok=True)
    if not marker.exists():
        marker.touch()
        os.utime(marker, (0, 0))
    files = source_files(root)
    for file in files:
        text = (root / file).read_text(encoding="utf-8")
        switch = '#define SYNOD_PATCHED\n#include "tests/mutants/mutant.hpp"\n' if file in mutated else ""
        original = os.path.relpath(root / file, folder.parent)  # compilers run there; ccache needs a relative path
        text = f'{switch}#line 1 "{original}"\n{mutated.get(file, text)}'
        copy = folder / file
        if not copy.exists() or copy.read_text(encoding="utf-8") != text:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(text, encoding="utf-8")
    for stale in source_files(folder) - files:
        (folder / stale).unlink()
    marker.touch()  # the build compares its time with those of the sources


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", type=Path)
    folder = parser.parse_args().folder
    try:
        mutated = mutated_sources()
        if folder:
            write_copy(folder.resolve(), mutated)
    except (MutantError, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
