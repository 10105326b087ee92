"""Checks a backend's settings, and gives each of the broker's queues its options."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, TypedDict

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import connections

from .._checks import check_names
from .._http.credentials import Token
from .._http.messages import Intercept
from ._registry import find_task, own_options_of
from ._routes import Route


class Options(TypedDict, total=False):
    URL: str
    TOKEN: Token
    INTERCEPT: Intercept
    SHARE_ADDS: bool
    DATABASE: str  # The one that has the schema queen.
    QUEUE_PER_TASK: bool
    QUEUE_OPTIONS: Mapping[str, Mapping[str, Any]]
    TASK_OPTIONS: Mapping[str, Mapping[str, Any]]  # By the task's path.


@contextmanager
def configuring(subject: str) -> Iterator[None]:
    try:
        yield
    except (TypeError, ValueError) as error:
        raise ImproperlyConfigured(f"{subject}: {error}") from None


def check_settings(queues: Collection[str], options: Options) -> None:
    check_names(options, Options, "the backend")
    if not queues:
        raise ValueError("QUEUES must name each queue")
    for queue in options.get("QUEUE_OPTIONS", {}):
        if queue not in queues:
            raise ValueError(f"QUEUE_OPTIONS names {queue!r}, which is not in QUEUES")
        if "former_names" in options["QUEUE_OPTIONS"][queue]:
            raise ValueError("former_names is an option of a task, and not of QUEUE_OPTIONS")
    database = options.get("DATABASE")
    if database and database not in connections:
        raise ValueError(f"DATABASE must be a name in DATABASES, not {database!r}")
    if not isinstance(options.get("QUEUE_PER_TASK", False), bool):
        raise TypeError("QUEUE_PER_TASK must be True or False")
    if not isinstance(options.get("TASK_OPTIONS", {}), Mapping):
        raise TypeError("TASK_OPTIONS must be a dict by the path of each task")
    if options.get("TASK_OPTIONS") and not options.get("QUEUE_PER_TASK"):
        raise ValueError("TASK_OPTIONS needs QUEUE_PER_TASK")


def route_options_of(route: Route, options: Options) -> dict[str, Any]:
    """Returns the options for `Jobs.task`."""
    given = _given_for(route, options)
    if "schema" in given:
        raise ValueError(f"the queue {route.name} cannot have a schema")
    if options.get("DATABASE") and given.get("encryption_enabled"):
        raise ValueError(f"the encrypted queue {route.name} needs a backend without DATABASE")
    schedules = {
        key: _schedule_of(route, key, **schedule)
        for key, schedule in dict(given.get("schedules", {})).items()
    }
    if options.get("QUEUE_PER_TASK"):
        for schedule in filter(lacks_timezone, schedules.values()):
            schedule["timezone"] = settings.TIME_ZONE
    return {**given, "schedules": schedules}


def lacks_timezone(schedule: Mapping[str, object]) -> bool:
    return bool(schedule.get("cron")) and not schedule.get("timezone")


def _given_for(route: Route, options: Options) -> dict[str, Any]:
    """Each schedule is in one queue only.

    Those of QUEUE_OPTIONS stay in the shared queue. If QUEUE_PER_TASK moved them, a worker of the
    application's previous release would create them there again, and they would fire twice.
    """
    queue_options = dict(options.get("QUEUE_OPTIONS", {}).get(route.queue, {}))
    if not route.path:
        return queue_options
    task = find_task(route.path)
    own = own_options_of(task, options)
    own.pop("former_names", None)  # Each has routes of its own.
    is_declared_queue = route.queue == task.queue_name and not route.former_path
    schedules = own.get("schedules", {}) if is_declared_queue else {}
    return {**queue_options, **own, "schedules": schedules}


def _schedule_of(
    route: Route, key: str, /, args: object = (), kwargs: object = None, **times: object
) -> dict[str, object]:
    path = route.path or times.pop("task", None)
    if not isinstance(path, str):
        raise TypeError(f"the schedule {key} needs the path of a task")
    has_valid_arguments = isinstance(args, list | tuple) and isinstance(kwargs, dict | None)
    if not has_valid_arguments or "payload" in times:
        raise TypeError(
            f"the schedule {key} takes a list args and a dict kwargs instead of a payload"
        )
    return {"payload": route.payload_of(path, args, kwargs or {}), **times}
