"""Keeps the worker's child processes running, and hands out the idle ones.

A child is one of the worker's slots only while it is idle or has a job. So the worker requests no
job for one that is loading the application, reporting a failure or exiting.
"""

import asyncio
import math
import time
from collections.abc import Callable, Iterable
from functools import partial

from .._errors import log
from .._http.broker import backoff_seconds
from .._worker.capacity import NO_QUEUES, Capacity
from .._worker.worker import CHECK_SECONDS
from .channel import Message
from .child_process import Child, new_child
from .orphans import Orphans

START_SECONDS = 120  # For loading the application.
REPORT_SECONDS = 10  # For logging a failure, and for on_error.
EXIT_SECONDS = 2  # For the last on_error and for exit handlers, such as those that send traces.
MAX_FAILED_STARTS = 3  # In a row.


class Children(Capacity):
    """Belongs to the worker's request loop, so that a job crosses no thread."""

    def __init__(
        self, count: int, queues: frozenset[str], is_stopping: Callable[[], object]
    ) -> None:
        super().__init__(count)
        self.failure: str | None = None  # Why the worker must exit.
        self._is_stopping = is_stopping
        self._closed = False
        self._all: set[Child] = set()
        self._idle: list[Child] = []
        self._busy: set[Child] = set()  # Each until its job's outcome, or else until its exit.
        self._queues = queues
        self._latest_lacks = NO_QUEUES  # Of the child that has loaded the application last.
        self._some_lack_tasks = False
        self._changed = asyncio.Event()  # Makes `start` look again.
        self._keepers: list[asyncio.Task[None]] = []
        self._watching: asyncio.Task[None] | None = None

    async def start(self) -> None:
        """Returns when all children are ready, or the worker stops."""
        self._keepers = [asyncio.create_task(self._keep_one()) for _ in range(self.concurrency)]
        self._watching = asyncio.create_task(self._watch())
        while len(self._idle) < self.concurrency and self._are_needed():
            self._changed.clear()
            await self._changed.wait()

    def slots(self) -> int:
        return len(self._idle) + len(self._busy)

    def jobs_left(self) -> float:
        return sum(child.jobs_left for child in (*self._idle, *self._busy))

    def skipped_queues(self) -> frozenset[str]:
        """While all children are busy, any of them may be the next to be free."""
        return _lacked_by_all(self._idle or self._busy) if self._some_lack_tasks else NO_QUEUES

    def take(self, queue: str) -> Child | None:
        """Returns None if the child that was meant for the job has just ended or got another."""
        for child in reversed(self._idle):
            if queue not in child.lacks:
                self._idle.remove(child)
                self._busy.add(child)
                return child
        return None

    async def close(self) -> None:
        self._closed = True
        for child in self._idle:
            child.channel.close()
        for child in self._all:
            child.kill_after(EXIT_SECONDS if child.ready_at else 0)
        await asyncio.wait(self._keepers, timeout=2 * EXIT_SECONDS + 1)
        if self._watching:
            self._watching.cancel()

    async def _watch(self) -> None:
        orphans = Orphans()
        while True:
            await asyncio.sleep(CHECK_SECONDS)
            self._changed.set()  # `start` must notice a stop.
            orphans.reap({child.pid for child in self._all})

    def _are_needed(self) -> bool:
        return not (self._closed or self._is_stopping())

    async def _keep_one(self) -> None:
        """Keeps one child running, and replaces it when it ends."""
        failures = 0
        while self._are_needed():
            fate, has_started = await self._run_one()
            failures = 0 if has_started else failures + 1
            if not self._are_needed():
                return
            if failures == MAX_FAILED_STARTS:
                self.failure = f"{failures} child processes in a row did not start; the last {fate}"
                return
            if fate:
                log.warning("A child process %s, and is replaced", fate)
            await asyncio.sleep(backoff_seconds(failures) if failures else 0)

    async def _run_one(self) -> tuple[str | None, bool]:
        """Runs a new child until it ends. Returns its fate, and whether its start had succeeded.

        A child that has reached a limit has no fate, because it has logged that itself.
        """
        try:
            async with new_child() as child:
                self._all.add(child)
                await self._listen(child)
                await self._retire(child)
        except (OSError, RuntimeError) as error:  # The second means that no thread is left.
            return f"could not be created: {error}", False
        fate = None if child.is_spent else child.fate()
        return fate, child.was_sound()

    async def _listen(self, child: Child) -> None:
        """Returns when the child can take no more jobs."""
        start_seconds = 0 if self._closed else START_SECONDS
        child.kill_after(start_seconds, f"it was not ready after {START_SECONDS} seconds")
        child.channel.on_message = partial(self._receive, child)
        await child.channel.closed.wait()

    def _receive(self, child: Child, message: Message) -> None:
        child.note(message)
        if "outcome" in message:
            self._end_job(child, message)
        elif "queues" in message:
            self._note_start(child, message)
        is_free = "ready" in message or "spent" in message or "stopped" in message
        if not is_free:
            return
        # A stopped job may have left threads or processes, so its child is not used again.
        if self._closed or child.is_spent or child.stop_reason:
            child.channel.close()
            return
        child.spare()
        child.ready_at = time.monotonic()
        self._idle.append(child)
        if "outcome" not in message:
            self._changed.set()
            self.on_new_slot()

    def _note_start(self, child: Child, message: Message) -> None:
        """The application's code may have changed since the worker has loaded it."""
        child.ready_at = time.monotonic()
        child.jobs_left = message["max_jobs"] or math.inf
        child.lacks = self._queues.difference(message["queues"])
        if newly_lacked := child.lacks - self._latest_lacks:
            log.warning(
                "A new child process has loaded code without the task %s, so the worker gives "
                "those jobs back unless an older child can run them; restart the worker",
                ", ".join(sorted(newly_lacked)),
            )
        self._latest_lacks = child.lacks
        self._update_lost_queues()

    def _update_lost_queues(self) -> None:
        loaded = [child for child in self._all if child.ready_at]
        self._some_lack_tasks = any(child.lacks for child in loaded)
        self.lost_queues = _lacked_by_all(loaded) if loaded else self._latest_lacks

    def _end_job(self, child: Child, answer: Message) -> None:
        self._busy.discard(child)
        child.jobs_left -= 1
        child.spare()
        if "error" in answer:
            child.kill_after(REPORT_SECONDS, f"on_error ran longer than {REPORT_SECONDS} seconds")
        child.end_job(answer)

    async def _retire(self, child: Child) -> None:
        if child in self._idle:
            self._idle.remove(child)
        child.channel.close()
        child.kill_after(EXIT_SECONDS)
        await child.exit
        self._all.remove(child)
        self._busy.discard(child)
        self._update_lost_queues()


def _lacked_by_all(children: Iterable[Child]) -> frozenset[str]:
    lacks = [child.lacks for child in children]
    return frozenset.intersection(*lacks) if lacks else NO_QUEUES
