"""Each figure in the README's performance table must be in the section that its row links to."""

import re
import unittest

from tool_case import ROOT


def numbers(text):
    return set(re.findall(r"\d+(?:[,.]\d+)*", text))


def section(path, anchor):
    parts = (ROOT / path).read_text(encoding="utf-8").split("\n## ")
    return {part.splitlines()[0].lower().replace(" ", "-"): part for part in parts}[anchor]


class Headlines(unittest.TestCase):
    def test_figures_match_their_pages(self):
        rows = re.findall(r"^\|(.*?)\|(.*\d.*)\|$", section("README.md", "performance"), re.MULTILINE)
        self.assertTrue(rows)
        source = ""
        for operation, figures in rows:
            if link := re.search(r"\((\S+)#(\S+)\)", operation):  # otherwise that of the row above
                source = section(*link.groups())
            self.assertEqual(numbers(figures) - numbers(source), set(), operation)
