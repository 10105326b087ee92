"""Threads for blocking calls.

Unlike those of ThreadPoolExecutor, one that hangs does not keep the process from ending.
"""

import asyncio
import contextvars
import functools
import os
import queue
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

# A SimpleQueue that was imported before gevent's patches would block all greenlets.
Inbox = queue.Queue[tuple[Callable[[], Any], Future[Any]]]


def in_thread[T](call: Callable[[], T]) -> Future[T]:
    """Threads are reused, because frameworks keep a database connection in each."""
    idle = _idle_threads(os.getpid())
    try:
        inbox = idle.pop()
    except IndexError:
        inbox = queue.Queue()
        threading.Thread(target=_serve, args=(inbox, idle), name="queen_jobs", daemon=True).start()
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()
    inbox.put((functools.partial(contextvars.copy_context().run, call), future))
    return future


async def off_loop[T](call: Callable[[], T]) -> T:
    """For a call that a request needs.

    If no thread can start, as while Python exits, it blocks the loop.
    """
    try:
        future = in_thread(call)
    except RuntimeError:
        return call()
    return await asyncio.wrap_future(future)


@functools.cache
def _idle_threads(pid: int) -> list[Inbox]:
    return []


def _serve(inbox: Inbox, idle: list[Inbox]) -> None:
    while True:
        call, future = inbox.get()
        try:
            finish = functools.partial(future.set_result, call())
        except BaseException as error:
            finish = functools.partial(future.set_exception, error)
        # The caller learns of the end after this, so that its next call finds this thread.
        idle.append(inbox)
        finish()
        del call, future, finish  # An idle thread must not keep a job's data.
