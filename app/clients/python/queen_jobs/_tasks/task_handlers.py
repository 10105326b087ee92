"""Turns tasks into records for the worker and the fake.

A span wraps `around`, which wraps the schema's check and the function.
"""

import inspect
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from .._errors import PermanentError
from .._execution.signature import is_async
from .._types import Around, Handler, Handlers, RunningJob, attempt_of
from .._worker.work_options import QueueWork, records_of
from .base import AnyTask, BaseTask, definition_of
from .thread_bridge import Finish, run_with_thread
from .tracing import span_of

Work = Handlers | Iterable[AnyTask]


def work_of(given: Work, around: Around | None) -> list[QueueWork]:
    if isinstance(given, Mapping):
        has_tasks = any(isinstance(each, BaseTask) for each in given.values())
        if has_tasks or around is not None:
            raise TypeError(
                "tasks and the option around need a list, such as [send, report], not a dict"
            )
        return records_of(given)
    tasks = list(given) if isinstance(given, Iterable) else []
    if not tasks or not all(isinstance(task, BaseTask) for task in tasks):
        raise TypeError(
            'the handlers must be a dict with a function for each queue, such as {"mail": send}, '
            "or a list of tasks"
        )
    if around is not None and not callable(around):
        raise TypeError("around must be a function that takes job and run")
    return records_of([record for task in tasks for record in _records_of(task, around)])


def _records_of(task: AnyTask, around: Around | None) -> list[QueueWork]:
    """A former queue gets the task's options, but loses its schedules, which would fire twice."""
    record = record_of(task, around)
    definition = definition_of(task)
    former: dict[str, object] = {"options": definition.queue_options, "schedules": {}}
    return [
        record,
        *(replace(record, queue=name, definition=former) for name in definition.names[1:]),
    ]


def record_of(task: AnyTask, around: Around | None) -> QueueWork:
    definition = definition_of(task)
    return QueueWork(
        queue=task.name,
        handler=handler_of(task, around),
        timeout_seconds=task.options.get("timeout_seconds"),
        concurrency=task.options.get("concurrency"),
        priority=task.options.get("priority") or 0,
        definition={"options": definition.queue_options, "schedules": definition.schedules},
    )


def as_handler(work: Handler) -> Handler:
    """An endpoint takes a task or a plain function."""
    return handler_of(work, None) if isinstance(work, BaseTask) else work


def handler_of(task: AnyTask, around: Around | None) -> Handler:
    """The handler is async if the function or `around` is."""
    runner = _Runner(task, around)
    return runner.run_async if is_async(around) or is_async(task.function) else runner.run_plain


class _Runner:
    """Runs the attempts of one task. Plain code runs in a thread, and async code in the loop."""

    def __init__(self, task: AnyTask, around: Around | None) -> None:
        self._definition = definition_of(task)
        self._function = task.function
        self._function_starts_in_loop = inspect.iscoroutinefunction(task.function)
        self._function_is_plain = not is_async(task.function)
        self._around = around
        self._around_is_async = is_async(around)

    def run_plain(self, payload: object, job: RunningJob) -> object:
        with span_of(job):
            if self._around:
                return _json_of(self._around(job, lambda: self._call(job)))
            return _json_of(self._call(job))

    async def run_async(self, payload: object, job: RunningJob) -> object:
        with span_of(job):
            if not self._around:
                result = await self._call_from_loop(job)
            elif self._around_is_async:
                result = await self._inside_async(self._around, job)
            else:
                result = await self._inside_plain(self._around, job)
            return _json_of(result)

    async def _inside_async(self, around: Around, job: RunningJob) -> object:
        result = await around(job, lambda: self._call_from_loop(job))
        return await result if inspect.isawaitable(result) else result

    async def _inside_plain(self, around: Around, job: RunningJob) -> object:
        def body(finish: Finish) -> object:
            return around(job, lambda: finish(self._call(job)))

        return await run_with_thread(body)

    async def _call_from_loop(self, job: RunningJob) -> object:
        if self._function_starts_in_loop:
            return await self._call(job)

        def body(finish: Finish) -> object:
            return finish(self._call(job))

        attempt = attempt_of(job)
        if attempt and self._function_is_plain:
            return await run_with_thread(body, attempt.start_plain, attempt.wait_in_plain)
        return await run_with_thread(body)

    def _call(self, job: RunningJob) -> Any:
        try:
            payload = self._definition.load(job.payload)
        except ValueError as error:
            raise PermanentError(
                f"the payload does not fit the schema of {self._definition.name}: {error}"
            ) from error
        if self._definition.takes_job:
            return self._function(payload, job=job)
        return self._function(payload)


def _json_of(result: Any) -> object:
    if hasattr(type(result), "model_dump"):
        return result.model_dump(mode="json", by_alias=True)
    return result
