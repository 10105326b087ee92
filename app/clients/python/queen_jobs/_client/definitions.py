"""Sends the definitions of tasks to the broker, which merges them with what operators have set."""

import asyncio
import time
from collections.abc import Mapping
from contextlib import suppress

from .._errors import QueenError, log
from .._http.broker import REQUEST_SECONDS, Broker
from .queues import KEEP_SECONDS, LOOKUP_SECONDS


async def send_definitions(
    broker: Broker, route: str, queues: Mapping[str, object], seconds: float = REQUEST_SECONDS
) -> None:
    try:
        answer = await broker.request("POST", route, {"queues": queues}, seconds)
    except QueenError as error:
        if error.answer.get("code") == "no_such_route":
            raise RuntimeError(
                "this broker has no tasks; check its URL, and upgrade every host to 0.9.0 or later"
            ) from error
        raise
    for warning in answer["warnings"]:
        log.warning("Queen warns of the task %s: %s", warning["queue"], warning["text"])


class FirstUses:
    """Creates a task's queue before a producer uses it."""

    def __init__(self, broker: Broker) -> None:
        self._broker = broker
        self._known_until: dict[str, float] = {}
        self._requests: dict[tuple[asyncio.AbstractEventLoop, str], asyncio.Task[None]] = {}

    def __reduce__(self) -> tuple[object, ...]:
        return FirstUses, (self._broker,)

    def is_due(self, queue: str) -> bool:
        """It is due again each minute, because a queue can be deleted."""
        return self._known_until.get(queue, 0) < time.monotonic()

    async def create(self, queue: str, options: Mapping[str, object]) -> None:
        """Creates the queue unless it exists. Only the first request must succeed."""
        if queue in self._known_until:
            self._known_until[queue] = time.monotonic() + KEEP_SECONDS
            with suppress(Exception):
                await self._send(queue, options, LOOKUP_SECONDS)
        elif self._broker.blocks:
            await self._send(queue, options)
        else:
            await self._share(queue, options)

    async def _share(self, queue: str, options: Mapping[str, object]) -> None:
        """A first use can be thousands of concurrent adds."""
        try:
            key = asyncio.get_running_loop(), queue
        except RuntimeError:  # Another kind of event loop, such as trio's.
            return await self._send(queue, options)
        if key not in self._requests:
            self._requests[key] = asyncio.create_task(self._send(queue, options))
            self._requests[key].add_done_callback(lambda _: self._requests.pop(key))
        await asyncio.shield(self._requests[key])

    async def _send(
        self, queue: str, options: Mapping[str, object], seconds: float = REQUEST_SECONDS
    ) -> None:
        await send_definitions(
            self._broker, "definitions/create", {queue: {"options": options}}, seconds
        )
        self._known_until[queue] = time.monotonic() + KEEP_SECONDS
