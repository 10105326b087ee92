"""Keeps the declared tasks, and finds the one that a payload names.

A payload can neither import a module nor name a function that is no task.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
# mypy: disable-error-code="misc"
from collections.abc import Mapping
from typing import Any

from django.tasks import task_backends

from .._errors import log
from .._tasks.former_names import names_of
from ._discovery import discover, globals_of, is_in_worker_import, worker_imports
from ._framework import DjangoTask
from ._task import Task, options_of

ADVICE = "the tasks.py of an installed app must define or import it"

# By the path of the function, which need not be that of its task.
declared: dict[str, DjangoTask] = {}
# The paths of those that a worker may lack, until their first call.
_doubtful: set[str] = set()


def declare(task: DjangoTask) -> None:
    """Ignores the copies that `using` makes."""
    if task.module_path in declared:
        return
    declared[task.module_path] = task
    if not is_in_worker_import():
        _doubtful.add(task.module_path)


def belongs_to(alias: str, task: DjangoTask) -> bool:
    """Whether it was declared for this backend, and not only sent there by `using`."""
    original = declared.get(task.module_path, task)
    return isinstance(original, Task) and original.backend == alias


def paths_of(alias: str) -> list[str]:
    """Returns the paths of all tasks that belong to a backend."""
    discover()
    return [path for path in sorted(declared) if belongs_to(alias, declared[path])]


def own_options_of(task: DjangoTask, backend_options: Mapping[str, Any]) -> dict[str, Any]:
    """The settings take precedence, because the task may be another package's."""
    return {**options_of(task), **backend_options.get("TASK_OPTIONS", {}).get(task.module_path, {})}


def former_paths_of(task: DjangoTask) -> list[str]:
    given = own_options_of(task, task.get_backend().options).get("former_names")
    return names_of(task.module_path, () if given is None else given)[1:]


def look_up(path: str) -> DjangoTask | None:
    if path not in declared:
        discover()
    module, _, name = path.rpartition(".")
    task = declared.get(path) or globals_of(module).get(name)  # It may have another backend.
    is_task = issubclass(type(task), DjangoTask)  # isinstance would evaluate a lazy object.
    return task if is_task else _renamed_from(path)


def _renamed_from(path: str) -> DjangoTask | None:
    """A payload in a shared queue has the path that its task had at the call."""
    for task in list(declared.values()):
        is_ours = isinstance(task, Task) and task.backend in task_backends
        if is_ours and path in former_paths_of(task):
            return task
    return None


def find_task(path: str) -> DjangoTask:
    task = look_up(path)
    if task is None:
        raise LookupError(f"{path!r:.200} is not a task; {ADVICE}")
    return task


def warn_if_workers_lack(task: DjangoTask) -> None:
    """Warns once for each task. It never raises, because the job must be added in any case."""
    path = task.module_path
    if path not in _doubtful:
        return
    _doubtful.discard(path)
    try:
        if not worker_imports(task.func.__module__):
            log.warning("Workers do not import the task %s, so its jobs wait; %s", path, ADVICE)
    except Exception as error:
        log.warning("Queen cannot tell whether workers import the task %s: %r", path, error)
