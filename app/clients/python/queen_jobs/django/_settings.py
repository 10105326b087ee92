"""Makes a client from a backend's settings. Each of Django's queues is one of its tasks."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from collections.abc import Collection, Mapping
from functools import partial
from typing import Any, TypedDict

from django.core.exceptions import ImproperlyConfigured
from django.db import connections

from .._checks import check_names
from .._http.credentials import Token
from .._jobs import FakeJobs, Jobs
from ._running import run_plain


class Options(TypedDict, total=False):
    URL: str
    TOKEN: Token
    DATABASE: str  # The one that has the schema queen.
    QUEUE_OPTIONS: Mapping[str, Mapping[str, Any]]


def jobs_of(alias: str, queues: Collection[str], options: Options, *, fake: bool) -> Jobs:
    try:
        _check(queues, options)
        jobs = FakeJobs() if fake else Jobs(options.get("URL"), options.get("TOKEN"))
        for queue in sorted(queues):
            define = jobs.task(queue, **_task_options_of(queue, options))
            define(partial(run_plain, alias))
        return jobs
    except (TypeError, ValueError) as error:
        raise ImproperlyConfigured(f"TASKS[{alias!r}]: {error}") from None


def _check(queues: Collection[str], options: Options) -> None:
    check_names(options, Options, "the backend")
    if not queues:
        raise ValueError("QUEUES must name each queue")
    for queue in options.get("QUEUE_OPTIONS", {}):
        if queue not in queues:
            raise ValueError(f"QUEUE_OPTIONS names {queue!r}, which is not in QUEUES")
    database = options.get("DATABASE")
    if database and database not in connections:
        raise ValueError(f"DATABASE must be a name in DATABASES, not {database!r}")


def _task_options_of(queue: str, options: Options) -> dict[str, Any]:
    given = dict(options.get("QUEUE_OPTIONS", {}).get(queue, {}))
    if "schema" in given:
        raise ValueError(f"the queue {queue} cannot have a schema")
    if options.get("DATABASE") and given.get("encryption_enabled"):
        raise ValueError(f"the encrypted queue {queue} needs a backend without DATABASE")
    schedules = dict(given.get("schedules", {}))
    given["schedules"] = {key: _schedule_of(key, **schedule) for key, schedule in schedules.items()}
    return given


def _schedule_of(
    key: str, /, task: object = None, args: object = (), kwargs: object = None, **times: object
) -> dict[str, object]:
    has_valid_arguments = isinstance(args, list | tuple) and isinstance(kwargs, dict | None)
    is_call = isinstance(task, str) and has_valid_arguments
    if not is_call or "payload" in times:
        raise TypeError(
            f"the schedule {key} needs the path of a task, "
            "and takes a list args and a dict kwargs instead of a payload"
        )
    return {"payload": {"task": task, "args": args, "kwargs": kwargs or {}}, **times}
