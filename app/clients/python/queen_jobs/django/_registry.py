"""Finds the task that a payload names. A payload can neither import a module nor name a function that is no task."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import functools
import sys
from importlib import import_module

from django.conf import settings
from django.tasks import Task
from django.utils.module_loading import autodiscover_modules

declared: dict[str, Task] = {}  # By the path of the function, which need not be that of its task.


@functools.cache
def discover() -> None:
    autodiscover_modules("tasks")
    if urls := getattr(settings, "ROOT_URLCONF", None):
        import_module(urls)


def find_task(path: str) -> Task:
    if path not in declared:
        discover()
    module, _, name = path.rpartition(".")
    task = declared.get(path) or getattr(sys.modules.get(module), "__dict__", {}).get(
        name
    )  # It may be declared for another backend.
    if not issubclass(type(task), Task):  # isinstance would evaluate a lazy object.
        raise LookupError(
            f"{path!r:.200} is not a task; the tasks.py of an installed app must define or import it"
        )
    return task
