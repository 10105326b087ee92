"""Runs the named scenarios, or all of them followed by the check that they called every public method."""
import pathlib
import sys
import unittest

import public_methods


def main(names: list[str]) -> int:
    public_methods.record_calls()
    loader = unittest.defaultTestLoader
    if names:
        suite = loader.loadTestsFromNames(names)
    else:
        suite = loader.discover(str(pathlib.Path(__file__).parent))
        suite.addTests(loader.loadTestsFromModule(public_methods))
    return 0 if unittest.TextTestRunner(verbosity=2, buffer=True).run(suite).wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
