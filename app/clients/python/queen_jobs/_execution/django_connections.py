"""Closes Django's old database connections around a job, as Django does around a request.

It never imports Django.
"""

import asyncio
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext, suppress
from typing import Any

from .._errors import log

# How long a job waits for the shared thread, which another job's query may occupy. The thread keeps
# the order of calls, so the clean-up still comes before this job's queries.
SHARED_THREAD_SECONDS = 0.05

_async_jobs: set[object] = set()
# The clean-ups that wait for the thread. Later jobs can share them.
_cleanups: dict[asyncio.AbstractEventLoop, asyncio.Task[None]] = {}


def with_fresh_connections[T](call: Callable[[], T]) -> T:
    """For one of the library's threads, each of which has its own connections."""
    _close_old(shared=False)
    try:
        return call()
    finally:
        _close_old(shared=False)


def fresh_shared_connections() -> AbstractAsyncContextManager[None]:
    """For async handlers, whose queries all go through the one thread of sync_to_async."""
    return _cleaning_shared_thread() if "django" in sys.modules else nullcontext()


@asynccontextmanager
async def _cleaning_shared_thread() -> AsyncIterator[None]:
    await _clean_shared_thread()
    job = object()
    _async_jobs.add(job)
    try:
        yield
    finally:
        _async_jobs.remove(job)
        await _clean_shared_thread()


def _connections() -> Any:
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    is_in_use = connections is not None and sys.modules["django.conf"].settings.configured
    return connections if is_in_use else None


def _close_old(*, shared: bool) -> None:
    try:
        connections = _connections()
        if connections:
            for connection in connections.all():
                _close_if_old(connection, shared=shared)
    except Exception as error:
        log.warning("Django's old connections were not closed: %s", error)


def _close_if_old(connection: Any, *, shared: bool) -> None:
    in_shared_transaction = shared and connection.in_atomic_block
    if connection.connection is None or in_shared_transaction:
        return
    may_have_cursor = shared and _async_jobs  # Of a running job. Then its age does not count.
    if not may_have_cursor:
        connection.close_if_unusable_or_obsolete()
    elif not connection.is_usable():
        connection.close()


async def _clean_shared_thread() -> None:
    def close() -> None:
        _cleanups.pop(loop, None)
        _close_old(shared=True)

    async def clean() -> None:
        with suppress(RuntimeError):  # The thread takes no calls while the interpreter shuts down.
            await sys.modules["asgiref.sync"].sync_to_async(close)()

    def forget(task: asyncio.Task[None]) -> None:
        if _cleanups.get(loop) is task:
            _cleanups.pop(loop, None)

    if not _connections():
        return
    loop = asyncio.get_running_loop()
    cleanup = _cleanups.get(loop)
    if not cleanup:
        cleanup = asyncio.Task(clean())  # The loop's factory might start it before it is listed.
        _cleanups[loop] = cleanup
        cleanup.add_done_callback(forget)
    await asyncio.wait([cleanup], timeout=SHARED_THREAD_SECONDS)
