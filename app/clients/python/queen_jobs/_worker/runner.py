"""Takes each job of a worker from the wait for its turn, through its handler, to its ack."""

import asyncio
import time
from collections.abc import Callable

from .._client.queues import Queues
from .._errors import log
from .._execution.attempt import Attempt, Outcome
from .._types import Handler
from .ack_batches import AckBatches
from .acks import Message, ack_of
from .leases import Leases
from .reports import Reports
from .slot import Slot
from .state import State, now_ms

# A job gets a timer only this long before its timeout, because most end much earlier.
TIMER_SECONDS = 0.5


class Runner:
    def __init__(
        self,
        state: State,
        *,
        queues: Queues,
        leases: Leases,
        acks: AckBatches,
        reports: Reports,
        new_attempt: Callable[[Message, Handler, bool], Attempt],
    ) -> None:
        self._state = state
        self._queues = queues
        self._local_queue = state.local_queue
        self._leases = leases
        self._acks = acks
        self._reports = reports
        self._new_attempt = new_attempt
        self.running: dict[Slot, float] = {}  # With the start of each turn, in milliseconds.
        state.capacity.on_new_slot = self._use_new_slot

    def start(self, slot: Slot) -> None:
        """Whatever gives the job its outcome, `_finish` follows."""
        self._state.slots.add(slot)
        self._state.hold(slot)
        slot.outcome.add_done_callback(lambda _: self._finish(slot))
        if self._state.draining:
            slot.give_back()  # It must not stay among the suspects, which outlast this worker.
            return
        if slot.expiries:
            options = self._queues.known_options(
                slot.message["queue"], slot.message.get("consumerGroup")
            )
            self._state.suspects.admit(slot, options.get("maxDeliveries"))
        if not slot.outcome.done():
            self._local_queue.enqueue(slot, now_ms())
            self._start_next()

    def check_timeouts(self) -> None:
        """Must be called several times in TIMER_SECONDS."""
        for slot in self.running:
            if not slot.timer and not slot.outcome.done():
                self._check_timeout(slot)

    def _start_next(self) -> None:
        slot = self._local_queue.start()
        if slot:
            self.running[slot] = now_ms()
            slot.task = self._state.spawn(self._run(slot))
            self._check_timeout(slot)

    def _use_new_slot(self) -> None:
        self._start_next()
        self._state.notify()

    def _end_turn(self, slot: Slot) -> None:
        self._local_queue.finish(slot, self.running.pop(slot), now_ms())
        self._start_next()

    def _check_timeout(self, slot: Slot) -> None:
        """The timeout counts from the handler's start, which a blocked loop can delay."""
        limit = slot.source.work.timeout_seconds or self._state.options.timeout_seconds
        used = 0 if slot.started_at is None else time.monotonic() - slot.started_at
        if limit - used > TIMER_SECONDS:
            return
        if used < limit:
            loop = asyncio.get_running_loop()
            slot.timer = loop.call_later(limit - used, self._check_timeout, slot)
        else:
            reason = f"the job ran longer than timeout_seconds, {limit}"
            slot.interrupt(Outcome("failed", error=TimeoutError(reason)), reason)

    async def _run(self, slot: Slot) -> None:
        if slot is self._state.suspects.current:
            await self._isolate()
        is_last = not slot.outcome.done() and await self._queues.is_last_attempt(slot.message)
        self._leases.check(slot)
        if self._state.is_stopping() or slot.outcome.done():
            slot.give_back()
            return
        slot.attempt = self._new_attempt(slot.message, slot.source.work.handler, is_last)
        try:
            outcome = await slot.attempt.run(self._state.handler_loop)
        except RuntimeError as error:  # The process has no thread left.
            log.warning("The job %s cannot start, and is given back: %s", slot.name, error)
            slot.give_back(delay_seconds=1)
            return
        self._leases.check(slot)
        slot.end_with_handler(outcome)

    async def _isolate(self) -> None:
        """If the suspect kills the process, the leases of jobs on their way here expire too."""

        def is_alone() -> bool:
            return not (self._local_queue.is_fetching or self._state.suspects.endangers_others())

        await self._state.until(lambda: self._state.draining or is_alone())

    def _finish(self, slot: Slot) -> None:
        if slot.timer:
            slot.timer.cancel()
        if not slot.task:  # The job has had no turn.
            self._local_queue.withdraw(slot)
        elif slot.task.done() or not slot.attempt:
            self._end_turn(slot)
        elif slot.attempt.ends_when_stopped:
            slot.task.add_done_callback(lambda _: self._finish(slot))
            return
        else:
            self._leave_running(slot, slot.task)
        self._ack(slot, slot.outcome.result())

    def _leave_running(self, slot: Slot, task: asyncio.Task[None]) -> None:
        """With hold_slots, a handler that outlasts its outcome keeps the turn until it ends."""
        keeps_turn = self._state.options.hold_slots

        def on_end(_: object) -> None:
            self._state.interrupted.remove(slot)
            if keeps_turn:
                self._end_turn(slot)
                self._state.let_go(slot)
                self._state.notify()

        self._state.interrupted.add(slot)
        task.add_done_callback(on_end)
        if keeps_turn:
            self._state.hold(slot)
            self._local_queue.measure_again()
        else:
            self._end_turn(slot)

    def _ack(self, slot: Slot, outcome: Outcome) -> None:
        ran_at_shutdown = self._state.handler_loop.is_closing() and slot.started_at is not None
        if ran_at_shutdown and outcome == Outcome("retry"):
            # The job may have ended the loop. Its lease must expire, which counts as a crash.
            self._state.remove(slot)
            return
        if slot.attempt and slot.attempt.stack_at_timeout:
            outcome.error = TimeoutError(f"{outcome.error}\n{slot.attempt.stack_at_timeout}")
        ack = ack_of(slot.message, outcome)
        if outcome.status == "retry" and slot.started_at is None:
            ack["unstarted"] = True
        self._acks.add(slot, ack)
        error = outcome.take_error()
        if error is not None and slot.attempt:
            self._reports.failure(slot.attempt.job, error)
