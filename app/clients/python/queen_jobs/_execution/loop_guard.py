"""Keeps what an async handler starts from ending the process or blocking its exit.

Other code in the event loop is not affected.
"""

import asyncio
from collections.abc import Callable, Coroutine
from contextvars import ContextVar
from typing import Any

from .._http.threads import in_thread
from .django_connections import with_fresh_connections

THREADS_PER_JOB = 32  # The most that asyncio's default executor has.

# None outside a guarded handler.
_job_threads: ContextVar[asyncio.Semaphore | None] = ContextVar("job_threads", default=None)


class _TaskFactory:
    """asyncio stops the whole loop when any task raises SystemExit or KeyboardInterrupt."""

    def __init__(self, previous: Any) -> None:
        self.previous = previous
        self.users: set[object] = set()

    def __call__(self, loop: asyncio.AbstractEventLoop, call: Any, **options: Any) -> Any:
        create = self.previous or _plain_task
        needs_guard = self.users and _job_threads.get() and asyncio.iscoroutine(call)
        if not needs_guard:
            return create(loop, call, **options)
        task = create(loop, _contained(call), **options)
        # A task that is cancelled before its start never awaits the call.
        task.add_done_callback(lambda _: call.close())
        return task


def _plain_task(loop: asyncio.AbstractEventLoop, call: Any, **options: Any) -> asyncio.Task[Any]:
    return asyncio.Task(call, loop=loop, **options)


class LoopGuard:
    """Patches the loop for its first handler. The loop's last guard to close undoes that."""

    def __init__(self, loop: asyncio.AbstractEventLoop, *, enabled: bool) -> None:
        self._loop = loop
        self._enabled = enabled
        self._factory: _TaskFactory | None = None

    def cover_current_task(self) -> None:
        """Also covers the tasks that it starts, which inherit its context."""
        _job_threads.set(asyncio.Semaphore(THREADS_PER_JOB) if self._enabled else None)
        if self._enabled and not self._factory:
            current = self._loop.get_task_factory()
            self._factory = current if isinstance(current, _TaskFactory) else _TaskFactory(current)
            self._factory.users.add(self)
            self._loop.set_task_factory(self._factory)

    def close(self) -> None:
        self._enabled = False
        if self._factory:
            factory: _TaskFactory = self._factory
            factory.users.discard(self)
            if not factory.users and self._loop.get_task_factory() is factory:
                self._loop.set_task_factory(factory.previous)


async def _contained(call: Coroutine[Any, Any, object]) -> object:
    try:
        return await call
    except (SystemExit, KeyboardInterrupt) as error:
        raise RuntimeError(f"a task of the job raised {error!r}") from error


def use_daemon_threads(loop: asyncio.AbstractEventLoop) -> None:
    """Keeps asyncio.to_thread of handlers out of the default executor, which an exit waits for.

    This is only for the library's loops. An application's loop must keep its executor.
    """
    original = loop.run_in_executor

    async def limited(threads: asyncio.Semaphore, call: Callable[[], object]) -> object:
        async with threads:
            return await asyncio.wrap_future(in_thread(lambda: with_fresh_connections(call)))

    def run_in_executor(
        executor: Any, func: Callable[..., object], *args: object
    ) -> asyncio.Future[object]:
        threads = _job_threads.get()
        if executor is None and threads:
            return loop.create_task(limited(threads, lambda: func(*args)))
        return original(executor, func, *args)

    loop.run_in_executor = run_in_executor  # type: ignore[method-assign, assignment]
