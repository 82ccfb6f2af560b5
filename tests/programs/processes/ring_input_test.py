"""synod-ring reads files as people save them, or names the line and the cause."""

import json

from tool_case import ToolCase, saved_forms

NODES = "name,weight,zone\na,1.5,east\nzürich,2,west\n"


class NodeLists(ToolCase):
    program = "synod-ring"

    def test_encodings_and_line_endings(self) -> None:
        expected = self.output("shares", self.file(NODES))
        for form, content in saved_forms(NODES).items():
            with self.subTest(form):
                self.assertEqual(self.output("shares", self.file(content)), expected)
                self.assertEqual(self.output("shares", "-", input=content), expected)

    def test_spreadsheet_forms(self) -> None:
        expected = self.output("shares", self.file(NODES))
        semicolons = NODES.replace(",", ";").replace(".", ",")
        for content in (
            NODES.replace("name,weight", "NAME,Weight"),
            NODES.replace("name", "Host"),
            NODES.replace(",", "\t"),
            NODES.replace(",", "\t,\t"),
            NODES.replace("\n", ",,\n"),
            NODES.replace("\n", ",other\n"),
            NODES.replace("\n", '\n,,\n"",""\n'),
            NODES.replace("1.5", '"1,5"'),
            NODES.replace("east\n", "east\n\ufeffname,weight,zone\n"),
            "," + NODES.replace("\n", "\n,"),
            "sep=|\n" + NODES.replace(",", "|"),
            "Servers,,\n" + NODES,
            semicolons,
            semicolons.split("\n", 1)[1],
            'Our 19" racks, in May\n\n' + semicolons,
        ):
            with self.subTest(content):
                self.assertEqual(self.output("shares", self.file(content)), expected)

    def test_trailing_comments(self) -> None:
        for plain in (NODES, "sep=;\na;1\n", "a,1\nb,2\n", "a\nb\n", 'a,1,"east"\n'):
            expected = self.output("shares", self.file(plain))
            for comment in ("  # new in May", "\u00a0# 19\" rack", " # note"):
                with self.subTest(plain + comment):
                    self.assertEqual(self.output("shares", self.file(plain.replace("\n", comment + "\n"))), expected)
        doubtful = self.call("shares", self.file("a,1,rack #2\n"))
        self.assertIn(b"rack #2", doubtful.stdout)
        self.assertIn(b"read as a value", doubtful.stderr)
        self.assertIn("x # y", self.output("shares", self.file('a,1,"x # y"\n')))

    def test_a_no_break_space_is_a_space(self) -> None:
        self.rejects("input:1", "shares", self.file("a\u00a02\nb\u00a03\n"))

    def test_nodes_that_resemble_other_rows(self) -> None:
        for content, names in (
            ("a\nname\n", ["a", "name"]),
            ("host\nb\n", ["b", "host"]),
            ("Name,2\n", ["Name"]),
            ("server,,zone\n", ["server"]),
            ("a,1,x\nb,,name\n", ["a", "b"]),
            ("a\nb\ntotal\n", ["a", "b", "total"]),
            ("name,weight\nrack one,1\n", ["rack one"]),
            ('"a\n\n#b";2\n', ["a\n\n#b"]),
        ):
            with self.subTest(content):
                rows = json.loads(self.output("shares", self.file(content), "--format", "json"))
                self.assertEqual([row["node"] for row in rows], names)

    def test_guesses_are_reported(self) -> None:
        for content in ("Servers\n" + NODES, "Host\na\n"):
            self.assertIn(b"warning: input:1:", self.call("shares", self.file(content)).stderr)

    def test_errors(self) -> None:
        for content, message in (
            (b"a,1\nname,weight\nb,2\n", "1: this row is above the header"),
            (b"a\nname,weight\nb,2\n", "1: this row is above the header"),
            (b"Alpha,east\nname,zone\nb,west\n", "1: this row is above the header"),
            (b"a;1.200\n", "1: the weight '1.200' is ambiguous"),
            (b'a,"1,200"\n', "1: the weight '1,200' is ambiguous"),
            (b"a;1\nb,2\n", "2: 'b,2': use one separator"),
            (b"name,weight,\na,1,5\n", "2: unexpected value '5' in column 3"),
            (b"name,Name\n", "1: duplicate column"),
            (b"weight,zone\n1,a\n", "1: the header has no 'name'"),
            (b"a,1\nb,2\nTotal,3\n", "3: this row is the total"),
            (b"a\r\nz\xfcrich\r\n", "2: invalid UTF-8"),
            (b"a\n# \xfc\n", "2: invalid UTF-8"),
            (NODES.encode("utf-16"), "1: NUL byte"),
            (b'"' + (b"x" * 999 + b"\n") * 1100, "1:1: unclosed quote, or a row over the limit"),
        ):
            with self.subTest(message):
                self.rejects("input:" + message, "shares", self.file(content))

    def test_memory_limits(self) -> None:
        self.rejects_within(64, "/dev/zero:1: line exceeds the limit", "shares", "/dev/zero")
        self.rejects_within(64, "/dev/zero:1: line exceeds the limit", "owners", self.file("a"), "/dev/zero")
        self.rejects_within(64, "memory", "shares", self.file("a,1000000"))
        self.rejects_within(64, "memory", "shares", self.file("\n".join(map(str, range(1_000_000)))))

    def test_node_limit(self) -> None:
        self.rejects_within(512, "input:16777217: more than 2^24 nodes", "shares", self.file("a\n" * (2**24 + 1)))


