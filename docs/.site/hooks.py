"""What mkdocs lacks here: links into the Doxygen reference, and errors for a forgotten page or anchor.

`./dev docs` makes the reference first; its tag file says where each name stands.
"""
import logging
import posixpath
import re
import xml.etree.ElementTree
from pathlib import Path
from urllib.parse import urlsplit

log = logging.getLogger("mkdocs.hooks")
places = {}


def on_pre_build(config):
    """Reads where the reference has each public name: the address of `tally`, of `raft::core`."""
    for compound in xml.etree.ElementTree.parse("build/reference/synod.tag").getroot():
        kind, name = compound.get("kind"), compound.findtext("name")
        if kind in ("class", "struct", "concept"):
            places.setdefault(name, compound.findtext("filename"))
        if kind in ("namespace", "group"):
            for member in compound.findall("member"):
                where = f"{member.findtext('anchorfile')}#{member.findtext('anchor')}"
                scope = "" if kind == "group" else name + "::"
                places.setdefault(scope + member.findtext("name"), where)


def on_nav(nav, config, files):
    """Refuses pages that the navigation lacks; makes `reference:` an address of the site."""
    listed = {page.file.src_path for page in nav.pages}
    for file in files.documentation_pages():
        if file.src_path not in listed:
            log.error("%s is not in the navigation of mkdocs.yml", file.src_path)

    def walk(items):
        for item in items:
            if item.is_link:
                item.url = item.url.replace("reference:", "reference/")
            walk(item.children or [])

    walk(nav.items)


def on_page_content(html, page, config, files):
    """Names what a guide is about, under its title."""
    links = []
    for name in config["extra"]["reference"].get(page.file.src_path, []):
        if "synod::" + name not in places:
            log.error("%s: the reference has no synod::%s", page.file.src_path, name)
            continue
        target = posixpath.join("reference", places["synod::" + name])
        start = posixpath.dirname(page.file.url) or "."
        links.append(f'<a href="{posixpath.relpath(target, start)}"><code>{name}</code></a>')
    if not links:
        return html
    line = f'</h1>\n<p class="reference">Reference: {" ".join(links)}</p>'
    return html.replace("</h1>", line, 1)


def on_post_build(config):
    """Checks the links between pages."""
    site = Path(config["site_dir"])
    pages = {}
    for source in Path(config["docs_dir"]).rglob("*.md"):
        name = source.relative_to(config["docs_dir"]).with_suffix(".html").as_posix()
        pages[name] = (site / name).read_text(encoding="utf-8")
    anchors = {name: re.findall(r'<h[1-6] id="([^"]+)"', html) for name, html in pages.items()}
    check_anchors(pages, anchors)


def check_anchors(pages, anchors):
    """mkdocs checks that a link's page exists, but not its anchor."""
    for name, html in pages.items():
        article = html[html.index("<article") : html.index("</article>")]
        for link in map(urlsplit, re.findall(r'<a href="([^"]*#[^"]+)"', article)):
            target = posixpath.normpath(posixpath.join(posixpath.dirname(name), link.path)) if link.path else name
            if not link.netloc and target in anchors and link.fragment not in anchors[target]:
                log.error("%s links to %s, which has no such section", name, link.geturl())
