"""What a child's main thread runs, and where its event loop lives.

Only the main thread can handle signals, so a task's function runs there, whichever kind it is.
A child has one event loop, so that tasks and hooks can share async clients.

A plain function must find no running loop, or it could use neither asyncio.run nor Django's ORM.
By default, the loop moves to another thread meanwhile; see `moving_loop`. With --pin-loop, it has
one thread for its life: its own where possible, and otherwise the main thread, where it pauses.
"""

import asyncio
import contextvars
import queue
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextlib import closing, suppress
from functools import partial
from typing import Any

from .._errors import log
from .._execution.loops import shut_down
from .._http.threads import in_thread
from .channel import BlockingChannel
from .greenlets import MainGreenlet
from .handovers import watch_handovers

LONG_PAUSE_SECONDS = 1.0  # A child warns once if its loop's tasks have had to wait this long.


class MainThread(ABC):
    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        self.ident = threading.get_ident()
        self.greenlet = MainGreenlet()
        self.loop_thread: int | None = None  # The ident of the loop's thread, while the loop runs.
        self.is_in_plain_call = False
        # The plain calls that the loop has submitted. None follows the end of `run_async`'s call.
        self._submitted: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()

    def run_plain[T](self, call: Callable[[], T]) -> T:
        """The call gets a copy of the context variables, as an asyncio task does."""
        self.is_in_plain_call = True
        try:
            return contextvars.copy_context().run(call)
        finally:
            self.is_in_plain_call = False

    def submit[T](self, call: Callable[[], T]) -> Future[T]:
        """Lets code in the loop start a plain call in the main thread."""
        future: Future[T] = Future()
        call_in_context = partial(contextvars.copy_context().run, call)
        self._submitted.put(partial(self._run_submitted, call_in_context, future))
        return future

    def can_wait_for_loop(self) -> bool:
        """Whether the loop would run while the calling code waits for it."""
        return True

    def wait_for[T](self, future: Future[T]) -> T:
        """Lets a plain call wait for something that needs the loop."""
        return future.result()

    @abstractmethod
    def run_async[T](self, call: Coroutine[Any, Any, T]) -> T:
        """Also runs the plain calls that are submitted meanwhile."""

    @abstractmethod
    def idle(self) -> None:
        """Keeps the loop going before a blocking read of the channel."""

    @abstractmethod
    def close(self) -> None:
        """Cancels the loop's tasks, and closes it."""

    def _run_submitted[T](self, call: Callable[[], T], future: Future[T]) -> None:
        try:
            result = self.run_plain(call)
        except BaseException as error:
            future.set_exception(error)
        else:
            future.set_result(result)

    def _run_loop(self) -> None:
        self.loop_thread = threading.get_ident()
        try:
            self.loop.run_forever()
        finally:
            self.loop_thread = None


class WithoutLoop(MainThread):
    """Leaves the loop to another thread, where it never pauses."""

    def __init__(self) -> None:
        super().__init__()
        self._is_closing = False
        self._life = in_thread(self._run_until_closed)

    def run_async[T](self, call: Coroutine[Any, Any, T]) -> T:
        future = asyncio.run_coroutine_threadsafe(call, self.loop)
        future.add_done_callback(lambda _: self._submitted.put(None))
        while submitted := self._submitted.get():
            submitted()
        return future.result()

    def idle(self) -> None:
        """The loop does not need the main thread."""

    def close(self) -> None:
        self.loop.call_soon_threadsafe(self._stop)
        self._life.result()

    def _stop(self) -> None:
        self._is_closing = True
        self.loop.stop()

    def _run_until_closed(self) -> None:
        while not self._is_closing:
            with suppress(SystemExit, KeyboardInterrupt):  # These end only their background task.
                self._run_loop()
        with closing(self.loop):
            self.loop.run_until_complete(shut_down(self.loop))


