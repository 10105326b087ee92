"""The worker's side of an attempt that runs in a child process."""

import asyncio
import time
from typing import Any

from .._errors import FailedInChild
from .._execution.attempt import Attempt, Outcome
from .._execution.loops import HandlerLoop
from .children import Child, Children

STOP_SECONDS = (
    1  # For a handler to clean up. The ack must still fit into the worker's CLEANUP_SECONDS.
)


class ChildAttempt(Attempt):
    ends_when_stopped = True

    def __init__(
        self, children: Children, loop: asyncio.AbstractEventLoop, *args: Any, **kwargs: Any
    ) -> None:
        super().__init__(*args, **kwargs)
        self._children, self._loop = children, loop
        self._child: Child | None = None

    async def run(self, handler_loop: HandlerLoop | None = None) -> Outcome:
        return await asyncio.wrap_future(
            asyncio.run_coroutine_threadsafe(self._run_in_child(), self._loop)
        )

    def stop(self, reason: str) -> None:
        if not (self.ended or self.stop_reason):
            super().stop(reason)
            self._loop.call_soon_threadsafe(self._stop_child)

    def _stop_child(self) -> None:
        if (child := self._child) and not self.ended and child.answer and not child.answer.done():
            child.channel.send(stop=self.stop_reason)
            child.kill_after(STOP_SECONDS, self.stop_reason)

    async def _run_in_child(self) -> Outcome:
        if not (child := await self._children.take(lambda: self.stop_reason)):
            return self._end(Outcome("retry"))
        self._child, self.started_at = child, time.monotonic()
        child.answer = self._loop.create_future()
        child.channel.send(job=self._delivery, last=self._job.last_attempt)
        if not (answer := await child.answer):
            self.stop_reason = self.stop_reason or child.stop_reason
            return self._end(
                Outcome("failed", error=ChildProcessError(f"the job's process {child.fate()}"))
            )
        return self._end(
            Outcome(
                **{**answer["outcome"], "error": answer["error"] and FailedInChild(answer["error"])}
            )
        )
