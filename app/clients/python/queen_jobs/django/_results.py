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
# Finds ValueError or shop.errors.Declined at the start of a line.
ERROR_CLASS = re.compile(r"^((?:\w+\.)+\w+|[A-Z]\w*)(?::|$)", re.MULTILINE)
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
            task = find_task(path).using(backend=alias, queue_name=queue, priority=0)
            return new_result(task, job_id, args, kwargs)
    raise PermanentError(
        'the payload of a Django task must be {"task": "path", "args": [], "kwargs": {}}'
    )


def result_of_job(alias: str, job: Mapping[str, Any]) -> TaskResult:
    history = job.get("history") or []
    starts = [each["started_at"] for each in (*history, job) if each.get("started_at")]
    attempts = 1 if job["attempts"] is None else job["attempts"]
    return update(
        result_of_payload(alias, job["queue"], job["id"], job["payload"]),
        status=TaskResultStatus(STATUSES.get(job["state"], "READY")),
        _return_value=job["result"],
        enqueued_at=_time_of(job.get("created_at")),
        started_at=_time_of(starts[0]) if starts else None,
        last_attempted_at=_time_of(starts[-1]) if starts else None,
        finished_at=_time_of(job.get("ended_at")),
        errors=[error_of(text) for text in _error_texts_of(job)],
        worker_ids=[WORKER_ID] * attempts,
    )


def _error_texts_of(job: Mapping[str, Any]) -> list[str]:
    history = job.get("history") or []
    texts = [attempt["error"] for attempt in history if attempt["error"]]
    last = job["last_error"]
    if last and not texts:
        texts.append(last)
    elif last and last.startswith(texts[-1]):
        texts[-1] = last  # The history keeps less of it.
    if job["state"] == "cancelled":
        texts.append("queen_jobs.JobCancelled: the job was cancelled")
    return texts


def error_of(text: str) -> TaskError:
    """The broker's own errors, such as that of an expired lease, name no class."""
    found = ERROR_CLASS.search(text)
    name = found[1] if found else "Exception"
    path = name if "." in name else f"builtins.{name}"
    return TaskError(exception_class_path=path, traceback=text)


def _time_of(text: str | None) -> datetime | None:
    if not text:
        return None
    time = datetime.fromisoformat(text)
    if settings.USE_TZ:
        return time
    naive: datetime = timezone.make_naive(time, timezone.get_default_timezone())
    return naive
