"""Lists the client's public methods, and fails if one was neither called by a scenario nor excused here."""
import functools
import importlib
import inspect
import os
import pkgutil
import sys
import unittest
from collections.abc import Callable, Iterator
from typing import Any

import queen

# Every class outside these modules counts as public, so a module that a new version adds is checked too.
INTERNAL_MODULES = (
    "queen.buffer.", "queen.consumer.", "queen.http.", "queen.streams.operators.", "queen.streams.util.",
    "queen.streams.runtime.streams_http_client",
)

NOT_CALLED = {
    "Runner.start": "Stream.run calls it, and nothing else returns a Runner",
    "TransactionKvBuilder.get_prefix": "raises without sending a request",
}
if not queen.__version__.startswith("1."):
    NOT_CALLED["Admin.clear_queue"] = NOT_CALLED["Admin.move_message_to_dlq"] = "raises NotImplementedError since 2.0"

public: set[str] = set()
called: set[str] = set()


def public_members() -> Iterator[tuple[Any, str, Any]]:
    """Yields owner, name and member for the package's exported functions and its classes' methods and properties."""
    for name in queen.__all__:
        if inspect.isfunction(getattr(queen, name)):
            yield queen, name, getattr(queen, name)
    for found in pkgutil.walk_packages(queen.__path__, "queen."):
        if found.name.startswith(INTERNAL_MODULES):
            continue
        for class_name, owner in inspect.getmembers(importlib.import_module(found.name), inspect.isclass):
            if owner.__module__ == found.name and not class_name.startswith("_"):
                yield from ((owner, name, member) for name, member in vars(owner).items() if not name.startswith("_"))


def recording(function: Callable[..., Any]) -> Callable[..., Any]:
    # An alias such as flatMap has the qualified name of the method it stands for.
    public.add(function.__qualname__)

    @functools.wraps(function)
    def wrapper(*args: Any, **kwargs: Any) -> Any:
        # The client's calls to itself do not count: no scenario asserts their results.
        if os.path.dirname(sys._getframe(1).f_code.co_filename) == os.path.dirname(__file__):
            called.add(function.__qualname__)
        return function(*args, **kwargs)

    return wrapper


def record_calls() -> None:
    for owner, name, member in list(public_members()):
        if inspect.isfunction(member):
            setattr(owner, name, recording(member))
        elif isinstance(member, property):
            setattr(owner, name, member.getter(recording(member.fget)))
        elif isinstance(member, (classmethod, staticmethod)):
            setattr(owner, name, type(member)(recording(member.__func__)))


class PublicMethods(unittest.TestCase):
    def test_each_was_called_or_has_a_reason(self) -> None:
        self.assertGreater(len(public), 150)
        self.assertEqual(sorted(public - called), sorted(NOT_CALLED))
