"""Runs Django's tasks and sends their signals.

A receiver's error is only logged, so that finished work does not run again.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import inspect
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any, TypeAlias

from asgiref.sync import sync_to_async
from django.db import reset_queries
from django.tasks import TaskContext, TaskResult, TaskResultStatus
from django.tasks.signals import task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json

from .._errors import PermanentError, error_text
from .._http.encoding import to_json
from .._jobs import Jobs, core_of
from .._tasks.task import Task
from .._tasks.task_handlers import handler_of, work_of
from .._types import Around, Handler, RunningJob, is_real, postponement_of
from .._worker.work_options import QueueWork
from ._registry import find_task
from ._results import WORKER_ID, error_of, result_of_payload, update

if TYPE_CHECKING:
    _TaskContext: TypeAlias = TaskContext[..., Any]  # It is generic only in django-stubs.
else:
    _TaskContext = TaskContext


@dataclass(frozen=True, slots=True, kw_only=True)
class Context(_TaskContext):
    """What a task with `takes_context=True` gets as its first argument."""

    job: RunningJob
    """Queen's side of the attempt, with `once`, `progress`, `postpone` and `signal`."""


class _Run:
    def __init__(self, alias: str, job: RunningJob) -> None:
        self._job = job
        now = timezone.now()
        self.result: TaskResult = update(
            result_of_payload(alias, job.queue, job.id, job.payload),
            status=TaskResultStatus.RUNNING,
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
        self._send(task_started)

    def succeed(self, value: object) -> object:
        try:
            value = normalize_json(value)
            to_json(value)
        except (TypeError, ValueError) as error:
            raise PermanentError(f"the task's return value is not JSON: {error}") from error
        if self._decides():
            self._send(
                task_finished,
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
                task_finished,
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


def run_plain(alias: str, payload: object, job: RunningJob) -> object:
    run = _Run(alias, job)
    run.start()
    try:
        value = run.result.task.call(*run.args, **run.result.kwargs)
        return run.succeed(value)
    except BaseException as error:
        run.fail(error)
        raise


async def _run_async(alias: str, payload: object, job: RunningJob) -> object:
    run = _Run(alias, job)
    await sync_to_async(run.start)()
    try:
        value = await run.result.task.func(*run.args, **run.result.kwargs)
        return await sync_to_async(run.succeed)(value)
    except BaseException as error:
        await sync_to_async(run.fail)(error)
        raise


def report_lost(alias: str, error: BaseException, job: RunningJob) -> None:
    with suppress(LookupError, PermanentError):
        _Run(alias, job).fail(error, lost=True)


def _names_async_task(payload: Any) -> bool:
    try:
        return inspect.iscoroutinefunction(find_task(payload["task"]).func)
    except (LookupError, TypeError, AttributeError):
        return False  # The plain handler reports a bad payload.


def records_of(alias: str, jobs: Jobs, around: Around | None) -> list[QueueWork]:
    """A queue has both kinds of task. Async ones share one event loop, and so can share clients."""

    def handle(plain: Handler, payload: Any, job: RunningJob) -> object:
        handler = in_loop if _names_async_task(payload) else plain
        return handler(payload, job)

    in_loop = handler_of(Task(core_of(jobs), alias, partial(_run_async, alias), {}), around)
    return [
        replace(record, handler=partial(handle, record.handler))
        for record in work_of(jobs.tasks.values(), around)
    ]
