"""Tells the application of failed jobs. Nothing that its on_error does can harm the worker."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any

from .._errors import FailedInChild, log
from .._execution.django_connections import with_fresh_connections
from .._execution.loops import HandlerLoop
from .._http.threads import in_thread
from .._types import RunningJob

MAX_THREADS = 32
MAX_PENDING = 10_000


class Reports:
    def __init__(
        self,
        on_error: Callable[[BaseException, RunningJob], object] | None,
        handler_loop: HandlerLoop,
        spawn: Callable[[Coroutine[Any, Any, None]], Awaitable[None]],
    ) -> None:
        self._on_error = on_error
        self._handler_loop = handler_loop
        self._spawn = spawn
        self._threads = asyncio.Semaphore(MAX_THREADS)
        self.pending = 0  # Calls of on_error.

    def failure(self, job: RunningJob, error: BaseException) -> None:
        if isinstance(error, FailedInChild):
            return  # The child reports the error itself, with its class and its frames.
        log_failure(job, error)
        if self.pending >= MAX_PENDING:
            log.warning(
                "on_error misses the job %s of %s, because %d of its calls have not ended",
                job.id,
                job.queue,
                self.pending,
            )
        elif self._on_error:
            self.pending += 1
            self._spawn(self._call(partial(self._on_error, error, job), job))

    async def _call(self, on_error: Callable[[], object], job: RunningJob) -> None:
        try:
            async with self._threads:
                rest = await asyncio.wrap_future(in_thread(lambda: begin_on_error(on_error, job)))
            if inspect.isawaitable(rest):
                await self._handler_loop.start(lambda: finish_on_error(rest, job))
        except RuntimeError:  # The process has no thread left.
            _complain(job)
        finally:
            self.pending -= 1


def log_failure(job: RunningJob, error: BaseException) -> None:
    log.error(
        "The job %s of %s failed in attempt %d",
        job.id,
        job.queue,
        job.attempt,
        exc_info=(type(error), error, error.__traceback__),
    )


def begin_on_error(on_error: Callable[[], object], job: RunningJob) -> object:
    """If the result is awaitable, `finish_on_error` must follow."""
    try:
        return with_fresh_connections(on_error)
    except BaseException:
        _complain(job)
        return None


async def finish_on_error(rest: Awaitable[object], job: RunningJob) -> None:
    try:
        await rest
    except BaseException:
        _complain(job)


def _complain(job: RunningJob) -> None:
    log.exception("on_error failed for the job %s of %s", job.id, job.queue)
