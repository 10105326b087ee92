"""Keeps a worker in the broker's list. The work goes on if that fails."""

import asyncio
import os
import socket
import time
import uuid
from collections.abc import Callable
from contextlib import suppress
from typing import Any, NamedTuple

from .._errors import QueenError, log
from .._http.broker import Broker

CHECK_SECONDS = 2
INTERVAL_SECONDS = 10  # The longest time between heartbeats.
GOODBYE_SECONDS = 2
QUICK_REPEATS = 5  # After so many failures in a row, a repeat waits for the interval.


def _host() -> str:
    return socket.gethostname() or "unknown"


def consumer_name() -> str:
    """The holder of this process's leases. It has the host and pid of the heartbeats."""
    return f"{_host()}:{os.getpid()}"


class Description(NamedTuple):
    queues: list[dict[str, object]]
    concurrency: int
    leases: list[str]  # One for each job.
    stopping: bool


class Heartbeat:
    def __init__(
        self,
        broker: Broker,
        describe: Callable[[], Description],
        on_answer: Callable[[list[str] | None], object],
    ) -> None:
        """`on_answer` gets the queues whose definitions are due."""
        self._broker = broker
        self._describe = describe
        self._on_answer = on_answer
        self.worker_id = str(uuid.uuid4())
        self._path = f"workers/{self.worker_id}"
        self._sent: object = None  # The latest body.
        self._sent_at = 0.0
        self._failures = 0
        # Whether the latest heartbeat got a server error or no answer. Polls wait through an
        # outage of the database, and so hide it.
        self.sees_outage = False
        # Whether the latest heartbeat succeeded. It is None until the first has ended.
        self.is_accepted: bool | None = None

    async def run(self) -> None:
        while True:
            body = self._body()
            if self._is_due(body):
                await self._send(body, INTERVAL_SECONDS)
            await asyncio.sleep(CHECK_SECONDS)

    async def announce_stop(self) -> None:
        """Sends a heartbeat now, beside any that is open. It never raises."""
        with suppress(Exception):
            await self._post(self._body(), GOODBYE_SECONDS)

    async def say_goodbye(self) -> None:
        if self._sent:
            await self._send({**self._body(), "state": "stopped"}, GOODBYE_SECONDS)

    def _body(self) -> dict[str, object]:
        worker = self._describe()
        return {
            "kind": "python",
            "host": _host(),
            "pid": os.getpid(),
            "state": "stopping" if worker.stopping else "working",
            "queues": worker.queues,
            "concurrency": worker.concurrency,
            "running": min(len(worker.leases), worker.concurrency),
            "leases": sorted(set(worker.leases)),
        }

    def _is_due(self, body: object) -> bool:
        if time.monotonic() - self._sent_at >= INTERVAL_SECONDS:
            return True
        if self._failures:
            return self._failures < QUICK_REPEATS
        return body != self._sent

    async def _send(self, body: object, seconds: float) -> None:
        self._sent = body
        self._sent_at = time.monotonic()
        try:
            answer = await self._post(body, seconds)
            self._on_answer(answer.get("define"))
        except Exception as error:
            log.debug("The worker's heartbeat failed: %s", error)
            self._failures += 1
            was_refused = isinstance(error, QueenError) and error.status < 500
            self.sees_outage = not was_refused
            self.is_accepted = False
        else:
            self._failures = 0
            self.sees_outage = False
            self.is_accepted = True

    async def _post(self, body: object, seconds: float) -> dict[str, Any]:
        request = self._broker.request("POST", self._path, body, seconds)
        return await asyncio.wait_for(request, seconds) or {}
