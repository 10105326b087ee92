"""What `manage.py check` reports of a backend."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from collections.abc import Iterator
from typing import Any

from django.conf import settings
from django.core import checks

from .._worker.work_options import MAX_QUEUES
from ._queues import Queues
from ._registry import ADVICE, find_task, own_options_of, paths_of
from ._routes import Route
from ._settings import lacks_timezone

LIMITS = ("concurrency", "max_concurrency", "rate_limit", "max_size")
UTC_NAMES = (None, "UTC", "Etc/UTC", "GMT")


def warnings_of(queues: Queues) -> Iterator[checks.Warning]:
    """Raises ImproperlyConfigured or LookupError for a mistake that would stop a task."""
    routes = queues.served()
    for route in routes:
        queues.task_of(route)
    for path in queues.options.get("TASK_OPTIONS", {}):
        if path not in paths_of(queues.alias):
            raise LookupError(
                f"TASK_OPTIONS names {path!r}, which is not a task of this backend; {ADVICE}"
            )
    for route in queues.shared:
        yield from _of_limits(queues, route)
        for key, schedule in queues.task_of(route).options["schedules"].items():
            yield from _of_schedule(queues, key, schedule)
    if len(routes) > MAX_QUEUES:
        yield checks.Warning(
            f"The tasks have {len(routes)} queues, and one worker serves at most {MAX_QUEUES}.",
            hint="Divide them among workers with --queues.",
            id="queen_jobs.W004",
        )


def _of_limits(queues: Queues, route: Route) -> Iterator[checks.Warning]:
    options = queues.task_of(route).options
    limits = ", ".join(name for name in LIMITS if options.get(name))
    if limits and queues.is_per_task:
        yield checks.Warning(
            f"With QUEUE_PER_TASK, a limit in QUEUE_OPTIONS[{route.queue!r}] counts for each task, "
            f"not for the whole queue: {limits}.",
            hint="Set it on the tasks that need it. To limit several tasks together, use a flow.",
            id="queen_jobs.W001",
        )


def _of_schedule(queues: Queues, key: str, schedule: Any) -> Iterator[checks.Warning]:
    task = find_task(schedule["payload"]["task"])
    path = task.module_path
    if lacks_timezone(schedule) and settings.TIME_ZONE not in UTC_NAMES:
        yield checks.Warning(
            f"The schedule {key} runs in UTC, although TIME_ZONE is {settings.TIME_ZONE}.",
            hint='Give it a "timezone", or set QUEUE_PER_TASK.',
            id="queen_jobs.W002",
        )
    lacking = own_options_of(task, queues.options).keys() - {"former_names"}
    if queues.is_per_task and lacking:
        yield checks.Warning(
            f"The schedule {key} is in QUEUE_OPTIONS, so its jobs lack the options of {path}.",
            hint="Move it to the task's option schedules.",
            id="queen_jobs.W003",
        )
