"""Fetches jobs for a fixed number of slots, runs them and acks them. app/clients/README.md explains the requests.

Only `work` and `healthy` run in the caller's threads. All else runs in the request loop.
"""

import asyncio
import contextvars
import math
import os
import time
from collections.abc import Callable, Coroutine, Iterator
from contextlib import closing
from typing import Any

from .._client.groups import Groups
from .._client.queues import Queues
from .._errors import log, worker_logger
from .._execution.attempt import Attempt, Outcome
from .._execution.loops import HandlerLoop, start_request_loop
from .._http.broker import POLL_SECONDS, Broker, backoff_seconds
from .._types import Handlers
from .acks import Ack, Acks, Message, ack_of
from .demand import Ask, Demand
from .heartbeat import Heartbeat
from .leases import Leases
from .reports import Reports
from .slot import Lease, Slot
from .source import Source
from .suspects import suspects_of
from .turns import Turns
from .work_options import QueueWork, WorkOptions, records_of

ACK_REQUESTS = 2  # While this many are open, further acks gather into one.
PREPARATIONS = 4  # Of queues, at a time.
GATHER_SECONDS = 0.001  # Lets the rest of a batch of quick jobs finish, so that they share an ack.
GATHER_ROUNDS = 20  # While jobs are on their way to or from another thread.
LAST_POLL_SECONDS = 0.25  # A stop waits this long for an answer that may be on its way.
PARTIAL_POLL_SECONDS = (
    0.25  # The wait of a poll that leaves a queue out. Ending one early could lose its answer.
)
EMPTY_POLL_SECONDS = (
    0.5  # The least time for an empty poll, which a broker in maintenance answers at once.
)
IDLE_POLL_SECONDS = 1  # A long poll that breaks later than this may have met a balancer's limit.
CLEANUP_SECONDS = 2  # After the grace, for the last acks and for handlers that were told to stop.
CHECK_SECONDS = 0.1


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
    ) -> None:
        self._new_attempt = new_attempt
        records = records_of(handlers)
        self._options, self._stop_requests = options, stop_requests
        self._concurrency, self._lease_seconds = (
            int(options.concurrency),
            math.ceil(options.lease_seconds),
        )
        self._context = contextvars.copy_context()
        self._context.run(worker_logger.set, options.logger)
        self._handler_loop = self._context.run(HandlerLoop, contain=options.contain)
        self._broker = broker.with_mode(blocks=False)
        self._broker.token_loop = self._handler_loop.loop
        self._queues, self._groups, self._acks = (
            Queues(self._broker),
            Groups(self._broker, group),
            Acks(self._broker),
        )
        sources = [Source(record, self._queues) for record in records]
        self._sources = {source.work.queue: source for source in sources}
        self._prepared: list[dict[str, str]] = []
        self._demand, self._turns = (
            Demand(sources, self._concurrency),
            Turns(sources, self._concurrency, self._begin),
        )
        self._reports = Reports(options.on_error, self._handler_loop, self._spawn)
        self._slots: set[Slot] = set()  # Until the ack is answered.
        self._interrupted: set[Slot] = (
            set()
        )  # Jobs that have an outcome, although their handler has not ended.
        self._finished: dict[str, list[tuple[Slot, Ack]]] = {}  # By group.
        self._leases = Leases(self._broker, self._lease_seconds, self._slots, self._spawn)
        self._suspects = suspects_of(os.getpid())
        self._ack_requests = asyncio.Semaphore(ACK_REQUESTS)
        self._changed = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()
        self._started = self._can_poll = self._stopping = self._grace_is_over = False
        self._heartbeat = Heartbeat(
            self._broker,
            self._prepared,
            self._concurrency,
            lambda: [slot.lease.id for slot in self._slots],
        )

    async def work(self) -> None:
        """The first request to stop drains the worker, as a cancel of its task does. The second gives running jobs back."""
        with closing(self._handler_loop):
            requests = asyncio.wrap_future(self._context.run(start_request_loop, self._serve()))
            try:
                await self._handler_loop.wait_for(requests)
            finally:
                self._stopping = True
                await self._handler_loop.wait_for(requests)

    def healthy(self) -> bool:
        return (
            self._can_poll
            and not self._is_stopping()
            and not self._acks.repeating
            and self._leases.are_sound()
            and len(self._prepared) == len(self._sources)
            and len(self._hung()) < self._concurrency
            and not self._loop_is_stuck()
            and not self._heartbeat.sees_outage
        )

    def _is_stopping(self) -> bool:
        return self._stopping or self._stop_requests() > 0 or self._handler_loop.is_closing()

    def _loop_is_stuck(self) -> bool:
        return time.monotonic() - self._handler_loop.seen_at > self._lease_seconds

    def _may_fetch(self) -> bool:
        return not (
            self._is_stopping() or self._suspects.pauses_fetching() or self._loop_is_stuck()
        )

    def _hung(self) -> set[Slot]:
        return self._interrupted if self._options.hold_slots else set()

    def _spawn(self, call: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(call)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def _until(self, condition: Callable[[], object], deadline: float = math.inf) -> None:
        while not condition() and time.monotonic() < deadline:
            self._changed.clear()
            await self._changed.wait()

    async def _serve(self) -> None:
        polls, grace = self._spawn(self._poll()), self._options.grace_seconds
        preparing = self._spawn(self._prepare_all())
        self._spawn(self._leases.renew_for_ever())
        self._spawn(self._watch())
        try:
            await self._until(self._is_stopping)
            self._stopping = True
            preparing.cancel()
            self._turns.give_back(only_late=False)
            deadline = math.inf if grace is None else time.monotonic() + grace
            await asyncio.wait([polls], timeout=LAST_POLL_SECONDS)
            polls.cancel()
            await self._until(
                lambda: (
                    not self._slots or self._stop_requests() > 1 or self._handler_loop.is_closing()
                ),
                deadline,
            )
            self._grace_is_over = True
            for slot in self._slots:
                slot.give_back()
            await self._until(
                lambda: (
                    not (
                        self._slots
                        or self._interrupted
                        or self._leases.unlogged_losses
                        or self._reports.pending
                    )
                ),
                time.monotonic() + CLEANUP_SECONDS,
            )
            for slot in self._slots:
                _warn_of_ack(slot, "the worker has stopped without an answer")
        finally:
            for task in self._tasks:
                task.cancel()
            for slot in self._slots:
                self._suspects.remove(slot)
        await self._heartbeat.say_goodbye()

    async def _watch(self) -> None:
        """Notices what changes with time alone, or in other threads."""
        while True:
            await asyncio.sleep(CHECK_SECONDS)
            self._turns.give_back(only_late=True)
            for slot in self._slots:
                self._leases.check(slot)
                if slot.started_at is None and self._loop_is_stuck():
                    slot.give_back()
            self._changed.set()

    async def _prepare_all(self) -> None:
        """A task that cannot be prepared holds up no other. Handlers by queue start together, which keeps their priorities."""
        unprepared, failures = list(self._sources.values()), 0
        while unprepared:
            problems: dict[str, list[str]] = {}
            rest = iter(unprepared)
            await asyncio.gather(*(self._prepare(rest, problems) for _ in range(PREPARATIONS)))
            self._prepared[:] = [
                {"queue": queue, "consumerGroup": each.group}
                for queue, each in self._sources.items()
                if each.group
            ]
            for problem, queues in problems.items():
                log.warning(
                    "The worker cannot poll, and will try again: %s (for %s)",
                    problem,
                    ", ".join(queues),
                )
            unprepared = [source for source in unprepared if source.group is None]
            if (
                not self._started
                and self._prepared
                and all(source.work.prepare for source in unprepared)
            ):
                self._started = True
                self._spawn(self._heartbeat.run(self._is_stopping))
            self._changed.set()
            await asyncio.sleep(backoff_seconds(failures))
            failures += 1

    async def _prepare(self, sources: Iterator[Source], problems: dict[str, list[str]]) -> None:
        for source in sources:
            try:
                if source.work.prepare:
                    await source.work.prepare(self._broker)
                await self._queues.prepare(source.work.queue)
                source.group = await self._groups.choose(source.work.queue)
            except Exception as error:
                problems.setdefault(str(error), []).append(source.work.queue)

    async def _poll(self) -> None:
        """A short poll comes first and after each error, because only an answer shows that the broker can be reached."""
        failures, probes = 0, True
        while not self._stopping:
            waits = False
            try:
                await self._until(
                    lambda: (
                        self._stopping
                        or (self._started and self._may_fetch() and self._demand.has_room())
                    )
                )
                if self._stopping:
                    return
                start, waits = time.monotonic(), not (probes or self._suspects.current)
                ask = self._demand.ask(ahead=False)
                seconds = PARTIAL_POLL_SECONDS if len(ask) < len(self._sources) else POLL_SECONDS
                is_empty = not await self._fetch(ask, int(seconds * 1000) if waits else 1)
                if is_empty and not probes:
                    await asyncio.sleep(start + min(seconds, EMPTY_POLL_SECONDS) - time.monotonic())
                if not (is_empty and probes):  # A gateway may refuse only long polls.
                    failures = 0
                probes = False
            except Exception as error:
                probes = True
                if (
                    waits
                    and time.monotonic() - start >= IDLE_POLL_SECONDS
                    and not isinstance(error, TimeoutError)
                ):
                    failures = 0
                    continue
                self._can_poll = False
                log.warning("The worker cannot poll, and will try again: %s", error)
                await asyncio.sleep(backoff_seconds(failures))
                failures += 1

    async def _fetch(self, ask: Ask, timeout_ms: int) -> bool:
        with self._demand.reserving(ask):
            answer = await self._broker.request(
                "POST", f"pop/queues?wait=true&timeout={timeout_ms}", self._list_for(ask)
            )
        self._receive(messages := answer["messages"] if answer else [])
        return bool(messages)

    def _list_for(self, ask: Ask) -> object:
        return {
            "queues": [
                {
                    "queue": source.work.queue,
                    "consumerGroup": source.group,
                    "batch": jobs,
                    "partitions": jobs,
                    "leaseSeconds": self._lease_seconds,
                    "batchRetries": True,
                }
                for source, jobs in ask.items()
            ]
        }

    def _receive(self, messages: list[Message]) -> None:
        """Each job has a partitionId of its own. Messages that share one run in order."""
        self._can_poll = True
        if not messages:
            return
        source = self._sources[messages[0]["queue"]]
        size = source.note_answer(messages)
        leases = {
            id: Lease(id, time.monotonic() + self._lease_seconds)
            for id in {message["leaseId"] for message in messages}
        }
        partitions: dict[str, list[Message]] = {}
        for message in messages:
            partitions.setdefault(message["partitionId"], []).append(message)
        for first, *later in partitions.values():
            self._start(
                Slot(source, first, later, leases[first["leaseId"]], len(messages) == 1, size)
            )

    def _start(self, slot: Slot) -> None:
        self._slots.add(slot)
        slot.source.held += 1
        slot.source.held_bytes += slot.size
        slot.outcome.add_done_callback(lambda _: self._finish(slot))
        if (
            self._stopping
        ):  # A job that arrives at the very end must not stay in the list of the process.
            return slot.give_back()
        self._suspects.admit(
            slot, self._queues.known_option(slot.message["queue"], "maxDeliveries")
        )
        self._turns.take(slot)

    def _remove(self, slot: Slot) -> None:
        self._slots.remove(slot)
        self._suspects.remove(slot)

    def _begin(self, slot: Slot) -> None:
        slot.task = self._spawn(self._attempt(slot))
        self._time(slot)

    def _end_turn_after(self, task: asyncio.Task[None], slot: Slot) -> None:
        """For a handler that has outlasted its outcome."""

        def on_end(_: object) -> None:
            self._interrupted.remove(slot)
            if self._options.hold_slots:
                self._turns.end(slot)
                slot.let_go()
                self._changed.set()

        self._interrupted.add(slot)
        task.add_done_callback(on_end)
        if self._options.hold_slots:
            slot.holds += 1
            slot.source.streak = 0
        else:
            self._turns.end(slot)

    def _finish(self, slot: Slot) -> None:
        message, outcome = slot.message, slot.outcome.result()
        if slot.timer:
            slot.timer.cancel()
        if slot.task and slot.attempt and not slot.task.done():
            if slot.attempt.ends_when_stopped:
                return slot.task.add_done_callback(lambda _: self._finish(slot))
            self._end_turn_after(slot.task, slot)
        elif slot.task:
            self._turns.end(slot)
        if self._handler_loop.is_closing() and slot.started_at and outcome == Outcome("retry"):
            return self._remove(
                slot
            )  # The job may have ended the loop. As after a crash, its lease must expire to count that.
        finished = self._finished.setdefault(message["consumerGroup"], [])
        finished.append((slot, ack_of(message, outcome)))
        if len(finished) == 1:
            self._spawn(self._ack(message["consumerGroup"]))
        if (error := outcome.take_error()) is not None and slot.attempt:
            self._reports.failure(slot.attempt._job, error)

    def _time(self, slot: Slot) -> None:
        """The timeout counts from the handler's start, which a blocked loop can delay."""
        limit = slot.source.work.timeout_seconds or self._options.timeout_seconds
        if (
            left := limit if slot.started_at is None else slot.started_at + limit - time.monotonic()
        ) > 0:
            slot.timer = asyncio.get_running_loop().call_later(left, self._time, slot)
        else:
            late = f"the job ran longer than timeout_seconds, {limit}"
            slot.interrupt(Outcome("failed", error=TimeoutError(late)), late)

    async def _attempt(self, slot: Slot) -> None:
        if slot is self._suspects.current:
            await self._until(
                lambda: (
                    self._stopping
                    or not (self._demand.is_fetching() or self._suspects.endangers_others())
                )
            )
        last = not slot.outcome.done() and await self._queues.is_last_attempt(slot.message)
        self._leases.check(slot)
        if self._is_stopping() or slot.outcome.done():
            return slot.give_back()
        slot.attempt = self._new_attempt(self._broker, slot.message, slot.source.work.handler, last)
        try:
            outcome = await slot.attempt.run(self._handler_loop)
        except RuntimeError as error:  # The process has no thread left.
            log.warning(
                "The job %s of %s cannot start, and is given back: %s",
                slot.message["transactionId"],
                slot.message["queue"],
                error,
            )
            return slot.give_back(delay_seconds=1)
        self._leases.check(slot)
        # A handler that was told to stop may have returned with its work half done.
        if slot.attempt.stop_reason:
            outcome.take_error()
            outcome = Outcome("retry")
        slot.end(outcome)

    async def _gather(self, finished: list[tuple[Slot, Ack]]) -> None:
        for _ in range(GATHER_ROUNDS if len(finished) < len(self._slots) else 0):
            await asyncio.sleep(GATHER_SECONDS)
            if not any(slot.is_between_threads for slot in self._turns.running):
                break
        await asyncio.sleep(0)  # An outcome takes one turn to become an ack.

    async def _ack(self, group: str) -> None:
        start = time.monotonic()
        await self._gather(self._finished[group])
        async with self._ack_requests:
            finished = self._finished.pop(group)
            for slot, _ in finished:
                if not slot.later:
                    slot.let_go()
            ask = self._demand.ask(ahead=not self._suspects.current) if self._may_fetch() else {}
            deadline = time.monotonic() + self._lease_seconds
            with self._demand.reserving(ask):
                results, messages = await self._acks.send(
                    group,
                    [ack for _, ack in finished],
                    [slot.message for slot, _ in finished],
                    self._list_for(ask) if ask else None,
                    lambda: not self._grace_is_over and time.monotonic() < deadline,
                )
        for (slot, _), result in zip(finished, results):
            self._remove(slot)
            if slot.later:
                slot.let_go()
            if not result["success"]:
                _warn_of_ack(slot, result["error"])
            elif slot.later and not result["leaseReleased"]:
                self._start(
                    successor := Slot(
                        slot.source, slot.later[0], slot.later[1:], slot.lease, size=slot.size
                    )
                )
                if slot in self._hung():
                    successor.give_back()
        if messages:
            self._demand.note_round_trip(time.monotonic() - start)
            self._receive(messages)
        self._changed.set()


def _warn_of_ack(slot: Slot, reason: str) -> None:
    if not (slot.lost or (slot.attempt and slot.attempt.stop_reason)):
        log.warning(
            "The ack of the job %s of %s failed: %s",
            slot.message["transactionId"],
            slot.message["queue"],
            reason,
        )
