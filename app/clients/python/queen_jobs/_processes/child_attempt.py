"""The worker's side of an attempt that runs in a child process."""

import asyncio
import time
from typing import Any

from .._errors import FailedInChild
from .._execution.attempt import Attempt, Outcome
from .._execution.loops import HandlerLoop
from .._tasks.tracing import replace_lost_span
from .channel import Message
from .child_process import Child
from .children import Children

TRANSIT_SECONDS = 0.002  # For the way to a child and back, on a busy machine.


class ChildAttempt(Attempt):
    """Belongs to the worker's request loop."""

    ends_when_stopped = True

    def __init__(self, children: Children, *args: Any) -> None:
        super().__init__(*args)
        self._children = children
        self._child: Child | None = None
        self._answer: asyncio.Future[Message | None] | None = None

    def is_in_transit(self) -> bool:
        """A child does not report the start of a job."""
        if self.started_at is None:
            return False
        return self.ended or time.monotonic() - self.started_at < TRANSIT_SECONDS

    def stop(self, reason: str, *, timed_out: bool = False) -> None:
        if self.ended or self.stop_reason:
            return
        super().stop(reason, timed_out=timed_out)
        # A child that has answered may already have its next job.
        is_in_child = self._answer is not None and not self._answer.done()
        if self._child and is_in_child:
            self._child.stop_job(reason, timed_out=timed_out)

    async def run(self, handler_loop: HandlerLoop | None = None) -> Outcome:
        child = self._children.take(self.job.queue)
        if not child:
            return self._end(Outcome("retry"))
        self._child = child
        self.started_at = time.monotonic()
        start_ns = time.time_ns()
        self._answer = child.ask(job=self._delivery, last=self.job.last_attempt)
        answer = await self._answer
        if answer:
            return self._end(_outcome_of(answer))
        self.stop_reason = self.stop_reason or child.stop_reason
        if self.timed_out:
            self.stack_at_timeout = child.stack
        crash = ChildProcessError(f"the job's process {child.fate()}")
        if not child.has_span:
            replace_lost_span(self, start_ns, crash)
        return self._end(Outcome("failed", error=crash))


def _outcome_of(answer: Message) -> Outcome:
    outcome = Outcome(**answer["outcome"])
    if "error" in answer:
        outcome.error = FailedInChild(answer["error"])
    return outcome
