"""Lends a child's event loop to another thread while a plain function has the main thread.

So the loop goes on, as it must for an `around` that renews a lock. Async hooks still begin and end
in the main thread, so they share its thread-locals with the function.

An asyncio task that runs during a plain function changes its thread, which its objects may refuse.
That raises, whereas a pause or a missing thread-local goes unnoticed. So this is the default.
"""

import asyncio
import re
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextlib import suppress
from typing import Any
from weakref import WeakSet

from .._errors import log
from .._http.threads import in_thread
from .channel import BlockingChannel
from .main_thread import WithLoop
from .sqlite_connections import let_connections_follow

# How SQLite, greenlet and threading.local complain.
WRONG_THREAD = re.compile(r"(same|different) thread|_thread\._local")


class WithMovingLoop(WithLoop):
    """The loop stays away until the next async call, so a series of plain jobs moves it once."""

    def __init__(self, channel: BlockingChannel) -> None:
        super().__init__(channel)
        self._elsewhere: Future[None] | None = None  # The loop's run in another thread.
        self._is_recalled = False
        self._moved_tasks: WeakSet[asyncio.Task[Any]] = WeakSet()
        let_connections_follow(self.loop)

    def run_plain[T](self, call: Callable[[], T]) -> T:
        self._lend_loop()
        return super().run_plain(call)

    def run_async[T](self, call: Coroutine[Any, Any, T]) -> T:
        self._take_loop()
        return super().run_async(call)

    def idle(self) -> None:
        if not self._elsewhere:
            super().idle()

    def close(self) -> None:
        self._take_loop()
        super().close()

    def _run_submitted[T](self, call: Callable[[], T], future: Future[T]) -> None:
        """The caller learns of the end after the loop's return, so it goes on where it began."""
        ended: Future[T] = Future()
        super()._run_submitted(call, ended)
        self._take_loop()
        error = ended.exception()
        if error is None:
            future.set_result(ended.result())
        else:
            future.set_exception(error)

    def _lend_loop(self) -> None:
        if not self._elsewhere:
            self._prepare_to_run()
            self._stop_watching()
            self._watch_moving_tasks()
            self._is_recalled = False
            self._elsewhere = in_thread(self._run_until_recalled)

    def _take_loop(self) -> None:
        if self._elsewhere:
            self.loop.call_soon_threadsafe(self._recall)
            self._elsewhere.result()
            self._elsewhere = None
            self._watch_moving_tasks()

    def _recall(self) -> None:
        self._is_recalled = True
        self.loop.stop()

    def _run_until_recalled(self) -> None:
        while not self._is_recalled:
            with suppress(SystemExit, KeyboardInterrupt):  # These end only their background task.
                self._run_loop()

    def _watch_moving_tasks(self) -> None:
        for task in self._background_tasks():
            if task not in self._moved_tasks:
                self._moved_tasks.add(task)
                task.add_done_callback(_warn_if_bound_to_thread)


def _warn_if_bound_to_thread(task: asyncio.Task[Any]) -> None:
    """asyncio logs a task's error only when nothing refers to the task any more."""
    error = getattr(task, "_exception", None)  # `exception()` would turn that log off.
    if error is not None and WRONG_THREAD.search(str(error)):
        log.warning(
            "An asyncio task has failed after its event loop changed threads. If it has an object "
            "that belongs to one thread, start the worker with --pin-loop",
            exc_info=error,
        )