class KeysAndOptions(ToolCase):
    program = "synod-ring"

    def setUp(self) -> None:
        super().setUp()
        self.file(NODES, "nodes")

    def keys(self, content: bytes, *options: str) -> list[str]:
        rows = json.loads(self.output("owners", "nodes", self.file(content), "--format", "json", *options))
        return [row["key"] for row in rows]

    def test_saved_keys(self) -> None:
        for form, content in saved_forms("#1\n\nü, 😀\n").items():
            with self.subTest(form):
                options = ["--trim-keys"] if form == "surrounding blanks" else []
                self.assertEqual(self.keys(content, *options), ["#1", "", "ü, 😀"])

    def test_a_key_with_outer_blanks_needs_a_choice(self) -> None:
        for content in (b"a\nb \n", b"a\n\tb\n", b"a\n \nb\n"):
            self.rejects(":2: the key begins or ends with a blank", "owners", "nodes", self.file(content))

    def test_characters_and_line_endings_across_read_boundaries(self) -> None:
        for length in range(65530, 65537):
            keys = ["k" * length + "😀", "b"]
            self.assertTrue(self.keys("\r\n".join(keys).encode()) == keys)

    def test_exact_keys(self) -> None:
        self.assertEqual(self.keys("\ufeff a\rb \r\n\0\n\n".encode(), "--exact-keys"), ["\ufeff a\rb ", "\0", ""])

    def test_keys_in_an_unknown_encoding(self) -> None:
        self.assertIn(b"input:2: not UTF-8", self.call("owners", "nodes", self.file(b"a\n\xfc\n")).stderr)
        for encoding in ("utf-16", "utf-16-le", "utf-16-be"):
            self.rejects(": NUL byte", "owners", "nodes", self.file("東京\n".encode(encoding)))

    def test_numbers_are_decimal(self) -> None:
        self.assertIn("replica 10", self.output("owners", "nodes", "-", "--replicas", "010"))
        for number in ("0x10", "-1", "", "nan", "1e1", "9" * 20):
            self.rejects("--replicas", "owners", "nodes", "-", "--replicas", number, status=2)

    def test_unusable_file_names(self) -> None:
        for option in ("--after", "--keys"):
            self.rejects("the file name is empty", "plan", "nodes", option, "", status=2)
            self.rejects("cannot both be", "plan", "-", option, "-")
