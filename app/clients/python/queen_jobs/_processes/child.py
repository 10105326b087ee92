"""A child process makes one attempt at a time, until the worker closes its channel."""

import inspect
from collections.abc import Mapping
from contextlib import closing
from functools import partial

from .._errors import error_text
from .._execution.attempt import Outcome
from .._http.broker import Broker
from .._types import Delivery, Handler, OnError, RunningJob
from .._worker.reports import begin_on_error, finish_on_error, log_failure
from .channel import BlockingChannel, Message
from .interrupts import Interrupts
from .limits import Limits
from .loop_choice import main_thread_for
from .main_attempt import MainAttempt


class JobServer:
    def __init__(
        self,
        descriptors: str,
        broker: Broker,
        handlers: Mapping[str, Handler],
        on_error: OnError | None,
        limits: Limits,
        *,
        pin_loop: bool,
        has_async_tasks: bool,
    ) -> None:
        for_jobs, for_stops = map(int, descriptors.split(","))
        self._channel = BlockingChannel(for_jobs)
        self._interrupts = Interrupts(BlockingChannel(for_stops), self._channel)
        self._main = main_thread_for(
            self._channel, pin_loop=pin_loop, has_async_tasks=has_async_tasks
        )
        self._broker = broker.in_background()
        self._broker.token_loop = self._main.loop
        self._handlers = handlers
        self._on_error = on_error
        self._limits = limits
        self._jobs = 0

    def serve(self) -> None:
        with closing(self._channel), closing(self._main):
            self._channel.send(ready=True, queues=list(self._handlers), max_jobs=self._limits.jobs)
            while message := self._receive():
                self._run(message["job"], message["last"])

    def _receive(self) -> Message | None:
        self._main.idle()
        return self._channel.receive()

    def _run(self, delivery: Delivery, is_last: bool) -> None:
        handler = self._handlers[delivery["queue"]]
        attempt = MainAttempt(self._main, self._broker, delivery, handler, is_last)
        self._interrupts.begin_job(attempt)
        outcome = attempt.run_to_end()
        self._interrupts.end_job()
        self._jobs += 1
        if outcome.delay_seconds is not None:
            outcome.delay_seconds = float(outcome.delay_seconds)  # marshal refuses an IntEnum.
        if attempt.stop_reason:
            self._channel.send(stopped=attempt.stop_reason)
        elif outcome.error is None:
            self._channel.send(outcome=vars(outcome), **self._readiness())
        else:
            self._report(attempt.job, outcome, outcome.error)
            self._channel.send(**self._readiness())

    def _report(self, job: RunningJob, outcome: Outcome, error: BaseException) -> None:
        """The outcome goes first, so that a slow log or on_error cannot cause a timeout."""
        outcome.take_error()
        self._channel.send(outcome=vars(outcome), error=error_text(error))
        log_failure(job, error)
        if self._on_error:
            on_error = partial(self._on_error, error, job)
            rest = self._main.run_plain(partial(begin_on_error, on_error, job))
            if inspect.isawaitable(rest):
                self._main.run_async(finish_on_error(rest, job))

    def _readiness(self) -> Message:
        return {"spent": True} if self._limits.are_reached(self._jobs) else {"ready": True}
