"""Shares a child's main thread between plain functions and the event loop.

Only the main thread can handle signals, so the job's function runs there, whichever kind it is.
A plain function must find no running loop, or it could not call asyncio.run. But the loop must go
on, for an async `around`, an async token function and the application's background tasks. So a
plain function moves the loop to another thread, where it stays until the next async function.
"""

import asyncio
import contextvars
import threading
from collections import deque
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from typing import Any

from .._execution.loops import shut_down
from .._http.threads import T, in_thread


class MainThread:
    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        self.ident = threading.get_ident()
        self.loop_thread: int | None = None  # The ident of the thread that is running the loop.
        self.is_in_plain_call = False
        self._elsewhere: Future[None] | None = None  # The loop's run in another thread.
        self._submitted: deque[tuple[Callable[[], Any], Future[Any]]] = deque()

    def run_plain(self, call: Callable[[], T]) -> T:
        """The call gets a copy of the context variables, as an asyncio task does."""
        if not self._elsewhere:
            self._elsewhere = in_thread(self._run_loop_elsewhere)
        self.is_in_plain_call = True
        try:
            return contextvars.copy_context().run(call)
        finally:
            self.is_in_plain_call = False

    def run_async(self, call: Coroutine[Any, Any, T]) -> T:
        """Also runs the plain calls that are submitted meanwhile."""
        self._take_loop()
        task = self.loop.create_task(call)
        ended: list[object] = []
        task.add_done_callback(ended.append)
        task.add_done_callback(lambda _: self._pause_loop())
        while not ended:
            self._run_loop()
            while self._submitted:
                self._run_submitted(*self._submitted.popleft())
        return task.result()

    def submit(self, call: Callable[[], T]) -> Future[T]:
        """Lets code in the loop start a plain call in the main thread."""
        future: Future[T] = Future()
        self._submitted.append((partial(contextvars.copy_context().run, call), future))
        self._pause_loop()
        return future

    def idle_until_readable(self, descriptor: int) -> None:
        """Keeps the loop going before a blocking read. Does nothing if another thread runs it."""
        if not self._elsewhere:
            self.loop.add_reader(descriptor, self.loop.stop)
            self._run_loop()
            self.loop.remove_reader(descriptor)

    def close(self) -> None:
        self._take_loop()
        self.loop.run_until_complete(shut_down(self.loop))
        self.loop.close()

    def _run_submitted(self, call: Callable[[], T], future: Future[T]) -> None:
        try:
            finish = partial(future.set_result, self.run_plain(call))
        except BaseException as error:
            finish = partial(future.set_exception, error)
        self._take_loop()  # First, so that the caller goes on in the thread in which it began.
        finish()

    def _run_loop(self) -> None:
        self.loop_thread = threading.get_ident()
        try:
            self.loop.run_forever()
        finally:
            self.loop_thread = None

    def _run_loop_elsewhere(self) -> None:
        while True:
            with suppress(SystemExit, KeyboardInterrupt):  # These end only their background task.
                return self._run_loop()

    def _pause_loop(self) -> None:
        """Frees the main thread, if it is running the loop."""
        if self.loop_thread == self.ident:
            self.loop.stop()

    def _take_loop(self) -> None:
        if self._elsewhere:
            self.loop.call_soon_threadsafe(self.loop.stop)
            self._elsewhere.result()
            self._elsewhere = None
