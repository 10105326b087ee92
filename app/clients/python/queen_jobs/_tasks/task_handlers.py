"""Turns tasks into records for the worker and the fake. A span wraps `around`, which wraps the schema's check and the function."""

import asyncio
import contextvars
import inspect
from collections.abc import Awaitable, Callable, Iterable, Mapping
from concurrent.futures import Future
from typing import Any

from .._client.definitions import send_definitions
from .._errors import PermanentError
from .._execution.django_connections import with_fresh_connections
from .._execution.signature import is_async
from .._http.threads import in_thread
from .._types import Around, Handler, Handlers, RunningJob
from .._worker.work_options import QueueWork, records_of
from .task import AnyTask, BaseTask
from .tracing import span_of

Work = Handlers | Iterable[AnyTask]


def work_of(given: Work, around: Around | None) -> list[QueueWork]:
    if isinstance(given, Mapping):
        if around is not None or any(isinstance(each, BaseTask) for each in given.values()):
            raise TypeError(
                "tasks and the option around need a list, such as [send, report], not a dict"
            )
        return records_of(given)
    tasks = list(given) if isinstance(given, Iterable) else []
    if not tasks or not all(isinstance(task, BaseTask) for task in tasks):
        raise TypeError(
            'the handlers must be a dict with a function for each queue, such as {"mail": send}, or a list of tasks'
        )
    if around is not None and not callable(around):
        raise TypeError("around must be a function that takes job and run")
    return records_of([record_of(task, around) for task in tasks])


def record_of(task: AnyTask, around: Around | None) -> QueueWork:
    options, queues = (
        task.options,
        {task.name: {"options": task._queue_options, "schedules": task._schedules}},
    )
    return QueueWork(
        task.name,
        handler_of(task, around),
        options.get("timeout_seconds"),
        options.get("concurrency"),
        options.get("priority") or 0,
        prepare=lambda broker: send_definitions(broker, "definitions", queues),
    )


def as_handler(work: Handler) -> Handler:
    """An endpoint takes a task or a plain function."""
    return handler_of(work, None) if isinstance(work, BaseTask) else work


def handler_of(task: AnyTask, around: Around | None) -> Handler:
    function, schema, takes_job = task.function, task._schema, task._takes_job
    runs_in_loop, around_is_async = inspect.iscoroutinefunction(function), is_async(around)

    def call(job: RunningJob) -> Any:
        try:
            payload = schema.load(job.payload) if schema else job.payload
        except ValueError as error:
            raise PermanentError(
                f"the payload does not fit the schema of {task.name}: {error}"
            ) from error
        return function(payload, job=job) if takes_job else function(payload)

    def plain_handler(payload: object, job: RunningJob) -> object:
        with span_of(job):
            return _json_of(around(job, lambda: call(job)) if around else call(job))

    async def run(job: RunningJob) -> object:
        return await (call(job) if runs_in_loop else _with_thread(lambda finish: finish(call(job))))

    async def async_handler(payload: object, job: RunningJob) -> object:
        with span_of(job):
            if not around:
                return _json_of(await run(job))
            if not around_is_async:
                return _json_of(
                    await _with_thread(lambda finish: around(job, lambda: finish(call(job))))
                )
            result = await around(job, lambda: run(job))
            return _json_of(await result if inspect.isawaitable(result) else result)

    return async_handler if around_is_async or is_async(function) else plain_handler


def _json_of(result: Any) -> object:
    return (
        result.model_dump(mode="json", by_alias=True)
        if hasattr(type(result), "model_dump")
        else result
    )


async def _with_thread(body: Callable[[Callable[[object], object]], object]) -> object:
    """Runs `body(finish)` in a thread. `finish` blocks while the caller's asyncio task awaits a result, with the thread's context."""
    loop = asyncio.get_running_loop()
    calls: asyncio.Queue[tuple[Awaitable[object], contextvars.Context, Future[object]] | None] = (
        asyncio.Queue()
    )

    def finish(result: object) -> object:
        if not inspect.isawaitable(result):
            return result
        answer: Future[object] = Future()
        loop.call_soon_threadsafe(calls.put_nowait, (result, contextvars.copy_context(), answer))
        return answer.result()

    thread = in_thread(lambda: with_fresh_connections(lambda: body(finish)))
    thread.add_done_callback(
        lambda _: loop.is_closed() or loop.call_soon_threadsafe(calls.put_nowait, None)
    )
    cancel = None
    while True:
        try:
            if not (call := await calls.get()):
                return thread.result()
        except asyncio.CancelledError as error:
            if cancel or thread.done():
                raise
            cancel = error  # A timed-out job keeps its slot until its thread ends. A second cancel is the loop's end.
            continue
        result, context, answer = call
        for variable, value in context.items():
            variable.set(value)
        try:
            if cancel:
                if inspect.iscoroutine(result):
                    result.close()
                raise cancel
            answer.set_result(await result)
        except BaseException as error:
            answer.set_exception(error)
