"""Reaches a job under gevent, which suspends the job's greenlet whenever it waits.

A signal's handler then runs in gevent's hub, where it can neither wait nor raise in the job.
This module never imports gevent.
"""

import asyncio
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any
from weakref import WeakKeyDictionary


class MainGreenlet:
    """Must be made in the main thread, after the application's imports."""

    def __init__(self) -> None:
        monkey = sys.modules.get("gevent.monkey")  # Sentry imports it without patching.
        is_in_use = monkey is not None and monkey.is_anything_patched()
        self._gevent: Any = sys.modules["gevent"] if is_in_use else None
        self._greenlet: Any = self._gevent.getcurrent() if self._gevent else None

    def suspended_at(self) -> FrameType | None:
        """Returns None while it runs, and without gevent."""
        return self._greenlet.gr_frame if self._gevent else None

    def run_beside(self, call: Callable[[], None]) -> None:
        """Starts the call in a new greenlet. A signal's handler may use it."""
        self._gevent.get_hub().loop.run_callback_threadsafe(self._gevent.spawn, call)

    def keep_loops_apart(self) -> None:
        """Lets each greenlet see only the event loop that it runs itself, as threads do.

        Otherwise Django takes the thread of sync_to_async for async code, and refuses its queries.
        """
        if not self._gevent:
            return
        loops: WeakKeyDictionary[Any, asyncio.AbstractEventLoop] = WeakKeyDictionary()
        hub = self._gevent.get_hub()

        def on_switch(event: str, greenlets: tuple[Any, Any]) -> None:
            origin, target = greenlets
            if origin is hub or target is hub:  # Other switches, as SQLAlchemy's, stay in a task.
                if running := asyncio._get_running_loop():  # noqa: SLF001
                    loops[origin] = running
                asyncio._set_running_loop(loops.pop(target, None))  # noqa: SLF001
            if previous:
                previous(event, greenlets)

        previous = sys.modules["greenlet"].settrace(on_switch)

    def throw(self, error: BaseException) -> None:
        """Resumes it with the error. Only the hub may switch to a waiting greenlet."""
        self._gevent.kill(self._greenlet, error)
