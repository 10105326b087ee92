"""A job in the worker, from its arrival until its ack is answered."""

import asyncio
import time
from dataclasses import dataclass, field

from .._execution.attempt import Attempt, Outcome
from .acks import Message
from .source import Source


@dataclass(eq=False)
class Lease:
    id: str
    deadline: float  # On this process's monotonic clock.
    # Whether its last renewal ended in an error, or its deadline has passed since.
    failing: bool = False


@dataclass(eq=False, slots=True)
class Slot:
    source: Source
    message: Message
    later: list[Message]  # The next messages of an ordered partition.
    lease: Lease
    alone: bool = False  # Whether it has its lease to itself, so that a crash counts against it.
    is_redelivery: bool = False
    bytes: int = 0  # Its share of the answer's bytes.
    holds: int = 0  # It is in the local queue until both its ack and a hung handler let go.
    task: asyncio.Task[None] | None = None  # From the start of its turn.
    timer: asyncio.TimerHandle | None = None
    attempt: Attempt | None = None
    lost: bool = False  # Whether the job was cancelled, or has lost its lease.
    has_blocked_loop: bool = False  # Then it stays, because it would block the next worker too.
    arrived_at: float = field(default_factory=lambda: time.monotonic())  # Tests replace the clock.
    outcome: asyncio.Future[Outcome] = field(default_factory=asyncio.Future)

    @property
    def name(self) -> str:
        """For the log."""
        return f"{self.message['transactionId']} of {self.message['queue']}"

    @property
    def started_at(self) -> float | None:
        return self.attempt.started_at if self.attempt else None

    @property
    def expiries(self) -> int:
        return self.message.get("leaseExpiries") or 0

    @property
    def is_unfinished(self) -> bool:
        handler_has_ended = self.attempt is not None and self.attempt.ended
        return not (self.outcome.done() or handler_has_ended)

    @property
    def is_in_transit(self) -> bool:
        """Whether a job with a turn is on its way to its handler, or its outcome is coming back."""
        if self.attempt is None:
            return True
        return self.attempt.ended if self.outcome.done() else self.attempt.is_in_transit()

    def end(self, outcome: Outcome) -> None:
        if not self.outcome.done():
            self.outcome.set_result(outcome)

    def end_with_handler(self, outcome: Outcome) -> None:
        """A handler that was told to stop may have returned with its work half done."""
        if self.attempt and self.attempt.stop_reason:
            outcome.take_error()
            outcome = Outcome("retry")
        self.end(outcome)

    def interrupt(self, outcome: Outcome, reason: str) -> None:
        """A handler that has just ended keeps its own outcome."""
        if self.is_unfinished:
            if self.attempt:
                self.attempt.stop(reason, timed_out=isinstance(outcome.error, TimeoutError))
            self.end(outcome)

    def give_back(self, delay_seconds: float | None = None) -> None:
        self.interrupt(Outcome("retry", delay_seconds=delay_seconds), "the worker is stopping")
