"""recipe.py CONAN: resolves synod's recipe against models of ConanCenter's recipes. Nothing is compiled.

The models have the options and version ranges that matter to synod.
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
CONAN = sys.argv.pop(1)
USES_OPENSSL = 'requires = "openssl/[>=1.1 <4]"'
MODELS = {
    "xxhash/0.8.3": "",
    "boost/1.88.0": "",
    "range-v3/0.12.0": "",
    "rocksdb/10.5.1": """options = {"shared": [True, False], "use_rtti": [True, False]}
    default_options = {"shared": False, "use_rtti": False}""",
    "openssl/3.5.0": "",
    "openssl/4.0.0": "",
    "protobuf/5.27.0": "",
    "protobuf/6.32.1": "",
    "grpc/1.72.0": 'requires = "protobuf/5.27.0", "openssl/[>=1.1 <4]"',
    "hiredis/1.3.0": "",
    "zookeeper-client-c/3.9.5": "",
    "libcurl/8.15.0": USES_OPENSSL,
    "nlohmann_json/3.12.0": "",
}


class Recipe(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for reference, body in MODELS.items():
            name, version = reference.split("/")
            (cls.work / "conanfile.py").write_text(
                f"from conan import ConanFile\nclass Model(ConanFile):\n    name, version = {name!r}, {version!r}\n    {body}\n")
            cls.conan("export", ".")
        cls.conan("export", ROOT)
        (cls.work / "profile").write_text("[settings]\nos=Linux\narch=x86_64\nbuild_type=Release\ncompiler=gcc\n"
                                          "compiler.version=16\ncompiler.libcxx=libstdc++11\ncompiler.cppstd=20\n")

    @classmethod
    def conan(cls, *words):
        done = subprocess.run([CONAN, *words, "--no-remote"], cwd=cls.work, capture_output=True, text=True, check=False,
                              env={**os.environ, "CONAN_HOME": str(cls.work / "home")})
        if done.returncode != 0:
            raise AssertionError(done.stderr)
        return done

    def resolve(self, *options):
        """The packages by name. An option without a package is synod's."""
        flags = [f"-o={option if ':' in option else 'synod/*:' + option}" for option in options]
        done = self.conan("graph", "info", "--requires=synod/[*]", "--profile:all=./profile", "--format=json", *flags)
        warnings = [line for line in done.stderr.splitlines() if "WARN" in line]
        self.assertEqual([line for line in warnings if "error(s) in the graph" not in line], [])  # no model is built
        return {node["name"]: node for node in json.loads(done.stdout)["graph"]["nodes"].values()}

    def test_both_kinds_of_package_resolve_without_warnings(self):
        self.assertEqual(self.resolve()["synod"]["package_type"], "header-library")
        compiled = self.resolve("header_only=False", "*:shared=True")["synod"]
        self.assertEqual(compiled["package_type"], "static-library")
        self.assertEqual(compiled["info"]["settings"]["compiler"], "gcc")

    def test_all_components_agree_on_versions_and_options(self):
        names = ("rocksdb", "tls", "etcd", "redis", "zookeeper", "consul", "kubernetes")
        packages = self.resolve(*(f"with_{name}=True" for name in names))
        self.assertIsNone(packages["synod"]["info_invalid"])
        self.assertEqual(packages["rocksdb"]["options"]["use_rtti"], "True")
        self.assertEqual(packages["openssl"]["version"], "3.5.0")
        self.assertEqual(packages["protobuf"]["version"], "5.27.0")

    def test_a_rocksdb_that_cannot_work_is_rejected_by_name(self):
        for wrong, right in (("use_rtti=False", "use_rtti=True"), ("shared=True", "shared=False")):
            self.assertIn(right, self.resolve("with_rocksdb=True", f"rocksdb/*:{wrong}")["synod"]["info_invalid"])


if __name__ == "__main__":
    unittest.main()
