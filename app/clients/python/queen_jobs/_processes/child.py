"""What a child process does: it makes one attempt at a time, until the worker closes its channel."""

import asyncio
import socket
from collections.abc import Mapping
from contextlib import closing

from .._errors import error_text, log
from .._execution.attempt import Attempt
from .._execution.loops import HandlerLoop
from .._http.broker import Broker
from .._types import Handler, OnError, RunningJob
from .._worker.reports import Reports
from .channel import Channel


async def serve(
    descriptor: int, broker: Broker, handlers: Mapping[str, Handler], on_error: OnError | None
) -> None:
    async def run(attempt: Attempt) -> None:
        outcome = await attempt.run(handler_loop)
        if handler_loop.is_closing():
            return  # The worker sees a crash.
        if attempt.stop_reason:
            return channel.send(stopped=attempt.stop_reason)
        error = outcome.take_error()
        channel.send(outcome=vars(outcome), error=None if error is None else error_text(error))
        if error is not None and (call := reports.call_on_error(attempt._job, error)):
            await call
        channel.send(ready=True)

    def leave_if_failed(task: asyncio.Task[None]) -> None:
        if not task.cancelled() and task.exception():
            log.error("A child process cannot run its job", exc_info=task.exception())
            channel.close()

    with (
        closing(await Channel.open(socket.socket(fileno=descriptor))) as channel,
        closing(HandlerLoop(contain=False)) as handler_loop,
    ):
        reports = Reports(on_error, handler_loop, asyncio.create_task)
        broker = broker.with_mode(blocks=False)
        broker.token_loop = handler_loop.loop
        channel.send(ready=True)
        while message := await channel.receive():
            if job := message.get("job"):
                attempt = Attempt(
                    broker, job, handlers.get(job["queue"], _missing), message["last"]
                )
                running = asyncio.create_task(run(attempt))
                running.add_done_callback(leave_if_failed)
            else:
                attempt.stop(message["stop"])


def _missing(payload: object, job: RunningJob) -> None:
    raise LookupError(f"the application no longer has the task {job.queue}; restart the worker")
