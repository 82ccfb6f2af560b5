"""Every check in the repository belongs to a tier."""

import ast
import fnmatch
import functools
import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The commands of ./dev that check nothing, or only combine legs.
NOT_CHECKS = {"amalgamate", "build", "coverage", "format", "help", "plots", "release-check", "search"}
# Scripts that write fixtures.
GENERATORS = {"generate_fixtures.py", "record_layouts.py", "redis_commands.py", "write_etcd_fixture.py"}


def files(*patterns):
    return [path for pattern in patterns for path in sorted(ROOT.glob(pattern)) if path.is_file()]


def text(*patterns):
    return "\n".join(path.read_text(encoding="utf-8") for path in files(*patterns))


@functools.cache
def legs(tier):
    return set(subprocess.check_output(["bash", ROOT / ".ci" / tier, "--list"], text=True).split())


class Tiers(unittest.TestCase):
    def assert_subset(self, found, expected):
        self.assertTrue(found)
        self.assertEqual(found - expected, set())

    def test_every_mutant_is_run(self):
        defined = re.findall(r'^name = "(\w+)"', text("tests/mutants/*.toml"), re.MULTILINE)
        lists = text("tests/synod-mutants.cmake", "tests/runtime/sim/mutants.cpp", "tests/runtime/sim/node/search.cpp",
                     "tests/runtime/sim/shard/search.cpp", "tests/runtime/sim/shard/recovery_search.hpp", "tests/programs/cluster/run.py")
        self.assert_subset(set(defined), set(re.findall(r"\w+", lists)))

    def test_every_hidden_case_is_long_or_a_worker(self):
        cases = re.findall(r'TEST_CASE\w*\([^"]*"([^"]*)",\s*"[^"]*(\[(?:\.|!hide)[^"]*?\])', text("tests/**/*pp"))
        self.assert_subset({tag for name, tag in cases if not name.startswith("worker: ")}, {"[.long]", "[.search]"})

    def test_every_dev_command_is_run(self):
        commands = set(re.findall(r"^cmd_([\w-]+)\(\)", text("dev", "scripts/*.sh"), re.MULTILINE))
        run = set(re.findall(r'(?:\./dev|\{with_clang\[@\]\}") ([\w-]+)', text(".ci/run", ".ci/release-check")))
        self.assert_subset(commands, run | NOT_CHECKS)

    def test_every_mode_of_a_command_is_run(self):
        modes = {"run": ["test", "CLANG test --all", "CLANG test --cluster --short", "CLANG compatibility upgrade",
                         "CLANG demo", "CLANG demo --sharded"],
                 "release-check": ["test --all --label-exclude mutants", "test --all --label-regex mutants",
                                   "test --all --build-config long", "test --cluster --protocol",
                                   "ASAN test --all", "ASAN test --cluster", "ASAN compatibility upgrade",
                                   "test --cluster --mutants", "TSAN test --all", "TSAN test --cluster",
                                   "sim --seeds", "sim --nodes --seeds", "sim --nodes --mutants",
                                   "sim --shards --seeds", "sim --shards --mutants", "sim --shards --zone-loss",
                                   "compatibility sources", "bench overload"]}
        for tier, expected in modes.items():
            script = text(f".ci/{tier}").replace('"${with_clang[@]}"', "./dev CLANG")
            script = re.sub(r"env SYNOD_PRESET=asan (\S+ )?\./dev", "./dev ASAN", script)
            script = script.replace("env SYNOD_PRESET=tsan ./dev", "./dev TSAN")
            for mode in expected:
                self.assertRegex(script, rf"leg \S+ \./dev {mode}\s")

    def test_the_legs_are_those_of_the_readme(self):
        _, ci, release = re.split(r"^## (?:CI|Release check)$", text(".ci/README.md"), flags=re.MULTILINE)
        for tier, section in (("run", ci), ("release-check", release)):
            patterns = re.findall(r"`(.+?)`", " ".join(re.findall(r"^\| (`.+?) \|", section, re.MULTILINE)))
            matches = {pattern: fnmatch.filter(legs(tier), pattern) for pattern in patterns}
            self.assertEqual([pattern for pattern in patterns if not matches[pattern]], [])
            self.assertEqual(legs(tier) - set().union(*matches.values()), set())

    def test_every_way_to_consume_and_every_algorithm_benchmark_has_a_leg(self):
        ways = {f"consumer-{way}" for way in re.findall(r"^way_([\w-]+)\(", text("tests/packaging/consumers/run"), re.MULTILINE)}
        self.assert_subset(ways, legs("release-check"))
        topics = re.search(r"local names=\((.*)\)", text("scripts/bench.sh"))[1].split()
        self.assert_subset({f"bench-{topic}" for topic in topics}, legs("release-check"))

    def test_every_benchmark_is_built(self):
        optional = re.findall(r"\^\(([\w|-]+)\)\$", text("scripts/bench.sh"))
        built = re.search(r"synod-bench-\{(.*)\}", text(".ci/release-check"))[1].split(",")
        run = re.findall(r"\./dev bench (\w+)", text(".ci/release-check"))
        # The others run the programs that the fault tests build.
        self.assert_subset(set("|".join(optional).split("|")), {*built, *run, "cluster", "etcd"})

    def test_cmake_reports_what_it_leaves_out_as_a_skip(self):
        messages = re.findall(r'message\(STATUS "(.*)', text("tests/**/CMakeLists.txt", "tests/*.cmake"))
        self.assertEqual([each for each in messages if not each.startswith("synod: leaving out ")], [])

    def test_every_platform_and_third_party_suite_has_a_leg(self):
        table = next(node.value for node in ast.parse(text("tests/packaging/portability/run.py")).body
                     if isinstance(node, ast.AnnAssign) and node.target.id == "ROWS")
        expected = {f"portability-{key.value}" for key in table.keys}
        expected |= {f"etcd-{name}" for name in re.findall(r"^prepare_etcd_(\w+)", text("scripts/etcd.sh"), re.MULTILINE)}
        expected |= {f"backends-{path.stem.removesuffix('_test')}" for path in files("tests/runtime/backends/servers/*_test.cpp")}
        self.assert_subset(expected, legs("release-check"))

    def test_every_test_script_has_a_caller(self):
        callers = text("dev", "scripts/*.sh", ".ci/run", ".ci/release-check", "examples/CMakeLists.txt",
                       "tests/**/CMakeLists.txt", "tests/*.cmake", "tests/packaging/consumers/run")
        is_script = re.compile(r"\A#!|^if __name__|^(sys\.exit|unittest\.main)\(", re.MULTILINE)
        scripts = [path for path in files("tests/*", "tests/**/*.py", "tests/*/*", "tests/*/*/*") if path.suffix in ("", ".py")
                   and path.name not in GENERATORS and is_script.search(path.read_text(encoding="utf-8"))]
        self.assertTrue(scripts)
        for script in scripts:
            local = text(f"{script.parent.relative_to(ROOT)}/CMakeLists.txt")
            is_found = script.name.endswith("_test.py") and "*_test.py" in local
            with self.subTest(script=script):
                self.assertTrue(is_found or script.name in local or str(script.relative_to(ROOT / "tests")) in callers)


if __name__ == "__main__":
    unittest.main()
