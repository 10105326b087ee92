"""Keeps polls open while a worker has free slots.

An answer has the jobs of only one queue. So while several queues deliver, as many polls share the
slots, and a push usually finds one open.
"""

import asyncio
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable
from urllib.parse import quote

from .._errors import QueenError, is_queue_missing, log
from .._http.broker import POLL_SECONDS, Broker, backoff_seconds
from .acks import Message
from .heartbeat import Heartbeat, consumer_name
from .local_queue import Reservation
from .state import State, now_ms

MAX_POLLS = 4
# A queue counts as delivering for this long after a poll has brought its jobs.
DELIVERING_MS = 100
SHORT_POLL_SECONDS = 0.001
# The wait of a poll that leaves out queues or slots. Ending it early could lose its answer.
PARTIAL_POLL_SECONDS = 0.25
# The wait of a poll while heartbeats fail, because a stop must then wait it out.
UNENDABLE_POLL_SECONDS = 2
# How long a probe waits for the first heartbeat, whose answer decides the next poll's wait.
FIRST_HEARTBEAT_SECONDS = 2
# The least time for an empty poll, which a broker in maintenance answers at once.
EMPTY_POLL_SECONDS = 0.5
# A long poll that breaks after this time may only have been idle too long for a balancer.
CUT_POLL_SECONDS = 1


def poll_body_of(reservation: Reservation, lease_seconds: int) -> dict[str, object]:
    """The body of a poll, and the `next` of an ack."""
    queues = [
        {
            "queue": source.queue,
            "consumerGroup": source.group,
            "batch": jobs,
            "partitions": jobs,
            "leaseSeconds": lease_seconds,
            "batchRetries": True,
        }
        for source, jobs in reservation.entries.items()
    ]
    return {"queues": queues}


def _is_too_many_polls(error: Exception) -> bool:
    return isinstance(error, QueenError) and error.answer.get("code") == "too_many_polls"


class Polls:
    def __init__(
        self,
        broker: Broker,
        state: State,
        heartbeat: Heartbeat,
        queue_count: int,
        on_answer: Callable[[list[Message]], None],
        define_again: Callable[[], Awaitable[None]],
    ) -> None:
        self._broker = broker
        self._state = state
        self._heartbeat = heartbeat
        self._queue_count = queue_count
        self._on_answer = on_answer
        self._define_again = define_again
        self._polls: set[asyncio.Task[None]] = set()  # Each includes the pause after it.
        self._open_requests = 0
        # The queue and the time of the latest answers with jobs.
        self._answers: deque[tuple[str, float]] = deque(maxlen=MAX_POLLS)
        self._failures = 0
        # A probe is a short poll. One comes first and after each error, because a long poll shows
        # only at its end that it works.
        self._probing = True
        # Whether the tenant has ever reached its limit of polls. One poll must then be enough.
        self._is_limited = False

    @property
    def is_open(self) -> bool:
        return self._open_requests > 0

    async def run(self) -> None:
        """Returns when the worker stops."""
        while not self._state.draining:
            await self._state.until(lambda: self._state.draining or self._try_to_open())

    async def end(self) -> None:
        """Has the broker end the open polls, and waits for their answers.

        A hang-up would leave the jobs in an answer leased. A heartbeat may fail or overtake a poll,
        so it is repeated.
        """
        tries = 0
        while self.is_open:
            await self._heartbeat.announce_stop()
            await asyncio.sleep(backoff_seconds(tries))
            tries += 1

    def _try_to_open(self) -> bool:
        """Returns whether it has opened a poll."""
        state = self._state
        now = now_ms()
        wanted = self._wanted_polls(now)
        if len(self._polls) >= wanted or not state.may_fetch():
            return False
        max_slots = math.ceil(state.concurrency / wanted)
        reservation = state.local_queue.reserve(now, prefetch=False, max_slots=max_slots)
        if not reservation:
            return False

        is_one_of_several = wanted > 1
        is_partial = is_one_of_several or len(reservation.entries) < self._queue_count
        seconds = PARTIAL_POLL_SECONDS if is_partial else self._longest_wait_seconds()
        self._open_requests += 1  # Here, or a stop could miss a task that has not started.
        poll = state.spawn(self._poll_and_pause(reservation, seconds, is_one_of_several))
        self._polls.add(poll)
        poll.add_done_callback(self._forget)
        return True

    def _forget(self, poll: asyncio.Task[None]) -> None:
        self._polls.remove(poll)
        self._state.notify()

    def _longest_wait_seconds(self) -> float:
        return POLL_SECONDS if self._heartbeat.is_accepted else UNENDABLE_POLL_SECONDS

    async def _await_first_heartbeat(self) -> None:
        deadline = time.monotonic() + FIRST_HEARTBEAT_SECONDS
        await self._state.until(lambda: self._heartbeat.is_accepted is not None, deadline)

    def _wanted_polls(self, now: float) -> int:
        if self._probing or self._is_limited:
            return 1
        delivering = {queue for queue, at in self._answers if now - at < DELIVERING_MS}
        return max(len(delivering), 1)

    async def _poll_and_pause(
        self, reservation: Reservation, seconds: float, is_one_of_several: bool
    ) -> None:
        start = time.monotonic()
        is_probe = self._probing
        is_long = not is_probe and not self._state.suspects.current
        try:
            got_jobs = await self._poll(reservation, seconds if is_long else SHORT_POLL_SECONDS)
        except Exception as error:
            if _is_too_many_polls(error):
                self._is_limited = True
                if is_one_of_several:
                    return
            is_known_failure = self._probing and not is_probe  # Another poll has failed first.
            if is_known_failure or self._state.draining:
                return
            was_idle = is_long and time.monotonic() - start >= CUT_POLL_SECONDS
            await self._recover(error, was_idle)
            return
        if is_probe:
            await self._await_first_heartbeat()
        self._probing = False
        if is_probe and not got_jobs:
            return  # This does not end the backoff: a gateway may refuse only long polls.
        self._failures = 0
        if not got_jobs:
            earliest_end = start + min(seconds, EMPTY_POLL_SECONDS)
            await asyncio.sleep(earliest_end - time.monotonic())

    async def _poll(self, reservation: Reservation, seconds: float) -> bool:
        """Returns whether jobs came."""
        names = f"consumer={quote(consumer_name())}&workerId={self._heartbeat.worker_id}"
        path = f"pop/queues?wait=true&{names}&timeout={round(seconds * 1000)}"
        body = poll_body_of(reservation, self._state.lease_seconds)
        messages: list[Message] = []
        try:
            answer = await self._broker.request("POST", path, body)
            messages = answer["messages"] if answer else []
        finally:
            queue = messages[0]["queue"] if messages else None
            self._state.local_queue.close(reservation, queue)
            self._open_requests -= 1
            if self._state.draining:
                self._state.notify()
        self._on_answer(messages)
        if queue:
            self._answers.append((queue, now_ms()))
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
