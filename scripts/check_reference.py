"""Checks the API reference: check_reference.py SITE

Every link must resolve, the front page must lead to every module, and no private class, namespace
or file may be listed. Doxygen checks none of this. Called by ./dev docs on the built site.
"""

import html
import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parent.parent
SOURCE = Path("docs/.site/reference.dox")


def links_of(page: Path) -> list[str]:
    found = re.findall(r'<a\s[^>]*href="([^"]*)"', page.read_text(encoding="utf-8"))
    return [html.unescape(link) for link in found]


@cache
def anchors_of(page: Path) -> frozenset[str]:
    return frozenset(re.findall(r'\sid="([^"]*)"', page.read_text(encoding="utf-8")))


def is_dead(link: str, page: Path) -> bool:
    url = urlsplit(link)
    if url.scheme or url.netloc:
        return False
    target = page.parent / unquote(url.path) if url.path else page
    if not target.is_file():
        return True
    return bool(url.fragment) and url.fragment not in anchors_of(target)


def problems(front_page: Path) -> Iterator[str]:
    source = (ROOT / SOURCE).read_text(encoding="utf-8")
    links = set(links_of(front_page))
    for page in sorted(front_page.parent.glob("*.html")):
        for link in sorted(set(links_of(page))):
            if is_dead(link, page):
                yield f"{page.name} has a dead link to {link}"
    # Doxygen prints an unresolved \ref as plain text, so it is not among the links.
    defined = set(re.findall(r"\\defgroup\s+(\w+)", source))
    for module in sorted(set(re.findall(r"\\ref\s+(\w+)", source)) - defined):
        yield f"\\ref {module} names no module"
    for name in re.findall(r'<compound kind="(?!file)\w+">\s*<name>(.*?)</name>', front_page.with_name("synod.tag").read_text(encoding="utf-8")):
        if re.search(r"\b(detail|runtime)\b", name):
            yield f"{html.unescape(name)} is private"
    for page in sorted(front_page.parent.glob("*_8hpp*.html")):
        yield f"{page.name} shows a file"
    for link in sorted(set(links_of(front_page.with_name("modules.html"))) - links):
        if link.startswith("group__"):
            yield f"no link to {link}: list the module, or map its header in docs/.site/by-module"


def main(arguments: list[str]) -> int:
    if len(arguments) != 1:
        print("usage: check_reference.py SITE", file=sys.stderr)
        return 2
    front_page = Path(arguments[0]) / "reference/index.html"
    if not front_page.is_file():
        print(f"{front_page} does not exist: run ./dev docs", file=sys.stderr)
        return 2
    found = list(problems(front_page))
    for problem in found:
        print(f"{SOURCE}: {problem}", file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
