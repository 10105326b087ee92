"""Fetches jobs for a fixed number of slots, runs them and keeps their leases. app/clients/README.md explains the requests."""
import asyncio
import math
import time
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, field
from typing import Any

from ._acks import Ack, Message, ack_of, send_acks
from ._attempt import LEASE_LOST, Attempt, Handlers, Outcome
from ._broker import POLL_SECONDS, Broker, backoff_seconds
from ._errors import log
from ._groups import Groups
from ._heartbeat import Heartbeat
from ._input import check_handlers, check_range, path_of
from ._queues import Queues

ACK_REQUESTS = 2  # While this many are open, further acks gather into one.
GATHER_SECONDS = 0.001  # Lets the other threads of a batch of quick jobs finish, so that they share an ack.
RENEWALS_PER_LEASE = 6  # A renewal also finds cancelled jobs.
LAST_POLL_SECONDS = 0.25  # A stop waits this long for an answer that may be on its way.
EMPTY_POLL_SECONDS = 0.5  # The least time for an empty poll, which a broker in maintenance answers at once.
STOP_CHECK_SECONDS = 0.1
MAX_SECONDS = 2_000_000


@dataclass(eq=False)
class Slot:
    message: Message
    later: list[Message]  # The next messages of an ordered partition.
    attempt: Attempt | None = None
    outcome: asyncio.Future[Outcome] = field(default_factory=asyncio.Future)

    def end(self, outcome: Outcome, stop_reason: str | None = None) -> None:
        if self.attempt and stop_reason:
            self.attempt.stop(stop_reason)
        if not self.outcome.done():
            self.outcome.set_result(outcome)

    def give_back(self) -> None:
        self.end(Outcome("retry"), "the worker is stopping")


