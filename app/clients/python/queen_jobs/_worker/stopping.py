"""Counts the requests to stop a worker."""

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Protocol


class Event(Protocol):
    def is_set(self) -> bool: ...


@contextmanager
def stop_requests(event: Event | None) -> Iterator[Callable[[], int]]:
    """Without an event, it counts SIGTERM and SIGINT, which only the main thread can do.

    The application's own signal handlers still run.
    """
    in_main_thread = threading.current_thread() is threading.main_thread()
    if event or not in_main_thread:
        yield event.is_set if event else lambda: 0
        return
    pid = os.getpid()
    received: list[int] = []
    previous = {int(number): signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT)}

    def receive(number: int, frame: FrameType | None) -> None:
        handler = previous[number]
        if os.getpid() != pid:
            # A job has forked, as multiprocessing does, and must be able to end its child.
            signal.signal(number, handler or signal.SIG_DFL)
            signal.raise_signal(number)
            return
        received.append(number)
        if callable(handler) and handler is not signal.default_int_handler:
            handler(number, frame)

    for number in previous:
        signal.signal(number, receive)
    try:
        yield lambda: len(received)
    finally:
        for number, handler in previous.items():
            if signal.getsignal(number) is receive:
                signal.signal(number, handler or signal.SIG_DFL)
