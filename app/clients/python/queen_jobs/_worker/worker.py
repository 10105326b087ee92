"""Connects the parts of a worker, and starts and stops them.

A job comes from Polls or with the answer to an ack, gets a Slot, passes through the Runner, and
leaves through AckBatches. app/clients/README.md explains the requests.
Only `work` and `healthy` run in the caller's threads. All else runs in the request loop.
"""

import asyncio
import contextvars
import marshal
import math
import time
from collections.abc import Callable, Coroutine
from contextlib import closing
from functools import partial
from typing import Any

from .._client.groups import Groups
from .._client.queues import Queues
from .._errors import log, worker_logger
from .._execution.attempt import Attempt
from .._execution.loops import HandlerLoop, start_request_loop
from .._http.broker import Broker
from .._types import Handlers
from .ack_batches import AckBatches
from .acks import AckResult, Message
from .blocked_loop import BlockedLoop
from .capacity import Capacity
from .heartbeat import Description, Heartbeat
from .leases import Leases
from .polls import Polls
from .preparation import Preparation
from .reports import Reports
from .runner import Runner
from .slot import Lease, Slot
from .source import Source
from .state import State, now_ms
from .stuck import Stuck
from .work_options import QueueWork, WorkOptions, records_of

CLEANUP_SECONDS = 2  # After the grace, for the last acks and for handlers that were told to stop.
CHECK_SECONDS = 0.1

Serve = Callable[[], Coroutine[Any, Any, None]]
AroundServe = Callable[[Serve], Coroutine[Any, Any, None]]


