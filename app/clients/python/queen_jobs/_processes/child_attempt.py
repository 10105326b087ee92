"""The worker's side of an attempt that runs in a child process."""

import asyncio
import time
from typing import Any

from .._errors import FailedInChild
from .._execution.attempt import Attempt, Outcome
from .._execution.loops import HandlerLoop
from .._tasks.tracing import replace_lost_span
from .children import Child, Children

# For a handler to clean up. The ack must still fit into the worker's CLEANUP_SECONDS.
STOP_SECONDS = 1


class ChildAttempt(Attempt):
    ends_when_stopped = True

    def __init__(
        self, children: Children, loop: asyncio.AbstractEventLoop, *args: Any, **kwargs: Any
    ) -> None:
        super().__init__(*args, **kwargs)
        self._children = children
        self._loop = loop
        self._child: Child | None = None

    async def run(self, handler_loop: HandlerLoop | None = None) -> Outcome:
        outcome = asyncio.run_coroutine_threadsafe(self._run_in_child(), self._loop)
        return await asyncio.wrap_future(outcome)

    def stop(self, reason: str, *, timed_out: bool = False) -> None:
        if self.ended or self.stop_reason:
            return
        super().stop(reason, timed_out=timed_out)
        self._loop.call_soon_threadsafe(self._stop_child)

    def _stop_child(self) -> None:
        if self.ended:
            return  # The child may have its next job.
        if self._child and self._child.has_job():
            self._child.channel.send(stop=self.stop_reason, timed_out=self.timed_out)
            self._child.kill_after(STOP_SECONDS, self.stop_reason)

    async def _run_in_child(self) -> Outcome:
        child = await self._children.take(lambda: self.stop_reason)
        if not child:
            return self._end(Outcome("retry"))
        self._child = child
        self.started_at = time.monotonic()
        start_ns = time.time_ns()
        answer = await child.ask(job=self._delivery, last=self.job.last_attempt)
        if answer:
            return self._end(_outcome_of(answer))
        self.stop_reason = self.stop_reason or child.stop_reason
        crash = ChildProcessError(f"the job's process {child.fate()}")
        if not child.has_span:
            replace_lost_span(self, start_ns, crash)
        return self._end(Outcome("failed", error=crash))


def _outcome_of(answer: dict[str, Any]) -> Outcome:
    outcome = Outcome(**answer["outcome"])
    if answer["error"]:
        outcome.error = FailedInChild(answer["error"])
    return outcome
