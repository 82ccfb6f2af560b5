"""A plan for many changes equals the released result of applying them one by one."""

import zlib

from tool_case import ToolCase

MIXED = "x n7 n0,2 y,3 n2 n4,2 z"
# The CRC-32 of the output of release 4904d4d, for a change from the nodes n0 to n7.
PLANS = (
    ("hash_ring", MIXED, 0xC1F94C3E),
    ("thinned_ring", MIXED, 0xB3227A27),
    ("rendezvous", MIXED, 0xE9A16487),
    ("maglev", MIXED, 0x24CFA900),
    ("envoy_ring", MIXED, 0x6CB490F8),
    ("ketama_libmemcached", MIXED, 0x50C38DED),
    ("token_ring", MIXED, 0xDAD9B66F),
    ("token_ring", "n1,0.2 x,0.01 n3,4 n5", 0x994450CA),
    ("token_ring", "y x", 0xCE1BF5F2),
    ("anchor", "x n5 n1 y", 0xBE1CD578),
    ("anchor", "n0 n1 n3 n4 n5 n6 z y x", 0xB6FC2CFD),
    ("anchor", "y x", 0x8761AD2F),
    ("jump_back", "y n0 n1 n2 x", 0xA33ACB43),
)


class Plans(ToolCase):
    program = "synod-ring"

    def checksum(self, algorithm: str, after: str) -> int:
        self.file("".join(f"n{i}\n" for i in range(8)), "before")
        self.file(after.replace(" ", "\n"), "after")
        self.file("".join(f"{i}\n" for i in range(4096)), "keys")
        plan = self.output("plan", "before", "--after", "after", "--keys", "keys", "--algorithm", algorithm)
        return zlib.crc32(plan.encode())

    def test_released_plans(self) -> None:
        for algorithm, after, expected in PLANS:
            with self.subTest(algorithm=algorithm, after=after):
                self.assertEqual(self.checksum(algorithm, after), expected)

    def test_removing_and_adding_one_name(self) -> None:
        nodes = self.file("a\nb\n")
        expected = self.output("plan", nodes, "--reweight", "a,2")
        self.assertEqual(self.output("plan", nodes, "--remove", "a", "--add", "a,2"), expected)
        self.rejects("there is no node 'a'", "plan", nodes, "--remove", "a", "a")
