"""Turns Queen's jobs into Django's results."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any
from urllib.parse import quote, unquote

from django.conf import settings
from django.tasks import Task, TaskResult, TaskResultStatus
from django.tasks.base import TaskError
from django.utils import timezone

from .._errors import PermanentError
from ._registry import find_task

STATUSES = {
    "running": "RUNNING",
    "completed": "SUCCESSFUL",
    "dead": "FAILED",
    "cancelled": "FAILED",
}
WORKER_ID = "queen"  # Django counts attempts by their workers' ids, which the broker does not keep.


def new_result(task: Task, job_id: str, args: object, kwargs: object) -> TaskResult:
    return TaskResult(
        task=task,
        id=f"{quote(task.queue_name, safe='')}:{job_id}",
        status=TaskResultStatus.READY,
        args=args,
        kwargs=kwargs,
        backend=task.backend,
        enqueued_at=None,
        started_at=None,
        last_attempted_at=None,
        finished_at=None,
        errors=[],
        worker_ids=[],
    )


def split_id(result_id: str) -> tuple[str, str]:
    queue, _, job_id = result_id.partition(":")
    return unquote(queue), job_id


def update(result: TaskResult, **fields: object) -> TaskResult:
    for name, value in fields.items():
        object.__setattr__(result, name, value)  # A result is frozen for all but its backend.
    return result


def result_of_payload(alias: str, queue: str, job_id: str, payload: object) -> TaskResult:
    """An unknown task is no permanent error, because a newer worker may have it."""
    match payload:
        case {"task": str(path), "args": list(args), "kwargs": dict(kwargs)}:
            return new_result(
                find_task(path).using(backend=alias, queue_name=queue, priority=0),
                job_id,
                args,
                kwargs,
            )
    raise PermanentError(
        'the payload of a Django task must be {"task": "path", "args": [], "kwargs": {}}'
    )


def result_of_job(alias: str, job: Mapping[str, Any]) -> TaskResult:
    status, history = (
        TaskResultStatus(STATUSES.get(job["state"], "READY")),
        job.get("history") or [],
    )
    starts = [each["started_at"] for each in (*history, job) if each.get("started_at")] or [None]
    errors = [each["error"] for each in history if each["error"]] or (
        [job["last_error"]] if job["last_error"] else []
    )
    if job["last_error"] and job["last_error"].startswith(errors[-1]):
        errors[-1] = job["last_error"]  # The history keeps less of it.
    if job["state"] == "cancelled":
        errors.append("queen_jobs.JobCancelled: the job was cancelled")
    return update(
        result_of_payload(alias, job["queue"], job["id"], job["payload"]),
        status=status,
        _return_value=job["result"],
        enqueued_at=_time_of(job.get("created_at")),
        started_at=_time_of(starts[0]),
        last_attempted_at=_time_of(starts[-1]),
        finished_at=_time_of(job.get("ended_at")),
        errors=[error_of(text) for text in errors],
        worker_ids=[WORKER_ID] * (1 if job["attempts"] is None else job["attempts"]),
    )


def error_of(text: str) -> TaskError:
    """The broker's own errors, such as that of an expired lease, name no class."""
    name = (
        found[1]
        if (found := re.search(r"^((?:\w+\.)+\w+|[A-Z]\w*)(?::|$)", text, re.MULTILINE))
        else "Exception"
    )
    return TaskError(
        exception_class_path=name if "." in name else f"builtins.{name}", traceback=text
    )


def _time_of(text: str | None) -> datetime | None:
    time = datetime.fromisoformat(text) if text else None
    return (
        timezone.make_naive(time, timezone.get_default_timezone())
        if time and not settings.USE_TZ
        else time
    )
