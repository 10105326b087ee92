"""Keeps the worker's child processes running, and hands out the idle ones."""

import asyncio
import time
from collections.abc import Callable
from functools import partial

from .._errors import log
from .._http.broker import backoff_seconds
from .._worker.worker import CHECK_SECONDS
from .channel import Message
from .child_process import Child, new_child
from .orphans import Orphans

START_SECONDS = 120  # For loading the application.
REPORT_SECONDS = 10  # For logging a failure, and for on_error.
EXIT_SECONDS = 2  # For the last on_error and for exit handlers, such as those that send traces.
MAX_FAILED_STARTS = 3  # In a row.


class Children:
    """Belongs to the worker's request loop, so that a job crosses no thread."""

    def __init__(self, count: int, is_stopping: Callable[[], object]) -> None:
        self.failure: str | None = None  # Why the worker must exit.
        self._is_stopping = is_stopping
        self._closed = False
        self._all: set[Child] = set()
        self._idle: list[Child] = []
        self._count = count
        self._changed = asyncio.Event()  # Makes `start` and each `take` look again.
        self._keepers: list[asyncio.Task[None]] = []
        self._watching: asyncio.Task[None] | None = None

    async def start(self) -> None:
        """Returns when all children are ready, or the worker stops."""
        self._keepers = [asyncio.create_task(self._keep_one()) for _ in range(self._count)]
        self._watching = asyncio.create_task(self._watch())
        while len(self._idle) < self._count and self._are_needed():
            await self._next_change()

    async def take(self, gives_up: Callable[[], object]) -> Child | None:
        """Waits for an idle child. Returns None if the caller gives up, or the worker stops."""
        while not (gives_up() or self._is_stopping()):
            if self._idle:
                return self._idle.pop()
            await self._next_change()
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

    async def _next_change(self) -> None:
        self._changed.clear()
        await self._changed.wait()

    async def _watch(self) -> None:
        orphans = Orphans()
        while True:
            await asyncio.sleep(CHECK_SECONDS)
            self._changed.set()  # Whoever waits for a child must notice a stop.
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
        self._changed.set()

    def _end_job(self, child: Child, answer: Message) -> None:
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
