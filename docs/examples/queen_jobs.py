"""Forwards to the package queen_jobs, for programs that import this path. Do not copy it: see ../jobs.md."""
import sys
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

_spec = spec_from_file_location(__name__, Path(__file__).resolve().parent / "../../app/clients/python/queen_jobs/__init__.py")
assert _spec and _spec.loader
_package = sys.modules[__name__] = module_from_spec(_spec)
_spec.loader.exec_module(_package)
globals().update({name: getattr(_package, name) for name in _package.__all__})  # For a caller that loads this file with importlib.
