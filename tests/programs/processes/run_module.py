"""run_module.py FILE: runs one unittest module of this folder, and prints a SKIPPED line for each skip."""

import sys
import unittest
from pathlib import Path


class Result(unittest.TextTestResult):
    def addSkip(self, test, reason):
        print(f"\nSKIPPED: {test.id()}: {reason}", flush=True)


suite = unittest.defaultTestLoader.discover(str(Path(__file__).parent), sys.argv[1])
if suite.countTestCases() == 0:
    sys.exit(f"{sys.argv[1]} has no tests")
sys.exit(not unittest.TextTestRunner(resultclass=Result).run(suite).wasSuccessful())