class Worker:
    """Must be made in the event loop for its async handlers."""

    def __init__(
        self,
        broker: Broker,
        group: str | None,
        handlers: Handlers | list[QueueWork],
        options: WorkOptions,
        stop_requests: Callable[[], int],
        new_attempt: Callable[..., Attempt] = Attempt,
        capacity: Capacity | None = None,
    ) -> None:
        records = records_of(handlers)
        self._context = contextvars.copy_context()
        self._context.run(worker_logger.set, options.logger)
        handler_loop = self._context.run(HandlerLoop, contain=options.contain)
        broker = broker.in_background()
        broker.token_loop = handler_loop.loop
        if all(record.definition for record in records):
            broker.task = "plain"

        queues = Queues(broker)
        sources = [Source(record, queues, int(options.concurrency)) for record in records]
        state = State(options, sources, handler_loop, stop_requests, capacity)
        self._state = state
        self._sources = {source.queue: source for source in sources}
        self._stuck = Stuck(state, sources)
        self._reports = Reports(options.on_error, handler_loop, state.spawn)
        self._leases = Leases(broker, state.lease_seconds, state.slots, state.spawn)
        self._heartbeat = Heartbeat(broker, self._describe, self._answer_heartbeat)
        self._preparation = Preparation(
            broker, queues, Groups(broker, group), sources, self._heartbeat.worker_id
        )
        self._polls = Polls(
            broker,
            state,
            self._heartbeat,
            len(sources),
            self._receive,
            self._preparation.define_again,
        )
        self._acks = AckBatches(
            broker,
            state,
            expects_more=self._has_jobs_in_transit,
            on_result=self._remove,
            on_jobs=self._receive,
        )
        self._runner = Runner(
            state,
            queues=queues,
            leases=self._leases,
            acks=self._acks,
            reports=self._reports,
            new_attempt=partial(new_attempt, broker),
        )

    async def work(self, around: AroundServe | None = None) -> None:
        """Runs jobs until the worker has stopped.

        After the first request to stop, or a cancel of this call, it takes no more jobs and waits
        for the running ones. The second request gives them back, as the end of the grace does.
        `around` wraps all that runs in the request loop.
        """
        serving = around(self._serve) if around else self._serve()
        with closing(self._state.handler_loop) as handler_loop:
            requests = asyncio.wrap_future(self._context.run(start_request_loop, serving))
            try:
                await handler_loop.wait_for(requests)
            finally:
                self._state.draining = True
                await handler_loop.wait_for(requests)

    def healthy(self) -> bool:
        """Whether it can take and finish the jobs of all its queues. It makes no request."""
        state = self._state
        is_working = self._preparation.is_complete() and not state.is_stopping()
        reaches_broker = state.can_fetch and not self._heartbeat.sees_outage
        can_finish = self._leases.are_sound() and not self._acks.are_failing()
        can_start = not self._stuck.sources()
        return is_working and reaches_broker and can_finish and can_start

    async def _serve(self) -> None:
        state = self._state
        with closing(state):
            state.spawn(self._poll_until_stop())
            preparing = state.spawn(self._preparation.run(state.notify))
            state.spawn(self._leases.renew_for_ever())
            state.spawn(self._watch())
            await state.until(state.is_stopping)
            preparing.cancel()
            await self._drain()
            await self._give_back_all()
        await self._heartbeat.say_goodbye()

    async def _poll_until_stop(self) -> None:
        state = self._state
        await state.until(lambda: state.draining or self._preparation.allows_polls())
        if not state.draining:
            state.spawn(self._heartbeat.run())
            await self._polls.run()

    async def _watch(self) -> None:
        """Notices what changes with time alone, or in other threads."""
        blocked_loop = BlockedLoop(self._state)
        while True:
            await asyncio.sleep(CHECK_SECONDS)
            for slot in self._state.local_queue.take_overdue(now_ms()):
                slot.give_back()
            self._runner.check_timeouts()
            for slot in self._state.slots:
                self._leases.check(slot)
            blocked_loop.check()
            self._stuck.log_changes()
            self._state.notify()

    async def _drain(self) -> None:
        """Takes no more jobs, and waits for the running ones until the end of the grace."""
        state = self._state
        state.draining = True
        for slot in state.local_queue.take_waiting():
            slot.give_back()
        grace = state.options.grace_seconds
        deadline = math.inf if grace is None else time.monotonic() + grace
        state.spawn(self._polls.end())
        await state.until(lambda: not self._may_have_jobs() or state.must_stop_at_once(), deadline)

    async def _give_back_all(self) -> None:
        state = self._state
        state.grace_is_over = True
        for slot in state.slots:
            slot.give_back()
        seconds = state.options.interrupt_seconds + CLEANUP_SECONDS
        await state.until(self._is_idle, time.monotonic() + seconds)
        for slot in state.slots:
            _warn_of_ack(slot, "the worker has stopped without an answer")
        if self._polls.is_open:
            log.warning(
                "The worker has stopped without the answer to a poll; any jobs in it stay leased"
            )

    def _may_have_jobs(self) -> bool:
        return bool(self._state.slots) or self._polls.is_open

    def _is_idle(self) -> bool:
        has_jobs = self._may_have_jobs() or self._state.interrupted
        has_reports = self._leases.unlogged_losses or self._reports.pending
        return not (has_jobs or has_reports)

    def _has_jobs_in_transit(self) -> bool:
        return any(slot.is_in_transit for slot in self._runner.running)

    def _answer_heartbeat(self, wanted: list[str] | None) -> None:
        if not self._state.is_stopping():
            self._state.spawn(self._preparation.answer_heartbeat(wanted))
        self._state.notify()

    def _describe(self) -> Description:
        prepared = [source for source in self._sources.values() if source.group]
        stuck = set(self._stuck.sources())
        return Description(
            queues=[
                {"queue": source.queue, "consumerGroup": source.group, "stuck": source in stuck}
                for source in prepared
            ],
            concurrency=self._state.concurrency,
            leases=[slot.lease.id for slot in self._state.slots],
            stopping=self._state.is_stopping(),
        )

    def _receive(self, messages: list[Message]) -> None:
        """Takes the messages of one queue, or none."""
        self._state.can_fetch = True
        if not messages:
            return
        source = self._sources[messages[0]["queue"]]
        # marshal gives about the size of JSON, in much less time.
        size = len(marshal.dumps(messages)) // len(messages) if source.work.fetch_ahead else 1
        deadline = time.monotonic() + self._state.lease_seconds
        lease_ids = {message["leaseId"] for message in messages}
        leases = {lease_id: Lease(lease_id, deadline) for lease_id in lease_ids}
        alone = len(messages) == 1
        is_redelivery = messages[0]["deliveryAttempt"] > 1
        slots = [
            Slot(source, first, later, leases[first["leaseId"]], alone, is_redelivery, size)
            for first, *later in _by_partition(messages)
        ]
        self._state.local_queue.note_answer(slots[0], now_ms())
        for slot in slots:
            self._runner.start(slot)

    def _remove(self, slot: Slot, result: AckResult) -> None:
        """Forgets a job whose ack is answered, and starts the next message of its partition."""
        self._state.remove(slot)
        if not result["success"]:
            _warn_of_ack(slot, result["error"])
        elif slot.later and not result["leaseReleased"]:
            successor = Slot(
                slot.source, slot.later[0], slot.later[1:], slot.lease, bytes=slot.bytes
            )
            self._runner.start(successor)
            if slot in self._state.hung():
                successor.give_back()


def _by_partition(messages: list[Message]) -> list[list[Message]]:
    """Each job has a partitionId of its own. Messages that share one must run in order."""
    partitions: dict[str, list[Message]] = {}
    for message in messages:
        partitions.setdefault(message["partitionId"], []).append(message)
    return list(partitions.values())


def _warn_of_ack(slot: Slot, reason: str) -> None:
    was_stopped = slot.lost or (slot.attempt and slot.attempt.stop_reason)
    if not was_stopped:
        log.warning("The ack of the job %s failed: %s", slot.name, reason)
