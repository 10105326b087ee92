"""Sends pushes, and lets concurrent adds share one. app/clients/README.md has the rules."""

import asyncio
import contextvars
import os
import threading
import time
from concurrent.futures import Future
from contextlib import suppress
from datetime import datetime
from typing import Any
from urllib.error import URLError

from .._errors import QueenError, has_status, is_not_found
from .broker import Broker, complete
from .encoding import path_of, to_json
from .threads import in_thread
from .transport import is_hang_up

OPEN_REQUESTS = 2  # With this many, further adds gather.
GATHER_SECONDS = 0.1  # Then they are sent, however many requests are open.
MAX_JOBS = 500
MAX_BYTES = 256 * 1024
REFUSALS = (
    400,
    403,
    413,
    429,
)  # Nothing was stored, and one job or the number of jobs may be the cause.
SAFE_WINDOW_SECONDS = 120  # Covers a push, the look-up and the repeat.

Results = list[dict[str, Any]]
Outcome = Results | Exception | None  # None tells the caller to send its job alone.
Waiter = Future[Outcome] | asyncio.Future[Outcome]


async def push(broker: Broker, queue: str, items: list[dict[str, Any]]) -> Results:
    """Returns the broker's result for each item."""
    if not broker.is_direct():
        return list(await broker.request("POST", "push", {"items": items}))
    text, kinds = (
        to_json(items)[1:-1],
        {_kind_of(item) for item in items},
    )  # Before the caller can change a payload.
    authorization = await broker.authorization()
    target = _Target(broker, queue, authorization, kinds == {"plain"})
    if len(items) != 1 or len(text) >= MAX_BYTES:
        return await target.post(text)
    key = (
        None if broker.blocks else asyncio.get_running_loop(),
        broker.url,
        authorization,
        queue,
        *kinds,
    )
    lanes = _processes.get(os.getpid()) or _processes.setdefault(os.getpid(), _Lanes())
    return await lanes.add(
        key,
        target,
        text,
        {str(items[0][name]) for name in ("transactionId", "uniqueKey") if name in items[0]},
    )


def _kind_of(item: dict[str, Any]) -> str:
    """The broker stores each kind in a step of its own, which can fail alone."""
    if "flow" in item:
        return "flow"
    if "deliverAt" in item:
        return (
            "delayed"
            if datetime.fromisoformat(item["deliverAt"]).timestamp() > time.time()
            else "due"
        )
    delay = item.get("delaySeconds", 0)
    return "plain" if isinstance(delay, (int, float)) and delay <= 0 else "delayed"


class _Target:
    """Where jobs go, and in whose name. Plain jobs have no time and no flow."""

    def __init__(self, broker: Broker, queue: str, authorization: str | None, plain: bool) -> None:
        self.broker, self._queue, self._authorization, self._plain = (
            broker,
            queue,
            authorization,
            plain,
        )

    async def post(self, text: str) -> Results:
        request = self._authorization, "POST", "push", f'{{"items":[{text}]}}'
        try:
            return list(await self.broker.send(*request))
        except URLError as error:
            if not (is_hang_up(error.__cause__) and await self._drops_repeats()):
                raise
        return list(await self.broker.send(*request))

    async def _drops_repeats(self) -> bool:
        """A push creates a missing queue with a dedup window."""
        try:
            path = f"{path_of('resources/queues', self._queue)}?limit=1"
            options = (await self.broker.send(self._authorization, "GET", path, None, 10))[
                "options"
            ]
            return bool(
                options["dedupWindowSeconds"] >= SAFE_WINDOW_SECONDS
                and (self._plain or not options["postponeByPush"])
            )
        except (OSError, QueenError, KeyError) as error:
            return is_not_found(error)


class _Batch:
    def __init__(self, *, blocks: bool) -> None:
        self.adds: dict[Waiter, str] = {}
        self.names: set[str] = set()
        self.bytes = 0
        self.due = threading.Event() if blocks else asyncio.Event()

    async def gather(self) -> None:
        if isinstance(self.due, threading.Event):
            self.due.wait(GATHER_SECONDS)
        else:
            timer = asyncio.get_running_loop().call_later(GATHER_SECONDS, self.due.set)
            await self.due.wait()
            timer.cancel()


