"""Reaches a job under gevent, which suspends the job's greenlet whenever it waits.

A signal's handler then runs in gevent's hub, where it can neither wait nor raise in the job.
This module never imports gevent.
"""

import sys
from collections.abc import Callable
from types import FrameType
from typing import Any


class MainGreenlet:
    """Must be made in the main thread, after the application's imports."""

    def __init__(self) -> None:
        self._gevent: Any = sys.modules.get("gevent")
        self._greenlet: Any = self._gevent.getcurrent() if self._gevent else None

    def suspended_at(self) -> FrameType | None:
        """Returns None while it runs, and without gevent."""
        return self._greenlet.gr_frame if self._gevent else None

    def run_beside(self, call: Callable[[], None]) -> None:
        """Starts the call in a new greenlet. A signal's handler may use it."""
        self._gevent.get_hub().loop.run_callback_threadsafe(self._gevent.spawn, call)

    def throw(self, error: BaseException) -> None:
        """Resumes it with the error. The calling greenlet never goes on."""
        self._greenlet.throw(error)
