"""The child's side of an attempt, which runs in its main thread."""

import asyncio
import inspect
import os
import sys
import threading
import traceback
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, NoReturn

from .._errors import JobCancelled
from .._execution.attempt import Attempt, Outcome
from .._execution.django_connections import with_fresh_connections
from .._http.threads import T
from .main_thread import MainThread
from .stacks import stack_of_task, stack_of_thread


class MainAttempt(Attempt):
    def __init__(self, main: MainThread, *args: Any) -> None:
        super().__init__(*args)
        self._main = main

    def run_to_end(self) -> Outcome:
        begun = None if inspect.iscoroutinefunction(self._work) else self._begin_plain()
        if isinstance(begun, Outcome):
            return begun
        return self._main.run_async(self._run_in_task(begun))

    def start_plain(self, call: Callable[[], T]) -> Future[T]:
        return self._main.submit(call)

    def occupies_main_thread(self) -> bool:
        """False while an async function awaits something. Any thread may call it."""
        if self.ended:
            return False
        if self.is_loop_in_main_thread():
            return asyncio.current_task(self._main.loop) is not None
        return self._main.is_in_plain_call

    def is_loop_in_main_thread(self) -> bool:
        return self._main.loop_thread == self._main.ident

    def stack(self) -> str:
        """Where the job is now. Any thread may call it."""
        if self.occupies_main_thread():
            return stack_of_thread(self._main.ident)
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

    def _is_in_loop(self) -> bool:
        return threading.get_ident() == self._main.loop_thread


def _end_fork(error: BaseException | None) -> NoReturn:
    """A job's fork that leaves the function, as by sys.exit, must not answer for the job."""
    if error is None:
        os._exit(0)
    if isinstance(error, SystemExit) and isinstance(error.code, int | None):
        os._exit(error.code or 0)
    traceback.print_exception(error)
    sys.stderr.flush()
    os._exit(1)
