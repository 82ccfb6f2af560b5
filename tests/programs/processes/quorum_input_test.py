"""The files, options and limits of synod-quorum."""

from tool_case import ToolCase, saved_forms

SYSTEMS = "# ours\nmajority(a, b, c)\nzürich = a & b ; dual\n"
COMPARE = ("compare", "--file")


class Input(ToolCase):
    program = "synod-quorum"

    def test_saved_forms(self) -> None:
        forms = saved_forms(SYSTEMS)
        forms["quoted cells"] = "".join(f'"{line}";\n;\n' for line in SYSTEMS.splitlines()).encode()
        forms["empty columns"] = ("sep=,\n" + SYSTEMS.replace("\n", ",,\n")).encode()
        forms["trailing comments"] = SYSTEMS.replace("\n", " # 2 = a; b\n").encode()
        forms["no-break spaces"] = SYSTEMS.replace(" ", "\u00a0").encode()
        expected = self.output(*COMPARE, self.file(SYSTEMS))
        for form, content in forms.items():
            with self.subTest(form):
                self.assertEqual(self.output(*COMPARE, self.file(content)), expected)

    def test_errors(self) -> None:
        self.rejects("input:3, column 6", *COMPARE, self.file("a\r\r  a ;\r"))
        self.rejects("input:1: invalid UTF-8", *COMPARE, self.file(b"\xfc = a"))
        self.rejects("input:1: NUL byte", *COMPARE, self.file(SYSTEMS.encode("utf-16-le")))
        self.rejects("the file name is empty", *COMPARE, "", status=2)
        self.rejects("--survive", "show", "a", "--survive", "0x0", status=2)
        self.rejects(r"a \xc2\x9b", "show", "a \x9b")

    def test_title_that_is_a_valid_system(self) -> None:
        self.assertIn(b"warning: input:1: 'Systems'", self.call(*COMPARE, self.file("Systems\n" + SYSTEMS)).stderr)

    def test_unnamed_nodes_keep_the_default_failure_probability(self) -> None:
        self.assertIn("0.495000000", self.output("compare", "a & b", "--failing", "a=0.5"))

    def test_limits(self) -> None:
        self.rejects_within(128, "line exceeds the limit", *COMPARE, "/dev/zero")
        for content, message in (
            ("a\n" * 100_001, "more than 100000 systems"),
            (("#" * 1023 + "\n") * 16385, "exceeds the limit of 16777216 bytes"),
            ("(" * 500_000, "input:1, column 65"),
            ("a|" * 100_000 + "a", "input:1, column"),
        ):
            self.rejects_within(128, message, *COMPARE, self.file(content))
