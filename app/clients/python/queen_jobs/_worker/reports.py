"""Tells the application of failed jobs. Nothing that its on_error does can harm the worker."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any

from .._errors import log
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
        log.error(
            "The job %s of %s failed in attempt %d",
            job.id,
            job.queue,
            job.attempt,
            exc_info=(type(error), error, error.__traceback__),
        )
        self.call_on_error(job, error)

    def call_on_error(self, job: RunningJob, error: BaseException) -> Awaitable[None] | None:
        if self.pending >= MAX_PENDING:
            log.warning(
                "on_error misses the job %s of %s, because %d of its calls have not ended",
                job.id,
                job.queue,
                self.pending,
            )
        elif self._on_error:
            self.pending += 1
            return self._spawn(self._call(partial(self._on_error, error, job), job))
        return None

    async def _call(self, on_error: Callable[[], object], job: RunningJob) -> None:
        def complain() -> None:
            log.exception("on_error failed for the job %s of %s", job.id, job.queue)

        def begin() -> object:
            try:
                return with_fresh_connections(on_error)
            except BaseException:
                complain()
                return None

        async def finish(rest: Awaitable[object]) -> None:
            try:
                await rest
            except BaseException:
                complain()

        try:
            async with self._threads:
                rest = await asyncio.wrap_future(in_thread(begin))
            if inspect.isawaitable(rest):
                await self._handler_loop.start(lambda: finish(rest))
        except RuntimeError:  # The process has no thread left.
            complain()
        finally:
            self.pending -= 1