class Worker:
    def __init__(self, broker: Broker, group: str | None, handlers: Handlers,
                 concurrency: int, timeout_seconds: float, grace_seconds: float | None, lease_seconds: float) -> None:
        self._grace_seconds = MAX_SECONDS if grace_seconds is None else grace_seconds
        check_handlers(handlers)
        check_range("concurrency", concurrency, 1, 1000)
        check_range("timeout_seconds", timeout_seconds, 0.001, MAX_SECONDS)
        check_range("grace_seconds", self._grace_seconds, 0, MAX_SECONDS)
        check_range("lease_seconds", lease_seconds, 1, MAX_SECONDS)
        self._broker = broker.with_mode(blocks=False)
        self._queues, self._groups = Queues(self._broker), Groups(self._broker, group)
        self._handlers = dict(handlers)
        self._concurrency, self._timeout_seconds, self._lease_seconds = int(concurrency), timeout_seconds, math.ceil(lease_seconds)
        self._sources: list[dict[str, str]] = []
        self._slots: set[Slot] = set()  # Taken until the ack is answered.
        self._finished: dict[str, list[tuple[Slot, Ack]]] = {}  # By group.
        self._ack_requests = asyncio.Semaphore(ACK_REQUESTS)
        self._slot_freed = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()
        self._stopping = self._grace_is_over = False
        self._heartbeat = Heartbeat(self._broker, self._sources, self._concurrency,
                                    lambda: [slot.message["leaseId"] for slot in self._slots])

    async def work(self, stop_requests: Callable[[], int]) -> None:
        """The first request to stop drains the worker, as a cancel of its task does. The second gives running jobs back."""
        polls, renewals = self._spawn(self._poll()), self._spawn(self._renew_all())
        try:
            while not stop_requests():
                await asyncio.sleep(STOP_CHECK_SECONDS)
        finally:
            self._stopping = True
            deadline = time.monotonic() + self._grace_seconds
            try:
                await asyncio.wait([polls], timeout=LAST_POLL_SECONDS)
                polls.cancel()
                while self._slots and not renewals.done():  # A loop that shuts down cancels every task.
                    self._grace_is_over = stop_requests() > 1 or time.monotonic() >= deadline
                    for slot in self._slots if self._grace_is_over else ():
                        slot.give_back()
                    await asyncio.sleep(STOP_CHECK_SECONDS)
                await self._heartbeat.say_goodbye()
            finally:
                for task in self._tasks:
                    task.cancel()

    def _spawn(self, call: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(call)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def _poll(self) -> None:
        failures = 0
        while not self._stopping:
            try:
                self._slot_freed.clear()
                await (self._fetch() if len(self._slots) < self._concurrency else self._slot_freed.wait())
                failures = 0
            except Exception as error:
                log.warning("The worker cannot poll, and will try again: %s", error)
                await asyncio.sleep(backoff_seconds(failures))
                failures += 1

    async def _fetch(self) -> None:
        for queue in list(self._handlers)[len(self._sources):]:
            await self._queues.prepare(queue)
            self._sources.append({"queue": queue, "consumerGroup": await self._groups.choose(queue)})
            if self._stopping:
                return
            if len(self._sources) == len(self._handlers):
                self._spawn(self._heartbeat.run(lambda: self._stopping))
        start = time.monotonic()
        answer = await self._broker.request("POST", f"pop/queues?wait=true&timeout={POLL_SECONDS * 1000}",
                                            self._list_for(self._concurrency - len(self._slots)))
        if answer and answer["messages"]:
            self._start(answer["messages"])
        else:
            await asyncio.sleep(start + EMPTY_POLL_SECONDS - time.monotonic())

    def _list_for(self, slots: int) -> object:
        return {"queues": [{**source, "batch": slots, "partitions": slots, "leaseSeconds": self._lease_seconds, "batchRetries": True}
                           for source in self._sources]}

    def _start(self, messages: list[Message]) -> None:
        """Each job has a partitionId of its own. Messages that share one run in order."""
        partitions: dict[str, list[Message]] = {}
        for message in messages:
            partitions.setdefault(message["partitionId"], []).append(message)
        for message, *later in partitions.values():
            self._slots.add(slot := Slot(message, later))
            self._spawn(self._run(slot))

    async def _attempt(self, slot: Slot) -> None:
        last = await self._queues.is_last_attempt(slot.message)
        if self._stopping or slot.outcome.done():
            return slot.give_back()
        slot.attempt = Attempt(self._broker, slot.message, self._handlers[slot.message["queue"]], last)
        outcome = await slot.attempt.run()
        # A handler that was told to stop may have returned with its work half done.
        slot.end(Outcome("retry") if slot.attempt.stop_reason else outcome)

    async def _run(self, slot: Slot) -> None:
        message, late = slot.message, f"the job ran longer than timeout_seconds, {self._timeout_seconds}"
        timer = asyncio.get_running_loop().call_later(self._timeout_seconds, slot.end, Outcome("failed", error=TimeoutError(late)), late)
        self._spawn(self._attempt(slot))
        outcome = await slot.outcome
        timer.cancel()
        if message["consumerGroup"] not in self._finished:
            self._spawn(self._ack(message["consumerGroup"]))
        self._finished.setdefault(message["consumerGroup"], []).append((slot, ack_of(message, outcome)))
        if outcome.error is not None:
            log.error("The job %s of %s failed in attempt %d", message["transactionId"], message["queue"], message["deliveryAttempt"],
                      exc_info=outcome.error)

    async def _ack(self, group: str) -> None:
        if len(self._finished[group]) < len(self._slots):
            await asyncio.sleep(GATHER_SECONDS)
        async with self._ack_requests:
            finished = self._finished.pop(group)
            free = 0 if self._stopping else sum(not slot.later for slot, _ in finished)
            deadline = time.monotonic() + self._lease_seconds
            answer = await send_acks(self._broker, group, [ack for _, ack in finished], [slot.message for slot, _ in finished],
                                     self._list_for(free) if free else None,
                                     lambda: not self._grace_is_over and time.monotonic() < deadline)
        for (slot, ack), result in zip(finished, answer["results"]):
            self._slots.remove(slot)
            if result["success"] and not result["leaseReleased"]:
                self._start(slot.later)
            if not result["success"] and not (slot.attempt and slot.attempt.stop_reason):
                log.warning("The ack of the job %s of %s failed: %s", ack["transactionId"], slot.message["queue"], result["error"])
        self._start(answer["next"]["messages"] if answer.get("next") else [])
        self._slot_freed.set()

    async def _renew_all(self) -> None:
        while True:
            await asyncio.sleep(self._lease_seconds / RENEWALS_PER_LEASE)
            for lease in {slot.message["leaseId"] for slot in self._slots}:
                self._spawn(self._renew(lease))

    async def _renew(self, lease: str) -> None:
        try:
            answer = await self._broker.request("POST", f"{path_of('lease', lease)}/extend", {"seconds": self._lease_seconds})
        except Exception as error:
            return log.warning("The worker cannot renew a lease, and will try again: %s", error)
        for slot in self._slots:
            if slot.attempt and slot.message["leaseId"] == lease:
                is_job = "jobs" in answer and slot.message["partition"] == "Default"
                if not answer["success"] or (is_job and slot.message["partitionId"] not in answer["jobs"]):
                    slot.attempt.stop(LEASE_LOST)
