"""Runs Django's tasks and sends their signals.

A receiver's error is only logged, so that finished work does not run again.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import inspect
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from asgiref.sync import sync_to_async
from django.db import reset_queries
from django.tasks import TaskResultStatus, signals
from django.utils import timezone
from django.utils.json import normalize_json

from .._errors import PermanentError, error_text, log
from .._http.encoding import to_json
from .._tasks.base import AnyTask, client_of
from .._tasks.task import Task
from .._tasks.task_handlers import handler_of, record_of
from .._types import Around, RunningJob, is_real, postponement_of
from .._worker.work_options import QueueWork
from ._framework import DjangoContext, DjangoTask
from ._registry import ADVICE, look_up
from ._results import ENQUEUED_AT, WORKER_ID, error_of, result_of_payload, time_of, update
from ._routes import Route

# The job of an unknown task is postponed, each time a step longer. In all, it waits over a day.
WAIT_STEP_SECONDS = 5
LONGEST_WAIT_SECONDS = 300
MAX_WAITS = 320


@dataclass(frozen=True, slots=True, kw_only=True)
class Context(DjangoContext):
    """What a task with `takes_context=True` gets as its first argument."""

    job: RunningJob
    """Queen's side of the attempt, with `once`, `progress`, `postpone` and `signal`."""


class _Run:
    def __init__(self, route: Route, job: RunningJob) -> None:
        self._job = job
        now = timezone.now()
        self.result = update(
            result_of_payload(route, job.id, job.payload, job.headers),
            status=TaskResultStatus.RUNNING,
            enqueued_at=time_of(job.headers.get(ENQUEUED_AT)),
            started_at=now,
            last_attempted_at=now,
            worker_ids=[WORKER_ID] * job.attempt,
        )
        self.args = list(self.result.args)
        if self.result.task.takes_context:
            job = replace(job, _task=self.result.task.module_path)
            self.args.insert(0, Context(task_result=self.result, job=job))

    def start(self) -> None:
        # With DEBUG, Django keeps queries until the next request. A test may be counting them.
        if is_real(self._job):
            reset_queries()
        self._send(signals.task_started)

    def succeed(self, value: object) -> object:
        try:
            value = normalize_json(value)
            to_json(value)
        except (TypeError, ValueError) as error:
            raise PermanentError(f"the task's return value is not JSON: {error}") from error
        if self._decides():
            self._send(
                signals.task_finished,
                status=TaskResultStatus.SUCCESSFUL,
                finished_at=timezone.now(),
                _return_value=value,
            )
        return value

    def fail(self, error: BaseException, *, lost: bool = False) -> None:
        is_outcome = lost or self._decides()
        is_final = self._job.last_attempt or isinstance(error, PermanentError)
        if is_outcome and is_final:
            self._send(
                signals.task_finished,
                status=TaskResultStatus.FAILED,
                finished_at=timezone.now(),
                errors=[error_of(error_text(error))],
            )

    def _decides(self) -> bool:
        """What a stopped or postponed task does is no outcome."""
        is_postponed = postponement_of(self._job) is not None
        return not (self._job.signal.is_set() or is_postponed)

    def _send(self, signal: Any, **fields: object) -> None:
        update(self.result, **fields)
        backend = self.result.task.get_backend()
        signal.send_robust(type(backend), task_result=self.result)


def run_plain(route: Route, payload: object, job: RunningJob) -> object:
    _postpone_if_unknown(route, job)
    run = _Run(route, job)
    run.start()
    try:
        value = run.result.task.call(*run.args, **run.result.kwargs)
        return run.succeed(value)
    except BaseException as error:
        run.fail(error)
        raise


async def _run_async(route: Route, payload: object, job: RunningJob) -> object:
    run = _Run(route, job)
    await sync_to_async(run.start)()
    try:
        value = await run.result.task.func(*run.args, **run.result.kwargs)
        return await sync_to_async(run.succeed)(value)
    except BaseException as error:
        await sync_to_async(run.fail)(error)
        raise


def report_lost(route: Route, error: BaseException, job: RunningJob) -> None:
    with suppress(LookupError, PermanentError):
        _Run(route, job).fail(error, lost=True)


def _task_of(route: Route, payload: object) -> DjangoTask | None:
    path = route.path_in(payload)
    return look_up(path) if path else None


def _postpone_if_unknown(route: Route, job: RunningJob) -> None:
    """The application's next release may have the task."""
    path = route.path_in(job.payload)
    is_unknown = path and look_up(path) is None
    if is_unknown and job.attempt <= MAX_WAITS:
        log.warning("Job %s waits for a worker that has the task %.200r; %s", job.id, path, ADVICE)
        job.postpone(min(job.attempt * WAIT_STEP_SECONDS, LONGEST_WAIT_SECONDS))


def span_subject_of(route: Route, payload: object) -> str:
    """A task's spans have the same name with and without QUEUE_PER_TASK."""
    task = _task_of(route, payload)
    return f"{route.queue}.{task.module_path}" if task else route.name


def record_for(route: Route, plain: AnyTask, around: Around | None) -> QueueWork:
    """In a worker, async tasks share one event loop, and so can share clients."""
    record = record_of(plain, around)
    client = client_of(plain)
    in_loop = handler_of(Task(client, route.name, partial(_run_async, route), {}), around)

    def handle(payload: object, job: RunningJob) -> object:
        task = _task_of(route, payload)
        is_async = task and inspect.iscoroutinefunction(task.func)
        handler = in_loop if is_async else record.handler  # That also reports a bad payload.
        return handler(payload, job)

    return replace(record, handler=handle)
