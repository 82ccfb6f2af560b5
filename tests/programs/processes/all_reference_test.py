# SPDX-License-Identifier: BSL-1.0
"""Every option, status, metric and flag is in a table of the manual."""

import re
import subprocess
import sys

from etcd_fixture import EtcdTest
from server_support import PROGRAM, ROOT

INCLUDE = ROOT / "include/synod"
OPTION_STRUCT = re.compile(
    r"^( *)struct (\w*(?:options|tuning|limits|settings|_setup|_tls|_rules)|slow_start) \{\n(.*?)^\1\};",
    re.MULTILINE | re.DOTALL,
)
NOT_A_MEMBER = r"(?! |static |friend |using |return |template |enum |constexpr )"
# One component fills these in for another; users set the options that they are derived from.
INTERNAL = {
    "accept_options",
    "call_limits",
    "log_thread_options",
    "reconfiguration_options",
    "recovery_options",
    "shared_log_limits",
}
PAGES_OF_PROGRAMS = {
    "synod-server": ["options", "server"],
    "synod-etcd": ["options", "etcd-server"],
    "synod-coordinator": ["options", "coordination"],
    "synodctl": ["synodctl"],
    "synod-proxy": ["proxy"],
}


def page(name):
    return (ROOT / "docs" / f"{name}.md").read_text(encoding="utf-8")


def names_in_tables(text):
    rows = "\n".join(line for line in text.splitlines() if line.startswith("|"))
    return set(re.findall(r"[\w-]+", " ".join(re.findall(r"`([^`\n]*)`", rows))))


def without_comments(path):
    return re.sub(r" *//.*", "", path.read_text(encoding="utf-8"))


def option_structs():
    public = subprocess.check_output([sys.executable, "-B", ROOT / "scripts/lint_headers.py", "--reference"], text=True)
    for header in sorted({ROOT / name for name in public.split()} | set(INCLUDE.glob("runtime/*/service_tuning.hpp"))):
        for indent, name, body in OPTION_STRUCT.findall(without_comments(header)):
            member = rf"^{indent}  {NOT_A_MEMBER}[\w:<>,*&() ]+?[ *](\w+)(?: =[^;]*|\{{[^;]*\}})?;"
            members = set(re.findall(member, body, re.MULTILINE))
            scope = header.stem if indent else (header.parents[1] if header.parent.name == "detail" else header.parent).name
            if members and name not in INTERNAL:
                yield f"{scope}::{name}" if name == "options" else name, members


def section(name, anchor):
    """A section of a page, with the options that it shares with other sections."""
    parts = {part.splitlines()[0].lower().replace(" ", "-"): part for part in page(name).split("\n## ")}
    return parts[anchor] + (parts["common-options"] if "(#common-options)" in parts[anchor] else "")


def table_of(struct):
    """Its table in options.md, or the guide or section that options.md names."""
    link = r"\[.*\]\((.*)\.md(?:#(.*))?\) \|$"
    found = re.search(rf"^\| `(?:\w+::)?{struct}` \| (?:{link}|Default.*(?:\n\|.*)+)", page("options"), re.MULTILINE)
    if not found:
        return ""
    return section(found[1], found[2]) if found[2] else page(found[1]) if found[1] else found[0]


class Reference(EtcdTest):
    def assert_documented(self, names, text, at_least):
        self.assertGreaterEqual(len(names), at_least)
        self.assertEqual(sorted(names - names_in_tables(text)), [])

    def test_options(self):
        structs = dict(option_structs())
        self.assertGreater(len(structs), 60)
        for struct, members in structs.items():
            with self.subTest(struct):
                self.assert_documented(members, table_of(struct), 1)

    def test_statuses(self):
        sources = "".join(without_comments(each) for each in INCLUDE.rglob("*.hpp"))
        for enum in "call_status", "errc", "failure_kind":
            with self.subTest(enum):
                body = re.search(rf"enum class {enum}\b[^;{{]*\{{(.*?)\}}", sources, re.DOTALL)[1]
                values = set(re.findall(r"(?:^|,)\s*(\w+)", body)) - {"ok", "none"}
                self.assert_documented(values, page("errors"), 6)

    def test_flags(self):
        for program, pages in PAGES_OF_PROGRAMS.items():
            with self.subTest(program):
                if not PROGRAM.with_name(program).exists():
                    self.skipTest(f"{program} is not built")
                usage = subprocess.run([PROGRAM.with_name(program), "--help"], capture_output=True, text=True, check=True)
                flags = set(re.findall(r"^ +(?:-\w, ?)?(--[\w-]+)", usage.stdout, re.MULTILINE))
                self.assert_documented(flags - {"--help", "--version"}, "".join(map(page, pages)), 3)

    def test_each_metric_has_help_that_reads_like_no_sample(self):
        if not PROGRAM.with_name("synod-etcd").exists():
            self.skipTest("synod-etcd is not built")
        text = self.start().http("/metrics")[1]
        self.assertIn("# TYPE synod_leads ", text)
        self.assertEqual(re.findall(r"(?m)^# HELP (\w+) [A-Z]", text), re.findall(r"(?m)^# TYPE (\w+)", text))

    def test_metrics_of_a_running_node(self):
        if not PROGRAM.with_name("synod-etcd").exists():
            self.skipTest("synod-etcd is not built")
        names = set(re.findall(r"^# TYPE (\w+)", self.start().http("/metrics")[1], re.MULTILINE))
        self.assert_documented(names, page("monitoring") + page("etcd-server"), 70)

    def test_counters_in_the_sources(self):
        """Covers sharded nodes, coordination, synod-server and the proxy, whose sources omit a prefix."""
        documented = names_in_tables("".join(map(page, ("monitoring", "server", "etcd-server", "proxy"))))
        sources = [*INCLUDE.rglob("*.[hi]pp"), *(ROOT / "apps").rglob("*.[hc]pp")]
        counters = {name for each in sources for name in re.findall(r'"(\w+_total)"', without_comments(each))}
        self.assertGreater(len(counters), 40)
        self.assertEqual([name for name in sorted(counters) if not any(each.endswith(name) for each in documented)], [])
