"""Keeps a worker in the broker's list. The work goes on if that fails."""

import asyncio
import os
import socket
import time
import uuid
from collections.abc import Callable

from .._errors import QueenError, log
from .._http.broker import Broker

CHECK_SECONDS = 2
INTERVAL_SECONDS = 10  # The longest time between heartbeats.
GOODBYE_SECONDS = 2
QUICK_REPEATS = 5


class Heartbeat:
    def __init__(
        self,
        broker: Broker,
        queues: list[dict[str, str]],
        concurrency: int,
        leases: Callable[[], list[str]],
    ) -> None:
        """`queues` grows as they are prepared. `leases` gives one for each job."""
        self._broker, self._queues, self._concurrency, self._leases = (
            broker,
            queues,
            concurrency,
            leases,
        )
        self._path = f"workers/{uuid.uuid4()}"
        self._started = False
        # The latest heartbeat got a server error or no answer. Polls wait through an outage of the database, and so hide it.
        self.sees_outage = False

    async def run(self, stopping: Callable[[], bool]) -> None:
        self._started = True
        sent, sent_at, failures = None, 0.0, 0
        while True:
            body = self._body("stopping" if stopping() else "working")
            has_news = failures < QUICK_REPEATS if failures else body != sent
            if has_news or time.monotonic() - sent_at >= INTERVAL_SECONDS:
                sent, sent_at = body, time.monotonic()
                failures = 0 if await self._send(body, INTERVAL_SECONDS) else failures + 1
            await asyncio.sleep(CHECK_SECONDS)

    async def say_goodbye(self) -> None:
        if self._started:
            await self._send(self._body("stopped"), GOODBYE_SECONDS)

    def _body(self, state: str) -> dict[str, object]:
        leases = self._leases()
        return {
            "kind": "python",
            "host": socket.gethostname() or "unknown",
            "pid": os.getpid(),
            "state": state,
            "queues": list(self._queues),
            "concurrency": self._concurrency,
            "running": min(len(leases), self._concurrency),
            "leases": sorted(set(leases)),
        }

    async def _send(self, body: object, seconds: float) -> bool:
        try:
            await asyncio.wait_for(self._broker.request("POST", self._path, body, seconds), seconds)
        except Exception as error:
            log.debug("The worker's heartbeat failed: %s", error)
            self.sees_outage = not (isinstance(error, QueenError) and error.status < 500)
            return False
        self.sees_outage = False
        return True
