"""Gathers the acks of finished jobs into few requests, which also ask for the next jobs."""

import asyncio
import time
from collections.abc import Callable

from .._http.broker import Broker
from .acks import Ack, AckAnswer, AckResult, Acks, Message
from .demand import Demand
from .polls import poll_body_of
from .slot import Slot
from .state import State

MAX_REQUESTS = 2  # While this many are open, further acks gather.
GATHER_SECONDS = 0.001  # Lets the rest of a batch of quick jobs finish, so that they share an ack.
GATHER_ROUNDS = 20  # At most, while jobs are on their way to or from another thread.

Batch = dict[Slot, Ack]


class AckBatches:
    def __init__(
        self,
        broker: Broker,
        state: State,
        demand: Demand,
        *,
        expects_more: Callable[[], bool],
        on_result: Callable[[Slot, AckResult], None],
        on_jobs: Callable[[list[Message]], None],
    ) -> None:
        self._acks = Acks(broker)
        self._state = state
        self._demand = demand
        self._expects_more = expects_more
        self._on_result = on_result
        self._on_jobs = on_jobs
        self._unsent: dict[str, Batch] = {}  # By consumer group.
        self._requests = asyncio.Semaphore(MAX_REQUESTS)

    def are_failing(self) -> bool:
        return self._acks.repeating > 0

    def add(self, slot: Slot, ack: Ack) -> None:
        group = slot.message["consumerGroup"]
        batch = self._unsent.setdefault(group, {})
        batch[slot] = ack
        if len(batch) == 1:
            self._state.spawn(self._send(group))

    async def _send(self, group: str) -> None:
        start = time.monotonic()
        await self._gather(self._unsent[group])
        async with self._requests:
            batch = self._unsent.pop(group)
            # The request refills these slots, except those that an ordered partition still needs.
            for slot in batch:
                if not slot.later:
                    slot.let_go()
            answer = await self._request(group, batch)
        for slot, result in zip(batch, answer.results, strict=False):
            if slot.later:
                slot.let_go()
            self._on_result(slot, result)
        if answer.jobs:
            self._demand.note_round_trip(time.monotonic() - start)
            self._on_jobs(answer.jobs)
        self._state.notify()

    async def _gather(self, batch: Batch) -> None:
        if len(batch) < len(self._state.slots):
            for _ in range(GATHER_ROUNDS):
                await asyncio.sleep(GATHER_SECONDS)
                if not self._expects_more():
                    break
        await asyncio.sleep(0)  # An outcome takes one turn of the loop to become an ack.

    async def _request(self, group: str, batch: Batch) -> AckAnswer:
        """Repeats a failed request for the length of a lease."""
        state = self._state
        deadline = time.monotonic() + state.lease_seconds

        def may_repeat() -> bool:
            return not state.grace_is_over and time.monotonic() < deadline

        ask = self._demand.ask(ahead=not state.suspects.current) if state.may_fetch() else {}
        poll = poll_body_of(ask, state.lease_seconds) if ask else None
        messages = [slot.message for slot in batch]
        with self._demand.reserving(ask):
            return await self._acks.send(group, list(batch.values()), messages, poll, may_repeat)
