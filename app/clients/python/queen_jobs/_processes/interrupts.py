"""How a child stops its job when the worker says so, and what it does about signals.

A child gets no further job after a `stop`, so a late stop or signal cannot hit the wrong one.
"""

import asyncio
import faulthandler
import os
import signal
import sys
import threading
from types import FrameType

from .._errors import JobCancelled
from .._tasks.tracing import flush_spans
from .channel import INTERRUPT, BlockingChannel, Message
from .greenlets import MainGreenlet
from .main_attempt import MainAttempt

# A job that holds the GIL keeps the thread from reading the stop, until the signal's handler waits.
READ_SECONDS = 0.5


class JobExit(JobCancelled, SystemExit):
    """Libraries treat SystemExit as an interrupt. For example, psycopg cancels its query."""


class Interrupts:
    """Must be made in the main thread."""

    def __init__(self, stops: BlockingChannel, answers: BlockingChannel) -> None:
        self._stops = stops
        self._answers = answers
        self._greenlet = MainGreenlet()
        self._attempt: MainAttempt | None = None
        self._stop: Message | None = None
        self._job_knows = threading.Event()
        self._handlers = {each: signal.getsignal(each) for each in (signal.SIGTERM, signal.SIGINT)}
        self._application_has_alarm = any(signal.getitimer(signal.ITIMER_REAL))
        signal.signal(INTERRUPT, self._interrupt)
        # This writes the stack even if a C function never gives up the GIL.
        faulthandler.register(INTERRUPT, stops.descriptor, all_threads=False, chain=True)
        signal.siginterrupt(INTERRUPT, True)  # faulthandler would let a blocked read go on.
        threading.Thread(target=self._listen, name="queen_jobs stops", daemon=True).start()

    def begin_job(self, attempt: MainAttempt) -> None:
        self._attempt = attempt
        self._tell_job()  # A stop can overtake its job.

    def end_job(self) -> None:
        """Removes what the job has left that could end a later one."""
        self._attempt = None
        if not self._application_has_alarm:
            signal.alarm(0)
        for number, handler in self._handlers.items():
            signal.signal(number, handler)

    def _listen(self) -> None:
        while message := self._stops.receive():
            attempt = self._attempt
            if attempt and message["timed_out"]:
                self._answers.send(stack=attempt.stack())
            self._stop = message
            self._tell_job()
            self._job_knows.set()
            flush_spans()  # The worker kills this process unless the job ends.
            self._answers.send(flushed=True)
        os.killpg(os.getpid(), signal.SIGKILL)  # The worker has died.

    def _tell_job(self) -> None:
        attempt = self._attempt
        if attempt and self._stop:
            attempt.stop(self._stop["stop"], timed_out=self._stop["timed_out"])

    def _interrupt(self, number: int, frame: FrameType | None) -> None:
        if self._greenlet.suspended_at():
            self._greenlet.run_beside(self._interrupt_greenlet)
        elif not _is_cleaning_up() and (error := self._error_for_job()):
            raise error

    def _interrupt_greenlet(self) -> None:
        """Another greenlet's exception cannot be seen, so any job that has met its stop is left."""
        error = self._error_for_job()
        if error and self._attempt and not self._attempt.has_met_stop:
            self._greenlet.throw(error)

    def _error_for_job(self) -> JobCancelled | None:
        attempt = self._attempt
        if not (attempt and attempt.occupies_main_thread()):
            return None
        self._job_knows.wait(READ_SECONDS)
        if not (attempt.stop_reason and attempt.occupies_main_thread()):
            return None
        # SystemExit would stop the child's event loop before an async function has cleaned up.
        kind = JobExit if attempt.is_in_plain_call() else JobCancelled
        return kind(attempt.stop_reason)


def _is_cleaning_up() -> bool:
    """Whether the job is in a `finally` or an `except` because of its stop."""
    _, error, _ = sys.exc_info()
    return isinstance(error, (JobCancelled, asyncio.CancelledError))