class WithLoop(MainThread):
    """Runs the loop for async calls and between jobs. A subclass decides on plain calls.

    A stop can outlast its run and end the next one, so each run is repeated until its aim is met.
    """

    def __init__(self, channel: BlockingChannel) -> None:
        super().__init__()
        self._channel = channel
        self._has_run = False  # Until then, the application cannot have given the loop any work.
        self._own_task: asyncio.Task[Any] | None = None
        self._is_watching = False
        self._is_readable = False

    def submit[T](self, call: Callable[[], T]) -> Future[T]:
        self.loop.stop()
        return super().submit(call)

    def run_async[T](self, call: Coroutine[Any, Any, T]) -> T:
        task = self.loop.create_task(call)
        self._own_task = task
        task.add_done_callback(self._end_own_task)
        while self._own_task:
            self._run_loop()
            while not self._submitted.empty() and (submitted := self._submitted.get()):
                submitted()
        return task.result()

    def idle(self) -> None:
        if not self._is_watching:
            self._is_watching = True
            self._channel.watch(self.loop, self._end_idling)
        self._is_readable = False
        while self._has_run and not self._is_readable:
            self._run_loop()

    def close(self) -> None:
        with closing(self.loop):
            self._stop_watching()
            self.run_async(shut_down(self.loop))

    def _run_loop(self) -> None:
        self._prepare_to_run()
        super()._run_loop()

    def _prepare_to_run(self) -> None:
        """Its first call must be in the main thread."""
        if not self._has_run:
            self._has_run = True
            self.greenlet.keep_loops_apart()

    def _stop_watching(self) -> None:
        if self._is_watching:
            self._is_watching = False
            self.loop.remove_reader(self._channel.descriptor)

    def _end_idling(self) -> None:
        if not self._is_readable:
            self._is_readable = True
            self.loop.stop()

    def _end_own_task(self, task: object) -> None:
        self._own_task = None
        self.loop.stop()

    def _background_tasks(self) -> set[asyncio.Task[Any]]:
        return {task for task in asyncio.all_tasks(self.loop) if task is not self._own_task}


class WithPausingLoop(WithLoop):
    """Pauses the loop during a plain call, except while that call waits for it."""

    def __init__(self, channel: BlockingChannel) -> None:
        super().__init__(channel)
        self._has_warned = False
        watch_handovers(self.loop, self._on_handover)

    def run_plain[T](self, call: Callable[[], T]) -> T:
        start = time.monotonic()
        try:
            return super().run_plain(call)
        finally:
            is_long = time.monotonic() - start >= LONG_PAUSE_SECONDS
            if is_long and self._background_tasks():
                self._warn_of_pause()

    def can_wait_for_loop(self) -> bool:
        return self.loop_thread is not None or self._can_run_loop()

    def wait_for[T](self, future: Future[T]) -> T:
        return self._wait(future, future.result)

    def _can_run_loop(self) -> bool:
        """False in the job's own threads, and inside its own asyncio.run."""
        with suppress(RuntimeError):
            asyncio.get_running_loop()
            return False
        return threading.get_ident() == self.ident

    def _on_handover(self, future: Future[Any]) -> None:
        """A plain function that waits for a coroutine in the paused loop would hang."""
        if self._can_run_loop():
            for name in "result", "exception":
                setattr(future, name, partial(self._wait, future, getattr(future, name)))
        elif self.is_in_plain_call and self.loop_thread is None:
            self._warn_of_pause()

    def _wait[T](
        self, future: Future[Any], read: Callable[[float | None], T], timeout: float | None = None
    ) -> T:
        """Runs the loop meanwhile if it can. `read` is the future's `result` or `exception`."""
        if future.done() or not self._can_run_loop():
            return read(timeout)
        is_over = False

        def end() -> None:
            nonlocal is_over
            is_over = True
            self.loop.stop()

        future.add_done_callback(lambda _: self.loop.call_soon_threadsafe(end))
        timer = None if timeout is None else self.loop.call_later(timeout, end)
        while not is_over:
            self._run_loop()
        if timer:
            timer.cancel()
        return read(0)

    def _warn_of_pause(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            log.warning(
                "A plain function has paused the asyncio tasks in the background of its child "
                "process. To avoid that, omit --pin-loop, or give async tasks a separate worker"
            )
