"""Chooses where a child's event loop is while a plain function runs."""

import threading

from .._http.threads import in_thread
from .channel import BlockingChannel
from .main_thread import MainThread, WithoutLoop, WithPausingLoop
from .moving_loop import WithMovingLoop


def main_thread_for(
    channel: BlockingChannel, *, pin_loop: bool, has_async_tasks: bool
) -> MainThread:
    """Must be called in the main thread."""
    if not pin_loop:
        return WithMovingLoop(channel)
    if has_async_tasks or not _has_real_threads():
        return WithPausingLoop(channel)
    return WithoutLoop()


def _has_real_threads() -> bool:
    """gevent's threads share a real one, which a plain function may never give up."""
    return in_thread(threading.get_native_id).result() != threading.get_native_id()
