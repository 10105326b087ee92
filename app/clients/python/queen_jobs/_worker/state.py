"""What the parts of a worker share: its jobs, its asyncio tasks, and whether it is stopping."""

import asyncio
import math
import os
import time
from collections.abc import Callable, Coroutine
from typing import Any

from .._execution.loops import HandlerLoop
from .capacity import Capacity
from .local_queue import LocalQueue
from .slot import Slot
from .source import Source
from .suspects import suspects_of
from .work_options import WorkOptions


def now_ms() -> float:
    """The time for the local queue."""
    return time.perf_counter() * 1000


class State:
    def __init__(
        self,
        options: WorkOptions,
        sources: list[Source],
        handler_loop: HandlerLoop,
        stop_requests: Callable[[], int],
        capacity: Capacity | None = None,
    ) -> None:
        self.options = options
        self.concurrency = int(options.concurrency)
        self.lease_seconds = math.ceil(options.lease_seconds)
        self.handler_loop = handler_loop
        self.suspects = suspects_of(os.getpid())
        self.capacity = capacity or Capacity(self.concurrency)
        self.local_queue: LocalQueue[Slot] = LocalQueue(sources, self.concurrency, self.capacity)
        self.slots: set[Slot] = set()  # Until the ack is answered.
        self.interrupted: set[Slot] = set()  # They have an outcome, but their handler still runs.
        self.can_fetch = False  # Whether the latest request for jobs was answered.
        self.draining = False  # Whether the worker has acted on a request to stop.
        self.grace_is_over = False
        self._stop_requests = stop_requests
        self._changed = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()

    def is_stopping(self) -> bool:
        return self.draining or self._stop_requests() > 0 or self.handler_loop.is_closing()

    def must_stop_at_once(self) -> bool:
        return self._stop_requests() > 1 or self.handler_loop.is_closing()

    def loop_is_stuck(self) -> bool:
        return time.monotonic() - self.handler_loop.seen_at > self.lease_seconds

    def may_fetch(self) -> bool:
        return not (self.is_stopping() or self.suspects.pauses_fetching() or self.loop_is_stuck())

    def hung(self) -> set[Slot]:
        """The interrupted jobs that keep their slots."""
        return self.interrupted if self.options.hold_slots else set()

    def hold(self, slot: Slot) -> None:
        """Counts a job in the local queue, until `let_go` is called as often."""
        if slot.holds == 0:
            self.local_queue.hold(slot)
        slot.holds += 1

    def let_go(self, slot: Slot) -> None:
        slot.holds -= 1
        if slot.holds == 0:
            self.local_queue.release(slot)

    def remove(self, slot: Slot) -> None:
        self.slots.remove(slot)
        self.suspects.remove(slot)

    def notify(self) -> None:
        """Makes each call of `until` check its condition and its deadline."""
        self._changed.set()

    async def until(self, condition: Callable[[], object], deadline: float = math.inf) -> None:
        while not condition() and time.monotonic() < deadline:
            self._changed.clear()
            await self._changed.wait()

    def spawn(self, call: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Starts a task that `close` cancels."""
        task = asyncio.create_task(call)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        for slot in self.slots:
            self.suspects.remove(slot)
