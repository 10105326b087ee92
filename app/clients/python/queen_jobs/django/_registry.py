"""Finds the task that a payload names.

A payload can neither import a module nor name a function that is no task.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import functools
import sys
from importlib import import_module
from typing import Any

from django.conf import settings
from django.tasks import Task
from django.utils.module_loading import autodiscover_modules

declared: dict[str, Task] = {}  # By the path of the function, which need not be that of its task.


@functools.cache
def discover() -> None:
    autodiscover_modules("tasks")
    urls = getattr(settings, "ROOT_URLCONF", None)
    if urls:
        import_module(urls)


def find_task(path: str) -> Task:
    if path not in declared:
        discover()
    task = declared.get(path) or _find_loaded(path)  # It may be declared for another backend.
    if not issubclass(type(task), Task):  # isinstance would evaluate a lazy object.
        raise LookupError(
            f"{path!r:.200} is not a task; "
            "the tasks.py of an installed app must define or import it"
        )
    return task


def _find_loaded(path: str) -> Any:
    """Looks a name up without running any of its module's code."""
    module, _, name = path.rpartition(".")
    members = getattr(sys.modules.get(module), "__dict__", {})
    return members.get(name)
