"""Gathers the acks of finished jobs into few requests, which also ask for the next jobs."""

import asyncio
import time
from collections.abc import Callable

from .._http.broker import Broker
from .acks import Ack, AckAnswer, AckResult, Acks, Message
from .heartbeat import consumer_name
from .polls import poll_body_of
from .slot import Slot
from .state import State, now_ms

MAX_REQUESTS = 2  # While this many are open, further acks gather.
GATHER_SECONDS = 0.001  # Lets the rest of a batch of quick jobs finish, so that they share an ack.
GATHER_ROUNDS = 20  # At most, while jobs are on their way to or from a thread or a child.

Batch = dict[Slot, Ack]


class AckBatches:
    def __init__(
        self,
        broker: Broker,
        state: State,
        *,
        expects_more: Callable[[], bool],
        on_result: Callable[[Slot, AckResult], None],
        on_jobs: Callable[[list[Message]], None],
    ) -> None:
        self._acks = Acks(broker)
        self._state = state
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
        start = now_ms()
        await self._gather(self._unsent[group])
        async with self._requests:
            batch = self._unsent.pop(group)
            for slot, ack in batch.items():
                if _is_refilled(slot, ack):
                    self._state.let_go(slot)
            answer = await self._request(group, batch)
        for slot, result in zip(batch, answer.results, strict=False):
            if not _is_refilled(slot, batch[slot]):
                self._state.let_go(slot)
            self._on_result(slot, result)
        if answer.jobs:
            self._state.local_queue.note_round_trip(now_ms() - start)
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

        reservation = None
        if state.may_fetch():
            reservation = state.local_queue.reserve(now_ms(), prefetch=not state.suspects.current)
        poll = None
        if reservation:
            poll = poll_body_of(reservation, state.lease_seconds) | {"consumer": consumer_name()}
        messages = [slot.message for slot in batch]
        answer = await self._acks.send(group, list(batch.values()), messages, poll, may_repeat)
        if reservation:
            state.local_queue.close(reservation, answer.jobs[0]["queue"] if answer.jobs else None)
        return answer


def _is_refilled(slot: Slot, ack: Ack) -> bool:
    """Whether a job's own ack may refill its room.

    An ordered partition still needs the room. A job that is given back must reach the broker
    before later ones are requested.
    """
    return not slot.later and "unstarted" not in ack
