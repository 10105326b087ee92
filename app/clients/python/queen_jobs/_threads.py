"""Threads for blocking handlers. Unlike those of ThreadPoolExecutor, one that hangs does not keep the process from ending."""
import contextvars
import functools
import os
import threading
from collections.abc import Callable
from concurrent.futures import Future
from queue import SimpleQueue
from typing import Any, TypeVar

T = TypeVar("T")
Inbox = SimpleQueue[tuple[Callable[[], Any], Future[Any]]]


def in_thread(call: Callable[[], T]) -> Future[T]:
    """Threads are reused, because frameworks keep a database connection in each."""
    idle = _idle_threads(os.getpid())
    try:
        inbox = idle.pop()
    except IndexError:
        inbox = SimpleQueue()
        threading.Thread(target=_serve, args=(inbox, idle), name="queen_jobs", daemon=True).start()
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()
    inbox.put((functools.partial(contextvars.copy_context().run, call), future))
    return future


@functools.cache
def _idle_threads(pid: int) -> list[Inbox]:
    return []


def _serve(inbox: Inbox, idle: list[Inbox]) -> None:
    while True:
        call, future = inbox.get()
        try:
            future.set_result(call())
        except BaseException as error:
            future.set_exception(error)
        idle.append(inbox)
