"""Forwards to the package queen_jobs, for programs that import this file. New programs install the package."""
import os
import sys
from importlib.util import find_spec, module_from_spec, spec_from_file_location
from pathlib import Path

# A copy of this file hides the installed package from a plain import.
_folders = Path(__file__).resolve().parent / "../../app/clients/python", *map(Path, sys.path)
_source = next(filter(os.path.isfile, (folder / "queen_jobs/__init__.py" for folder in _folders)), None)
if not _source or not find_spec("httpx"):
    raise ImportError("queen_jobs.py needs the package queen_jobs: run `pip install QUEEN/app/clients/python`, "
                      "where QUEEN is Queen's clone or /usr/share/doc/queen")
_spec = spec_from_file_location(__name__, _source)
assert _spec and _spec.loader
_package = sys.modules[__name__] = module_from_spec(_spec)
_spec.loader.exec_module(_package)
globals().update({name: getattr(_package, name) for name in _package.__all__})  # For a caller that loads this file with importlib.
