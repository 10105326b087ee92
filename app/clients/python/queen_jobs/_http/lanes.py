"""Gathers concurrent adds into batches. The README of app/clients has the rules.

A lane is any value that is equal for adds that may share a request.
"""

import asyncio
import contextvars
import os
import threading
from collections.abc import Awaitable, Callable, Hashable
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any
from urllib.error import URLError

from .._errors import has_status
from .broker import complete
from .threads import in_thread
from .untraced import untraced

OPEN_REQUESTS = 2  # With this many, further adds gather.
GATHER_SECONDS = 0.1  # Then they are sent, however many requests are open.
MAX_JOBS = 500
MAX_BYTES = 256 * 1024
# Nothing was stored, and one job or the number of jobs may be the cause.
REFUSALS = (400, 403, 413, 429)

Results = list[dict[str, Any]]
Outcome = Results | Exception | None  # None tells the caller to send its job alone.
Waiter = Future[Outcome] | asyncio.Future[Outcome]


@dataclass(slots=True)
class Add:
    text: str  # The JSON of one job.
    names: tuple[str, str]  # Its id and its unique key.
    post: Callable[[str], Awaitable[Results]]  # Pushes such texts, with commas between them.
    blocks: bool  # Whether the caller waits in a thread, and not in an event loop.


def share(lane: Hashable, add: Add) -> Awaitable[Results]:
    """Returns what a push of only this job would."""
    if len(add.text) >= MAX_BYTES:
        return add.post(add.text)
    pid = os.getpid()
    if pid not in _lanes_by_process:
        _lanes_by_process.setdefault(pid, _Lanes())  # Another thread may be faster.
    loop = None if add.blocks else asyncio.get_running_loop()
    return _lanes_by_process[pid].add((loop, lane), add)


class _Batch:
    def __init__(self, lane: Hashable, first: Add) -> None:
        self.lane = lane
        self.post = first.post
        self.texts: dict[Waiter, str] = {}
        self.due = threading.Event() if first.blocks else asyncio.Event()
        self._names: set[str] = set()
        self._bytes = 0
        self._new_waiter: Callable[[], Waiter] = (
            Future if first.blocks else asyncio.get_running_loop().create_future
        )

    def accepts(self, add: Add) -> bool:
        """The broker treats twins in one request otherwise than twins in two."""
        has_room = len(self.texts) < MAX_JOBS and self._bytes + len(add.text) < MAX_BYTES
        return has_room and self._names.isdisjoint(add.names)

    def append(self, add: Add) -> Waiter:
        waiter = self._new_waiter()
        self.texts[waiter] = add.text
        self._names.update(add.names)
        self._bytes += len(add.text) + 1  # With its comma.
        return waiter

    async def wait_until_due(self) -> None:
        if isinstance(self.due, threading.Event):
            self.due.wait(GATHER_SECONDS)
        else:
            timer = asyncio.get_running_loop().call_later(GATHER_SECONDS, self.due.set)
            await self.due.wait()
            timer.cancel()


class _Lanes:
    """The adds of one process."""

    def __init__(self) -> None:
        # Reentrant, because the garbage collector may end the add of a closed loop at any point.
        self._lock = threading.RLock()
        self._open_requests: dict[Hashable, int] = {}
        self._gathering: dict[Hashable, _Batch] = {}
        self._tasks: dict[asyncio.Task[None], _Batch] = {}

    def add(self, lane: Hashable, add: Add) -> Awaitable[Results]:
        """The result must be awaited at once."""
        with self._lock:
            batch = self._batch_for(lane, add)
            if batch:
                return self._wait_for_batch(batch.append(add), add)
            self._count_requests(lane, +1)
            return self._send_alone(lane, add)

    async def _send_alone(self, lane: Hashable, add: Add) -> Results:
        try:
            return await add.post(add.text)
        finally:
            self._count_requests(lane, -1)

    async def _wait_for_batch(self, waiter: Waiter, add: Add) -> Results:
        try:
            outcome = waiter.result() if isinstance(waiter, Future) else await waiter
        except BaseException:
            with self._lock:
                waiter.cancel()
            raise
        if outcome is None:
            return await add.post(add.text)
        if isinstance(outcome, Exception):
            raise outcome.with_traceback(None)  # The traceback would grow with each caller.
        return outcome

    def _batch_for(self, lane: Hashable, add: Add) -> _Batch | None:
        """Returns None if the caller must send its job itself."""
        batch = self._gathering.get(lane)
        if batch is None:
            is_busy = self._open_requests.get(lane, 0) >= OPEN_REQUESTS
            return self._start_batch(lane, add) if is_busy else None
        if batch.accepts(add):
            return batch
        del self._gathering[lane]
        batch.due.set()
        return self._start_batch(lane, add)

    def _start_batch(self, lane: Hashable, first: Add) -> _Batch | None:
        """A batch has its own thread or task, so that no caller's cancel reaches the others."""
        batch = _Batch(lane, first)
        if first.blocks:
            try:
                in_thread(lambda: complete(self._send(batch)))
            except RuntimeError:  # No thread can start.
                return None
        else:
            task = asyncio.create_task(self._send(batch), context=contextvars.Context())
            self._tasks[task] = batch
            task.add_done_callback(self._end_task)
        self._gathering[lane] = batch
        return batch

    def _end_task(self, task: asyncio.Task[None]) -> None:
        batch = self._tasks.pop(task)
        if task.cancelled():
            error = URLError("the task that sent the job was cancelled")
            self._settle(dict.fromkeys(self._close(batch), error))

    async def _send(self, batch: _Batch) -> None:
        await batch.wait_until_due()
        with self._lock:
            texts = self._close(batch)
            if not texts:
                return
            self._count_requests(batch.lane, +1)
        try:
            with untraced():
                results = await batch.post(",".join(texts.values()))
            self._settle({waiter: [result] for waiter, result in zip(texts, results, strict=True)})
        except Exception as error:
            may_pass_alone = len(texts) > 1 and has_status(error, *REFUSALS)
            self._settle(dict.fromkeys(texts, None if may_pass_alone else error))
        finally:
            # The callers are woken first, so that their next adds join the next batch.
            self._count_requests(batch.lane, -1)

    def _close(self, batch: _Batch) -> dict[Waiter, str]:
        """Ends the gathering, and returns the jobs whose callers still wait."""
        with self._lock:
            if self._gathering.get(batch.lane) is batch:
                del self._gathering[batch.lane]
            return {waiter: text for waiter, text in batch.texts.items() if not waiter.done()}

    def _settle(self, outcomes: dict[Waiter, Outcome]) -> None:
        with self._lock:
            for waiter, outcome in outcomes.items():
                if not waiter.done():
                    waiter.set_result(outcome)

    def _count_requests(self, lane: Hashable, change: int) -> None:
        """Also lets the lane's batch leave, if few enough requests are open."""
        with self._lock:
            count = self._open_requests.pop(lane, 0) + change
            if count:
                self._open_requests[lane] = count
            is_batch_due = count < OPEN_REQUESTS and lane in self._gathering
            if is_batch_due:
                self._gathering[lane].due.set()


_lanes_by_process: dict[int, _Lanes] = {}
