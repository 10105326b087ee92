"""What a worker is told to do: its options, and a record for each queue."""

import logging
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, cast

from .._checks import check_range
from .._execution.signature import warn_of_lost_default
from .._http.encoding import name_of
from .._types import Handler, Handlers

MAX_JOBS = 1000  # Of one poll.
MAX_QUEUES = 1000  # Of one poll or heartbeat.
MAX_SECONDS = 2_000_000


@dataclass
class WorkOptions:
    concurrency: int
    timeout_seconds: float
    grace_seconds: float | None
    lease_seconds: float
    contain: bool
    hold_slots: bool
    on_error: Callable[[BaseException, Any], object] | None = None
    logger: logging.Logger | None = None
    interrupt_seconds: float = 0  # How long after its stop a handler may only begin to clean up.

    def __post_init__(self) -> None:
        check_range("concurrency", self.concurrency, 1, MAX_JOBS)
        check_range("timeout_seconds", self.timeout_seconds, 0.001, MAX_SECONDS)
        if self.grace_seconds is not None:
            check_range("grace_seconds", self.grace_seconds, 0, MAX_SECONDS)
        check_range("lease_seconds", self.lease_seconds, 1, MAX_SECONDS)
        for name in "contain", "hold_slots":
            if not isinstance(getattr(self, name), bool):
                raise TypeError(f"{name} must be true or false")
        if not (self.on_error is None or callable(self.on_error)):
            raise TypeError("on_error must be a function")
        if not (self.logger is None or callable(getattr(self.logger, "log", None))):
            raise TypeError("logger must be a logging.Logger")


@dataclass
class QueueWork:
    queue: str
    handler: Handler
    timeout_seconds: float | None = None  # The worker's by default.
    concurrency: int | None = None  # In this worker.
    priority: float = 0  # A higher one goes first, and equal ones take turns.
    # A task's options and schedules, as the broker takes them.
    definition: dict[str, object] | None = None
    fetch_ahead: bool = True


def records_of(work: Handlers | list[QueueWork]) -> list[QueueWork]:
    """Handlers by queue get falling priorities."""
    are_tasks = isinstance(work, list) and work and isinstance(work[0], QueueWork)
    if not are_tasks:
        handlers = cast(Handlers, work)
        check_handlers(handlers)
        return [
            QueueWork(queue, handler, priority=-i, fetch_ahead=False)
            for i, (queue, handler) in enumerate(handlers.items())
        ]
    records = cast("list[QueueWork]", work)
    check_range("the number of tasks", len(records), 1, MAX_QUEUES)
    [(queue, count)] = Counter(record.queue for record in records).most_common(1)
    if count > 1:
        raise ValueError(f"the task {queue} is listed twice")
    return records


def check_handlers(handlers: Mapping[str, Any]) -> None:
    entries = list(handlers.items()) if isinstance(handlers, Mapping) else []
    are_valid = all(isinstance(queue, str) and callable(work) for queue, work in entries)
    if not entries or not are_valid:
        raise TypeError(
            'the handlers must be a dict with a function for each queue, such as {"mail": send}'
        )
    for queue, work in entries:
        name_of(queue)
        warn_of_lost_default(work, queue)
