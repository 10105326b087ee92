"""A child process makes one attempt at a time, until the worker closes its channel."""

import asyncio
import socket
from collections.abc import Mapping
from contextlib import closing

from .._errors import error_text, log
from .._execution.attempt import Attempt
from .._execution.loops import HandlerLoop
from .._http.broker import Broker
from .._http.threads import off_loop
from .._tasks.tracing import flush_spans
from .._types import Delivery, Handler, OnError, RunningJob
from .._worker.reports import Reports
from .channel import Channel


async def serve(
    descriptor: int, broker: Broker, handlers: Mapping[str, Handler], on_error: OnError | None
) -> None:
    channel = await Channel.open(socket.socket(fileno=descriptor))
    with closing(channel), closing(HandlerLoop(contain=False)) as handler_loop:
        broker = broker.in_background()
        broker.token_loop = handler_loop.loop
        runner = _Runner(channel, handler_loop, on_error)
        channel.send(ready=True)
        while message := await channel.receive():
            if "job" in message:
                delivery: Delivery = message["job"]
                handler = handlers.get(delivery["queue"], _missing)
                attempt = Attempt(broker, delivery, handler, message["last"])
                runner.start(attempt)
            else:
                attempt.stop(message["stop"], timed_out=message.get("timed_out", False))
                await off_loop(flush_spans)  # The worker kills this process unless the job ends.
                channel.send(flushed=True)


class _Runner:
    """Runs attempts, and tells the worker how each has ended."""

    def __init__(
        self, channel: Channel, handler_loop: HandlerLoop, on_error: OnError | None
    ) -> None:
        self._channel = channel
        self._handler_loop = handler_loop
        self._reports = Reports(on_error, handler_loop, asyncio.create_task)
        self._running: asyncio.Task[None] | None = None  # The loop holds a task only weakly.

    def start(self, attempt: Attempt) -> None:
        self._running = asyncio.create_task(self._run(attempt))
        self._running.add_done_callback(self._leave_if_failed)

    async def _run(self, attempt: Attempt) -> None:
        outcome = await attempt.run(self._handler_loop)
        if self._handler_loop.is_closing():
            return  # The worker sees a crash.
        if attempt.stop_reason:
            self._channel.send(stopped=attempt.stop_reason)
            return
        error = outcome.take_error()
        text = None if error is None else error_text(error)
        self._channel.send(outcome=vars(outcome), error=text)
        if error is not None:
            report = self._reports.call_on_error(attempt.job, error)
            if report:
                await report
        self._channel.send(ready=True)

    def _leave_if_failed(self, task: asyncio.Task[None]) -> None:
        if not task.cancelled() and task.exception():
            log.error("A child process cannot run its job", exc_info=task.exception())
            self._channel.close()


def _missing(payload: object, job: RunningJob) -> None:
    raise LookupError(f"the application no longer has the task {job.queue}; restart the worker")
