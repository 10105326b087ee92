"""Keeps what an async handler starts from ending the process or blocking its exit. Other code in the event loop is not affected."""
import asyncio
from collections.abc import Callable, Coroutine
from contextvars import ContextVar
from typing import Any
from weakref import WeakSet

from ._threads import T, in_thread

THREADS_PER_JOB = 32  # The most that asyncio's default executor has.

_job_threads: ContextVar[asyncio.Semaphore | None] = ContextVar("job_threads", default=None)  # None outside a handler.
_guarded: WeakSet[asyncio.AbstractEventLoop] = WeakSet()


def guard_current_task() -> None:
    """Also guards the tasks that it starts, which inherit its context."""
    _job_threads.set(asyncio.Semaphore(THREADS_PER_JOB))
    if (loop := asyncio.get_running_loop()) not in _guarded:
        _guarded.add(loop)
        _contain_exits(loop)


def run_in_own_loop(call: Coroutine[Any, Any, T]) -> T:
    """Like asyncio.run. Only such a loop gets daemon threads, because an application's loop must keep its executor."""
    async def main() -> T:
        _use_daemon_threads(asyncio.get_running_loop())
        return await call

    return asyncio.run(main())


def _contain_exits(loop: asyncio.AbstractEventLoop) -> None:
    """asyncio stops the whole loop when any task raises SystemExit or KeyboardInterrupt."""
    create: Callable[..., asyncio.Future[Any]]
    create = loop.get_task_factory() or (lambda loop, call, **options: asyncio.Task(call, loop=loop, **options))

    async def contained(call: Coroutine[Any, Any, object]) -> object:
        try:
            return await call
        except (SystemExit, KeyboardInterrupt) as error:
            raise RuntimeError(f"a task of the job raised {error!r}") from error

    def factory(loop: asyncio.AbstractEventLoop, call: Any, **options: Any) -> Any:
        if not (_job_threads.get() and asyncio.iscoroutine(call)):
            return create(loop, call, **options)
        task = create(loop, contained(call), **options)
        task.add_done_callback(lambda _: call.close())  # A task that is cancelled before its start never awaits the call.
        return task

    loop.set_task_factory(factory)


def _use_daemon_threads(loop: asyncio.AbstractEventLoop) -> None:
    """An exit waits for the threads of the default executor, which asyncio.to_thread uses."""
    original = loop.run_in_executor

    async def limited(threads: asyncio.Semaphore, call: Callable[[], object]) -> object:
        async with threads:
            return await asyncio.wrap_future(in_thread(call))

    def run_in_executor(executor: Any, func: Callable[..., object], *args: object) -> asyncio.Future[object]:
        if executor is None and (threads := _job_threads.get()):
            return loop.create_task(limited(threads, lambda: func(*args)))
        return original(executor, func, *args)

    setattr(loop, "run_in_executor", run_in_executor)