class _Lanes:
    """The adds of one process. Those with the same key may share a request."""

    def __init__(self) -> None:
        self._lock = (
            threading.RLock()
        )  # The garbage collector may end the add of a closed loop at any point.
        self._open: dict[object, int] = {}
        self._gathering: dict[object, _Batch] = {}
        self._tasks: set[asyncio.Task[None]] = set()

    async def add(self, key: object, target: _Target, text: str, names: set[str]) -> Results:
        with self._lock:
            if not (waiter := self._join(key, target, text, names)):
                self._count(key, 1)
        if not waiter:
            try:
                return await target.post(text)
            finally:
                self._count(key, -1)
        try:
            outcome = waiter.result() if isinstance(waiter, Future) else await waiter
        except BaseException:
            with self._lock:
                waiter.cancel()
            raise
        if isinstance(outcome, Exception):
            raise outcome.with_traceback(None)  # It would grow with each caller.
        return outcome or await target.post(text)

    def _join(self, key: object, target: _Target, text: str, names: set[str]) -> Waiter | None:
        batch, blocks = self._gathering.get(key), target.broker.blocks
        if not batch and self._open.get(key, 0) < OPEN_REQUESTS:
            return None
        if batch and (
            len(batch.adds) == MAX_JOBS
            or batch.bytes + len(text) >= MAX_BYTES
            or names & batch.names
        ):
            self._gathering.pop(key).due.set()
            batch = None
        if not (batch := batch or self._start(key, target)):
            return None
        waiter: Waiter = Future() if blocks else asyncio.get_running_loop().create_future()
        batch.adds[waiter] = text
        batch.names |= names
        batch.bytes += len(text) + 1
        return waiter

    def _start(self, key: object, target: _Target) -> _Batch | None:
        """A batch has its own thread or task, so that no caller's cancel or interrupt reaches the others."""
        batch = _Batch(blocks=target.broker.blocks)

        def ended(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            if task.cancelled():
                self._settle(
                    {
                        waiter: URLError("the task that sent the job was cancelled")
                        for waiter in self._close(key, batch)
                    }
                )

        if target.broker.blocks:
            with suppress(RuntimeError):  # No thread can start.
                in_thread(lambda: complete(self._send(key, target, batch)))
                self._gathering[key] = batch
        else:
            self._gathering[key] = batch
            self._tasks.add(
                task := contextvars.Context().run(
                    asyncio.create_task, self._send(key, target, batch)
                )
            )
            task.add_done_callback(ended)
        return self._gathering.get(key)

    async def _send(self, key: object, target: _Target, batch: _Batch) -> None:
        await batch.gather()
        with self._lock:
            if not (adds := self._close(key, batch)):
                return
            self._count(key, 1)
        try:
            results = await target.post(",".join(adds.values()))
            self._settle({waiter: [result] for waiter, result in zip(adds, results, strict=True)})
        except Exception as error:
            self._settle(
                dict.fromkeys(
                    adds, None if len(adds) > 1 and has_status(error, *REFUSALS) else error
                )
            )
        finally:
            self._count(
                key, -1
            )  # After the callers are woken, so that their next adds join the next batch.

    def _close(self, key: object, batch: _Batch) -> dict[Waiter, str]:
        """Returns the adds whose callers still wait."""
        with self._lock:
            if self._gathering.get(key) is batch:
                del self._gathering[key]
            return {waiter: text for waiter, text in batch.adds.items() if not waiter.done()}

    def _settle(self, outcomes: dict[Waiter, Outcome]) -> None:
        with self._lock:
            for waiter, outcome in outcomes.items():
                if not waiter.done():
                    waiter.set_result(outcome)

    def _count(self, key: object, change: int) -> None:
        with self._lock:
            if count := self._open.pop(key, 0) + change:
                self._open[key] = count
            if count < OPEN_REQUESTS and (batch := self._gathering.get(key)):
                batch.due.set()


_processes: dict[int, _Lanes] = {}
