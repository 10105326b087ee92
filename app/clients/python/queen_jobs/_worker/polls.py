"""Keeps one poll open while a worker has free slots."""

import asyncio
import time
from collections.abc import Awaitable, Callable

from .._errors import is_queue_missing, log
from .._http.broker import POLL_SECONDS, Broker, backoff_seconds
from .acks import Message
from .demand import Ask, Demand
from .state import State

SHORT_POLL_SECONDS = 0.001
# The wait of a poll that leaves a queue out. Ending a poll early could lose its answer.
PARTIAL_POLL_SECONDS = 0.25
# The least time for an empty poll, which a broker in maintenance answers at once.
EMPTY_POLL_SECONDS = 0.5
# A long poll that breaks after this time may only have been idle too long for a balancer.
CUT_POLL_SECONDS = 1


def poll_body_of(ask: Ask, lease_seconds: int) -> object:
    """The body of a poll, and the `next` of an ack."""
    queues = [
        {
            "queue": source.work.queue,
            "consumerGroup": source.group,
            "batch": jobs,
            "partitions": jobs,
            "leaseSeconds": lease_seconds,
            "batchRetries": True,
        }
        for source, jobs in ask.items()
    ]
    return {"queues": queues}


class Polls:
    def __init__(
        self,
        broker: Broker,
        state: State,
        demand: Demand,
        queue_count: int,
        on_answer: Callable[[list[Message]], None],
        define_again: Callable[[], Awaitable[None]],
    ) -> None:
        self._broker = broker
        self._state = state
        self._demand = demand
        self._queue_count = queue_count
        self._on_answer = on_answer
        self._define_again = define_again
        self._failures = 0
        # A probe is a short poll. One comes first and after each error, because a long poll shows
        # only at its end that it works.
        self._probing = True

    async def run(self) -> None:
        """Returns when the worker stops."""
        while True:
            await self._state.until(lambda: self._state.draining or self._may_poll())
            if self._state.draining:
                return
            await self._poll_and_pause()

    def _may_poll(self) -> bool:
        return self._state.may_fetch() and self._demand.has_room()

    async def _poll_and_pause(self) -> None:
        start = time.monotonic()
        is_probe = self._probing
        is_long = not is_probe and not self._state.suspects.current
        try:
            ask = self._demand.ask(ahead=False)
            seconds = PARTIAL_POLL_SECONDS if len(ask) < self._queue_count else POLL_SECONDS
            got_jobs = await self._poll(ask, seconds if is_long else SHORT_POLL_SECONDS)
        except Exception as error:
            was_idle = is_long and time.monotonic() - start >= CUT_POLL_SECONDS
            await self._recover(error, was_idle)
            return
        self._probing = False
        if is_probe and not got_jobs:
            return  # This does not end the backoff: a gateway may refuse only long polls.
        self._failures = 0
        if not got_jobs:
            earliest_end = start + min(seconds, EMPTY_POLL_SECONDS)
            await asyncio.sleep(earliest_end - time.monotonic())

    async def _poll(self, ask: Ask, seconds: float) -> bool:
        """Returns whether jobs came."""
        path = f"pop/queues?wait=true&timeout={round(seconds * 1000)}"
        body = poll_body_of(ask, self._state.lease_seconds)
        with self._demand.reserving(ask):
            answer = await self._broker.request("POST", path, body)
        messages = answer["messages"] if answer else []
        self._on_answer(messages)
        return bool(messages)

    async def _recover(self, error: Exception, was_idle: bool) -> None:
        self._probing = True
        was_cut = was_idle and not isinstance(error, TimeoutError) and not is_queue_missing(error)
        if was_cut:
            self._failures = 0
            return
        self._state.can_fetch = False
        if is_queue_missing(error):
            log.warning("The queue of a task was deleted, so the worker creates it again")
            await self._define_again()
        else:
            log.warning("The worker cannot poll, and will try again: %s", error)
        await asyncio.sleep(backoff_seconds(self._failures))
        self._failures += 1
