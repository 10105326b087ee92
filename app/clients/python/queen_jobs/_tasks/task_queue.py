"""Makes sure that a task's queue exists when a producer uses it."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from contextlib import suppress
from typing import Any

from .._client.callers import Caller
from .._client.definitions import send_definitions
from .._client.queues import KEEP_SECONDS, LOOKUP_SECONDS
from .._errors import QueenError, is_queue_missing
from .._http.broker import REQUEST_SECONDS, Broker

FIRST_USE_SECONDS = 3  # For one that can do without an answer. A new queue takes about a second.
UNANSWERED_SECONDS = 10  # After a first use without an answer, the next comes this much later.
MAX_RECREATIONS = 2  # How often one call creates its queue again.


class TaskQueue:
    def __init__(self, caller: Caller, name: str, options: Mapping[str, object]) -> None:
        self._broker = caller.broker
        self._name = name
        self._options = options
        self._known_until = caller.task_queues
        self._requests = caller.creations

    async def use[T](self, call: Callable[[Broker], Awaitable[T]]) -> T:
        """Makes a call that needs the queue. If the queue was deleted, it is created again."""
        known_until = self._known_until.get(self._name)
        if known_until is None:
            is_encrypted = self._broker.task == "encrypted"
            await self._share(self._create if is_encrypted else self._create_unless_away)
        elif known_until < time.monotonic():
            await self._confirm()

        for recreation in range(1, MAX_RECREATIONS + 1):
            try:
                return await call(self._broker)
            except QueenError as error:
                if not is_queue_missing(error):
                    raise
            if recreation < MAX_RECREATIONS:
                await self._share(self._create)
            else:  # `intercept` may send another caller's request to another tenant.
                await self._create()
        return await call(self._broker)

    async def _confirm(self) -> None:
        """It is due each minute: a job may have made a deleted queue anew, without options."""
        self._trust_for(KEEP_SECONDS)
        with suppress(Exception):  # If the queue is missing, the call finds that out.
            await self._create(LOOKUP_SECONDS)

    async def _create_unless_away(self) -> None:
        """Without its database, the broker can create no queue, but it can still spool a job."""
        try:
            await self._create(FIRST_USE_SECONDS)
        except (QueenError, TimeoutError) as error:
            if not _is_broker_away(error):
                raise
            self._trust_for(UNANSWERED_SECONDS)

    async def _create(self, seconds: float = REQUEST_SECONDS) -> None:
        queues = {self._name: {"options": self._options}}
        await send_definitions(self._broker, "definitions/create", queues, seconds)
        self._trust_for(KEEP_SECONDS)

    def _trust_for(self, seconds: float) -> None:
        self._known_until[self._name] = time.monotonic() + seconds

    async def _share(self, create: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """The calls of an event loop share one request, because there can be thousands."""
        loop = None if self._broker.blocks else _running_loop()
        if loop is None:
            await create()
            return
        key = loop, self._name
        request = self._requests.get(key)
        if request is None:
            request = loop.create_task(create())
            request.add_done_callback(lambda _: self._requests.discard(key))
            self._requests[key] = request
            await asyncio.shield(request)
            return
        try:
            await asyncio.shield(request)
        except Exception as error:
            if _is_broker_away(error):
                raise
        else:
            return
        await create()  # The other caller's token may be at fault.


def _is_broker_away(error: Exception) -> bool:
    """Whether any caller's request would have failed in the same way."""
    if isinstance(error, QueenError):
        return error.status in (429, 503)
    return isinstance(error, TimeoutError)


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:  # Another kind of event loop, such as trio's.
        return None
