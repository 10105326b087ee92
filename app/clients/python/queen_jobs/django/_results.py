"""Turns Queen's jobs into Django's results."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import json
import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from asgiref.sync import sync_to_async
from django.conf import settings
from django.tasks import TaskResultStatus, task_backends
from django.tasks.base import TaskError
from django.utils import timezone

from .._errors import PermanentError
from ._framework import DjangoResult, DjangoTask
from ._registry import belongs_to, find_task
from ._routes import Route
from ._task import with_recorded_time

STATUSES = {
    "running": "RUNNING",
    "completed": "SUCCESSFUL",
    "dead": "FAILED",
    "cancelled": "FAILED",
}
# Finds ValueError or shop.errors.Declined at the start of a line.
ERROR_CLASS = re.compile(r"^((?:\w+\.)+\w+|[A-Z]\w*)(?::|$)", re.MULTILINE)
WORKER_ID = "queen"  # Django counts attempts by their workers' ids, which the broker does not keep.
# A job's header. The broker's own time is later, and changes when a delayed job becomes ready.
ENQUEUED_AT = "django-enqueued-at"
# A job's header. The broker forgets the time when the job is due, and a retry has another.
RUN_AFTER = "django-run-after"


class TaskResult(DjangoResult):
    """What `enqueue` and `get_result` return with this backend."""

    __slots__ = ()

    def cancel(self) -> bool:
        """Cancels the call, even if it is running. After `refresh`, its status is FAILED.

        Returns:
            False if it has already succeeded or failed, or its job is unknown.

        Raises:
            TransactionManagementError: The transaction that enqueued it is still open.
            QueenError: The broker has refused the request.
        """
        backend: Any = task_backends[self.backend]
        return bool(backend.cancel(self.id))

    async def acancel(self) -> bool:
        """The async form of `cancel`."""
        return bool(await sync_to_async(self.cancel)())


def new_result(task: DjangoTask, result_id: str, args: object, kwargs: object) -> TaskResult:
    return TaskResult(
        task=task,
        id=result_id,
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


def update(result: TaskResult, **fields: object) -> TaskResult:
    for name, value in fields.items():
        object.__setattr__(result, name, value)  # A result is frozen for all but its backend.
    return result


def result_of_payload(
    route: Route, job_id: str, payload: object, headers: Mapping[str, str]
) -> TaskResult:
    """An unknown task is no permanent error, because a newer worker may have it."""
    path = route.path_in(payload)
    match payload:
        case {"args": list(args), "kwargs": dict(kwargs)} if path:
            task = _task_in(route, path)
            if RUN_AFTER in headers:
                task = with_recorded_time(task, time_of(headers[RUN_AFTER]))
            return new_result(task, route.result_id(job_id), args, kwargs)
    form = json.dumps(route.payload_of("path", [], {}))
    raise PermanentError(f"the payload of a Django task must be {form}")


def _task_in(route: Route, path: str) -> DjangoTask:
    """Returns the task as `using` would send it to this queue."""
    task = find_task(path)
    if not belongs_to(route.alias, task):
        return task.using(backend=route.alias, queue_name=route.queue, priority=0)
    return task if task.queue_name == route.queue else task.using(queue_name=route.queue)


def result_of_job(route: Route, job: Mapping[str, Any]) -> TaskResult:
    history = job.get("history") or []
    starts = [each["started_at"] for each in (*history, job) if each.get("started_at")]
    attempts = 1 if job["attempts"] is None else job["attempts"]
    return update(
        result_of_payload(route, job["id"], job["payload"], job["headers"]),
        status=TaskResultStatus(STATUSES.get(job["state"], "READY")),
        _return_value=job["result"],
        enqueued_at=time_of(job["headers"].get(ENQUEUED_AT) or job.get("created_at")),
        started_at=time_of(starts[0]) if starts else None,
        last_attempted_at=time_of(starts[-1]) if starts else None,
        finished_at=time_of(job.get("ended_at")),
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


def time_of(text: str | None) -> datetime | None:
    if not text:
        return None
    time = datetime.fromisoformat(text)
    if settings.USE_TZ:
        return time
    naive: datetime = timezone.make_naive(time, timezone.get_default_timezone())
    return naive
