"""Closes Django's old database connections around a job, as Django does around a request. It never imports Django."""

import asyncio
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from typing import Any

from .._errors import log
from .._http.threads import T

SHARED_THREAD_SECONDS = 0.05  # Another job's query may occupy that thread. It keeps the order of calls, so a job need not wait longer.

_async_jobs: set[object] = set()
_cleanups: dict[
    asyncio.AbstractEventLoop, asyncio.Task[None]
] = {}  # Those that wait for the thread, which later jobs can share.


def with_fresh_connections(call: Callable[[], T]) -> T:
    """For one of the library's threads, each of which has its own connections."""
    _close_old(shared=False)
    try:
        return call()
    finally:
        _close_old(shared=False)


@asynccontextmanager
async def fresh_shared_connections() -> AsyncIterator[None]:
    """For an async handler. All of them send their queries through the one thread of sync_to_async."""
    await _clean_shared_thread()
    _async_jobs.add(job := object())
    try:
        yield
    finally:
        _async_jobs.remove(job)
        await _clean_shared_thread()


def _connections() -> Any:
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    return (
        connections
        if connections is not None and sys.modules["django.conf"].settings.configured
        else None
    )


def _close_old(*, shared: bool) -> None:
    try:
        for connection in connections.all() if (connections := _connections()) else ():
            if connection.connection is None or (shared and connection.in_atomic_block):
                continue
            if not (shared and _async_jobs):
                connection.close_if_unusable_or_obsolete()
            elif (
                not connection.is_usable()
            ):  # A running job may have a cursor in it, so its age does not count.
                connection.close()
    except Exception as error:
        log.warning("Django's old connections were not closed: %s", error)


async def _clean_shared_thread() -> None:
    def close() -> None:
        _cleanups.pop(loop, None)
        _close_old(shared=True)

    async def clean() -> None:
        with suppress(RuntimeError):  # The thread takes no calls while the interpreter shuts down.
            await sys.modules["asgiref.sync"].sync_to_async(close)()

    if not _connections():
        return
    loop = asyncio.get_running_loop()
    if not (cleanup := _cleanups.get(loop)):
        cleanup = _cleanups[loop] = asyncio.Task(
            clean()
        )  # The loop's factory might start it before it is listed.
        cleanup.add_done_callback(
            lambda task: _cleanups.get(loop) is task and _cleanups.pop(loop, None)
        )
    await asyncio.wait([cleanup], timeout=SHARED_THREAD_SECONDS)
