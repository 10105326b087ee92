"""What a child process does: it makes one attempt at a time, until the worker closes its channel."""
import asyncio
import inspect
import socket
from collections.abc import Mapping
from contextlib import closing

from ._attempt import Attempt, Handler, RunningJob
from ._broker import Broker
from ._channel import Channel
from ._django import with_fresh_connections
from ._errors import error_text, log
from ._jobs import OnError
from ._loops import HandlerLoop
from ._threads import off_loop


async def serve(descriptor: int, broker: Broker, handlers: Mapping[str, Handler], on_error: OnError | None) -> None:
    async def run(attempt: Attempt) -> None:
        outcome = await attempt.run(handler_loop)
        if handler_loop.is_closing():
            return  # The worker sees a crash.
        if attempt.stop_reason:
            return channel.send(stopped=attempt.stop_reason)
        error = outcome.take_error()
        channel.send(outcome=vars(outcome), error=None if error is None else error_text(error))
        if on_error and error is not None:
            await _report(on_error, error, attempt._job)
        channel.send(ready=True)

    def leave_if_failed(task: asyncio.Task[None]) -> None:
        if not task.cancelled() and task.exception():
            log.error("A child process cannot run its job", exc_info=task.exception())
            channel.close()

    with closing(await Channel.open(socket.socket(fileno=descriptor))) as channel, closing(HandlerLoop(contain=False)) as handler_loop:
        broker = broker.with_mode(blocks=False)
        broker.token_loop = handler_loop.loop
        channel.send(ready=True)
        while message := await channel.receive():
            if job := message.get("job"):
                attempt = Attempt(broker, job, handlers.get(job["queue"], _missing), message["last"])
                running = asyncio.create_task(run(attempt))
                running.add_done_callback(leave_if_failed)
            else:
                attempt.stop(message["stop"])


def _missing(payload: object, job: RunningJob) -> None:
    raise LookupError(f"the application no longer has the task {job.queue}; restart the worker")


async def _report(on_error: OnError, error: BaseException, job: RunningJob) -> None:
    try:
        if inspect.isawaitable(rest := await off_loop(lambda: with_fresh_connections(lambda: on_error(error, job)))):
            await rest
    except Exception:
        log.exception("on_error failed for the job %s of %s", job.id, job.queue)
