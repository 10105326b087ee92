"""Lets plain code in a thread wait for async code, which runs in the job's own asyncio task."""

import asyncio
import contextvars
import inspect
from collections.abc import Awaitable, Callable
from concurrent.futures import Future

from .._execution.django_connections import with_fresh_connections
from .._http.threads import in_thread

Start = Callable[[Callable[[], object]], Future[object]]
Wait = Callable[[Future[object]], object]
Finish = Callable[[object], object]
"""Blocks until an awaitable has its result. It returns any other value as it is."""


class _Request:
    """An awaitable that the thread waits for. It runs with the thread's context variables."""

    def __init__(self, awaitable: Awaitable[object]) -> None:
        self._awaitable = awaitable
        self._context = contextvars.copy_context()
        self.answer: Future[object] = Future()

    async def serve(self) -> None:
        for variable, value in self._context.items():
            variable.set(value)
        try:
            self.answer.set_result(await self._awaitable)
        except BaseException as error:
            self.answer.set_exception(error)

    def refuse(self, error: BaseException) -> None:
        if inspect.iscoroutine(self._awaitable):
            self._awaitable.close()
        self.answer.set_exception(error)


_Requests = asyncio.Queue[_Request | None]  # None says that the thread has ended.


async def run_with_thread(
    body: Callable[[Finish], object], start: Start = in_thread, wait: Wait = Future.result
) -> object:
    """Runs `body(finish)` in the thread that `start` chooses, and returns its result.

    `finish` blocks that thread with `wait`.
    """
    loop = asyncio.get_running_loop()
    requests: _Requests = asyncio.Queue()

    def finish(result: object) -> object:
        if not inspect.isawaitable(result):
            return result
        request = _Request(result)
        loop.call_soon_threadsafe(requests.put_nowait, request)
        return wait(request.answer)

    def report_end(_: object) -> None:
        if not loop.is_closed():
            loop.call_soon_threadsafe(requests.put_nowait, None)

    thread = start(lambda: with_fresh_connections(lambda: body(finish)))
    thread.add_done_callback(report_end)
    await _serve(requests, thread)
    return thread.result()


async def _serve(requests: _Requests, thread: Future[object]) -> None:
    """Outlasts one cancel, because a timed-out job keeps its slot until its thread ends.

    A second cancel means that the loop is shutting down.
    """
    cancel = None
    while True:
        try:
            request = await requests.get()
        except asyncio.CancelledError as error:
            if cancel or thread.done():
                raise
            cancel = error
            continue
        if request is None:
            return
        if cancel:
            request.refuse(cancel)
        else:
            await request.serve()
