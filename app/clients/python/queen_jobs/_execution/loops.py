"""The two event loops of a worker.

Async handlers run in the caller's loop, and requests in one that no handler can block.
"""

import asyncio
import contextvars
import socket
import threading
import time
from collections import deque
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextlib import closing, suppress
from typing import Any

from .._http.threads import in_thread, off_loop
from .loop_guard import LoopGuard, use_daemon_threads

PULSE_SECONDS = 0.1  # Also bounds the delay of a signal that another thread has received.
LEFTOVER_SECONDS = 0.5  # For handlers that have outlasted both a stop and their time to clean up.

_handler_tasks: set[asyncio.Task[None]] = set()


class HandlerLoop:
    """Starts async handlers in its maker's loop, each in a copy of its maker's context."""

    def __init__(self, *, contain: bool) -> None:
        self.loop = asyncio.get_running_loop()
        self._guard = LoopGuard(self.loop, enabled=contain)
        self.seen_at = time.monotonic()  # When the loop last showed that it is not blocked.
        self._context = contextvars.copy_context()
        self._starts: list[Callable[[], Coroutine[Any, Any, None]]] = []
        # These are on their way to the request loop.
        self._results: deque[tuple[asyncio.Future[Any], object]] = deque()
        self._is_announced = False
        self._open = self.loop.create_future()
        self._sentinel = self.loop.create_task(self._stay_open())

    async def _stay_open(self) -> None:
        """A shutdown of the loop cancels this task and its future before any handler notices."""
        await self._open

    def is_closing(self) -> bool:
        return self._open.done() or self.loop.is_closed()

    def close(self) -> None:
        self._guard.close()
        self._open.cancel()

    async def wait_for(self, future: asyncio.Future[None]) -> None:
        """A cancel does not reach the future."""
        while not future.done():
            self.seen_at = time.monotonic()
            await asyncio.wait([future], timeout=PULSE_SECONDS)
        future.result()

    def start[T](self, call: Callable[[], Coroutine[Any, Any, T]]) -> asyncio.Future[T]:
        """Runs a call that must not raise. This method belongs to the request loop.

        A batch of calls crosses over together, because each wake-up hands over the GIL.
        """
        caller = asyncio.get_running_loop()
        result: asyncio.Future[T] = caller.create_future()

        async def run() -> None:
            self.seen_at = time.monotonic()
            self._guard.cover_current_task()
            self._send_back(result, await call())

        if not self._starts:
            caller.call_soon(self._hand_over)
        self._starts.append(run)
        return result

    def in_thread[T](self, call: Callable[[], T]) -> asyncio.Future[T]:
        """Like `start`, for a plain handler."""
        result: asyncio.Future[T] = asyncio.get_running_loop().create_future()
        in_thread(call).add_done_callback(lambda ended: self._send_back(result, ended.result()))
        return result

    def _send_back[T](self, result: asyncio.Future[T], value: T) -> None:
        """Results share a wake-up too. It is sent at once, because the next handler may block."""
        self._results.append((result, value))
        if not self._is_announced:
            self._is_announced = True
            _post(result.get_loop(), self._deliver)

    def _deliver(self) -> None:
        self._is_announced = False
        while self._results:
            result, value = self._results.popleft()
            if not result.done():
                result.set_result(value)

    def _hand_over(self) -> None:
        def create_tasks() -> None:
            for run in starts:
                task = self.loop.create_task(run())
                _handler_tasks.add(task)
                task.add_done_callback(_handler_tasks.discard)

        starts = self._starts
        self._starts = []
        _post(self.loop, lambda: self._context.copy().run(create_tasks))


def _post(loop: asyncio.AbstractEventLoop, call: Callable[[], None]) -> None:
    with suppress(RuntimeError):  # The loop is closed.
        loop.call_soon_threadsafe(call)


class _RequestLoop(asyncio.SelectorEventLoop):
    async def getaddrinfo(self, host: Any, port: Any, **options: Any) -> Any:
        """Avoids the default executor, which takes no calls while the interpreter exits."""
        return await off_loop(lambda: socket.getaddrinfo(host, port, **options))


def start_request_loop(call: Coroutine[Any, Any, None]) -> Future[None]:
    callers_thread = threading.get_native_id()
    callers_loop = asyncio.get_running_loop()

    def run() -> None:
        # gevent's threads share a real one, which can run only one loop.
        if threading.get_native_id() == callers_thread:
            return asyncio.run_coroutine_threadsafe(call, callers_loop).result()
        with closing(_RequestLoop()) as loop:
            try:
                loop.run_until_complete(call)
            finally:
                loop.run_until_complete(shut_down(loop))

    return in_thread(run)


async def shut_down(loop: asyncio.AbstractEventLoop) -> None:
    while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks, timeout=0.1)  # A task may swallow a cancel.
    await loop.shutdown_asyncgens()


def run_in_own_loop[T](call: Coroutine[Any, Any, T], *, contain: bool = True) -> T:
    """Like asyncio.run, which would wait for ever for a handler that ignores its cancel."""
    results: list[T] = []

    async def main() -> None:
        loop = asyncio.get_running_loop()
        if contain:
            use_daemon_threads(loop)
        try:
            results.append(await call)
        finally:
            if asyncio.all_tasks() & _handler_tasks:
                loop.call_later(LEFTOVER_SECONDS, loop.stop)

    try:
        asyncio.run(main())
    except RuntimeError:  # The loop was stopped.
        if not results:
            raise
    return results[0]
