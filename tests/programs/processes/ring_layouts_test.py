"""Each layout of --algorithm places keys as the system that it is named after."""

import csv
import re

from tool_case import ROOT, ToolCase

RECORDED = re.compile(r'\{"(\w+)",\s*\{(\{.*?\})\},\s*((?:"[a-z]+"\s*)+)\}', re.DOTALL)
ALGORITHMS = {"nginx": "nginx", "fnv1a_64": "twemproxy"}


class Layouts(ToolCase):
    program = "synod-ring"

    def owners(self, algorithm: str, nodes: list[tuple[str, str]], count: int = 2000) -> str:
        """A letter for each key: a for the first node."""
        self.file("".join(f'"{name}",{weight}\n' for name, weight in nodes), "nodes")
        self.file("".join(f"key-{i}{'é' * (i % 2)}\n" for i in range(count)), "keys")
        table = self.output("owners", "nodes", "keys", "--format", "csv", "--algorithm", algorithm)
        letters = {name: chr(ord("a") + i) for i, (name, _) in enumerate(nodes)}
        return "".join(letters[row["owner"]] for row in csv.DictReader(table.splitlines()))

    def test_recorded_proxies(self) -> None:
        recorded = RECORDED.findall((ROOT / "tests/toolkit/ring/recorded_layouts.hpp").read_text())
        self.assertEqual(len(recorded), 6)
        for layout, servers, letters in recorded:
            with self.subTest(layout=layout):
                nodes = re.findall(r'\{"([^"]+)", (\d+)\}', servers)
                expected = re.sub("[^a-z]", "", letters)
                algorithm = ALGORITHMS.get(layout, f"twemproxy_{layout}")
                self.assertEqual(self.owners(algorithm, nodes, len(expected)), expected)

    def test_ketama_clients_differ_as_documented(self) -> None:
        # Of 25 equal nodes, some clients give each 156 points and others 160.
        def owners(client: str, name: str = "h{}:11212") -> str:
            return self.owners(f"ketama_{client}", [(name.format(i), "1") for i in range(25)])

        short, full = owners("libmemcached"), owners("spymemcached")
        self.assertNotEqual(short, full)
        self.assertEqual(owners("libketama"), full)
        self.assertNotEqual(owners("libketama", "/h{}:11212"), full)
        self.assertEqual(owners("libketama_in_double"), short)
        self.assertNotEqual(owners("libketama_in_double", "h{}:11211"), owners("libmemcached", "h{}:11211"))
        self.assertEqual(owners("spymemcached_weighted", "/h{}:11212"), short)
        self.assertNotIn(owners("libmemcached_unweighted"), (short, full))

    def test_errors_name_the_node(self) -> None:
        nodes = self.file("a\nb,1.5\n")
        self.rejects("nginx: weights must be integers: 'b'", "shares", nodes, "--algorithm", "nginx")
        self.rejects("32-bit integers: 'b'", "shares", nodes, "--algorithm", "twemproxy")
        far_apart = self.file("z,1e-300\na,1e300\n")
        self.rejects("too far apart: 'z'", "shares", far_apart, "--algorithm", "maglev")

    def test_plans(self) -> None:
        nodes = self.file("a\nb\nc\n")
        for algorithm in ("twemproxy", "nginx", "ketama_libketama", "jump"):
            plan = self.output("plan", nodes, "--remove", "a", "--add", "d", "--format", "csv", "--algorithm", algorithm)
            moves = [(row["from"], row["to"]) for row in csv.DictReader(plan.splitlines())]
            self.assertIn(("a", "d"), moves)
            self.assertTrue(all(old == "a" or new == "d" for old, new in moves), moves)
