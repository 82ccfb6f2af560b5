"""How ./dev installs packages, with a stand-in for apt-get."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Fails the first time that it is called with each command.
APT_GET = """#!/bin/sh
echo "$1" >>"$0.calls"
[ -e "$0.$1" ] && exit
touch "$0.$1"
echo "E: $MESSAGE" >&2
exit 100
"""


class Packages(unittest.TestCase):
    def install(self, message):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, script in (("apt-get", APT_GET), ("sudo", '#!/bin/sh\nexec "$@"\n')):
            (folder / name).write_text(script)
            (folder / name).chmod(0o755)
        environment = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "MESSAGE": message}
        done = subprocess.run(["bash", "-euc", "source scripts/dependencies.sh; apt_install example"], cwd=ROOT,
                              env=environment, capture_output=True, text=True, check=False)
        return done, (folder / "apt-get.calls").read_text().split()

    def test_it_waits_for_a_lock(self):
        done, calls = self.install("Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt)")
        self.assertEqual((done.returncode, calls), (0, ["update", "update", "install", "install"]))
        self.assertRegex(done.stderr, "waiting .* held by process 7")

    def test_other_errors_end_it(self):
        done, calls = self.install("Unable to locate package example")
        self.assertEqual((done.returncode, calls), (1, ["update", "install"]))
        self.assertIn("Unable to locate package example", done.stderr)


if __name__ == "__main__":
    unittest.main()
