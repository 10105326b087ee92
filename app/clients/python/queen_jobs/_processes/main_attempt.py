"""The child's side of an attempt, which runs in its main thread."""

import asyncio
import inspect
import os
import sys
import threading
import traceback
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from typing import Any, NoReturn

from .._errors import JobCancelled
from .._execution.attempt import Attempt, Outcome
from .._execution.django_connections import with_fresh_connections
from .._http.broker import Broker
from .main_thread import MainThread
from .stacks import stack_of_frame, stack_of_task, stack_of_thread


class MainAttempt(Attempt):
    def __init__(self, main: MainThread, *args: Any) -> None:
        super().__init__(*args)
        self._main = main
        self.has_met_stop = False  # Whether the function has got JobCancelled or its cancel.

    def run_to_end(self) -> Outcome:
        begun = None if inspect.iscoroutinefunction(self._work) else self._begin_plain()
        if isinstance(begun, Outcome):
            return begun
        return self._main.run_async(self._run_in_task(begun))

    def start_plain[T](self, call: Callable[[], T]) -> Future[T]:
        return self._main.submit(partial(_call_and_end_forks, call))

    def wait_in_plain[T](self, future: Future[T]) -> T:
        return self._main.wait_for(future)

    def stop(self, reason: str, *, timed_out: bool = False) -> None:
        def note_cancel() -> None:
            self.has_met_stop = self.has_met_stop or not self.is_in_plain_call()

        super().stop(reason, timed_out=timed_out)
        if self._task:
            with suppress(RuntimeError):  # The loop is closed.
                self._main.loop.call_soon_threadsafe(note_cancel)

    def occupies_main_thread(self) -> bool:
        """False while an async function awaits something. Any thread may call it."""
        if self.ended:
            return False
        if self.is_in_plain_call():
            return True
        is_loop_in_main_thread = self._main.loop_thread == self._main.ident
        return is_loop_in_main_thread and asyncio.current_task(self._main.loop) is not None

    def is_in_plain_call(self) -> bool:
        return self._main.is_in_plain_call

    def stack(self) -> str:
        """Where the job is now. Any thread may call it."""
        if self.occupies_main_thread():
            frame = self._main.greenlet.suspended_at()
            return stack_of_frame(frame) if frame else stack_of_thread(self._main.ident)
        task = self._task  # The main thread may reset it.
        return stack_of_task(task) if task else ""

    def _begin_plain(self) -> object:
        try:
            return self._main.run_plain(lambda: with_fresh_connections(self._call_in_this_process))
        except (KeyboardInterrupt, JobCancelled) as error:
            # Ctrl-C does not reach a child. An interrupt can land just outside the function.
            return self._end(Outcome("failed", error=error))

    def _call_in_this_process(self) -> object:
        pid = os.getpid()
        begun = self._call()
        if os.getpid() != pid:
            _end_fork(self.outcome.error if self.outcome else None)
        return begun

    def _raise_if_stopped(self) -> None:
        if self.stop_reason:
            self.has_met_stop = True
            super()._raise_if_stopped()

    def _is_in_loop(self) -> bool:
        return threading.get_ident() == self._main.loop_thread

    def _report_now(self, broker: Broker, value: object) -> None:
        """An async token function needs a running loop, and if possible the one of its clients."""
        if not self._main.can_wait_for_loop():
            broker.token_loop = None
        super()._report_now(broker, value)


def _call_and_end_forks[T](call: Callable[[], T]) -> T:
    """A fork lacks the loop's thread, so it would wait for ever to return to an async `around`."""
    pid = os.getpid()
    try:
        result = call()
    except BaseException as error:
        if os.getpid() != pid:
            _end_fork(error)
        raise
    if os.getpid() != pid:
        _end_fork(None)
    return result


def _end_fork(error: BaseException | None) -> NoReturn:
    """A job's fork that leaves the function, as by sys.exit, must not answer for the job."""
    if error is None:
        os._exit(0)
    if isinstance(error, SystemExit) and isinstance(error.code, int | None):
        os._exit(error.code or 0)
    traceback.print_exception(error)
    sys.stderr.flush()
    os._exit(1)
