"""The package's errors and log, and the text that is stored for an exception."""

import json
import logging
import traceback
from contextlib import suppress
from contextvars import ContextVar
from types import TracebackType
from typing import Any, cast

worker_logger: ContextVar[logging.Logger | None] = ContextVar("worker_logger", default=None)
_package_logger = logging.getLogger("queen_jobs")


class _Log:
    """Stands for the current worker's logger, or for the package's outside a worker."""

    def __getattr__(self, name: str) -> object:
        logger = worker_logger.get()
        if not logger:
            return getattr(_package_logger, name)

        def call(*args: object, **options: object) -> None:
            with suppress(Exception):  # A broken filter or handler must not stop the worker.
                getattr(logger, name)(*args, **options, stacklevel=2)

        return call


log = cast(logging.Logger, _Log())


class QueenError(Exception):
    """The broker has refused a request.

    Attributes:
        status: The HTTP status.
        answer: The fields of the broker's answer, such as `error` and `code`.
    """

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"Queen answered {status}: {text}")
        self.status: int = status
        self.answer: dict[str, Any] = {}
        try:
            self.answer.update(json.loads(text))
        except TypeError, ValueError:
            pass  # A proxy's error page has no fields.

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self.status, ""), {**self.__dict__, "args": self.args}


class PermanentError(Exception):
    """Raise it in a handler when a retry cannot help. The job becomes dead at once.

    Under `queenctl work`, that needs the option `--dead-on 422`.
    """


class JobCancelled(BaseException):
    """The job must stop, as after a cancel or a timeout. `except Exception` lets it pass."""


class JobPostponed(BaseException):
    """Ends a handler that has called `job.postpone`. `except Exception` lets it pass."""


class FailedInChild(Exception):
    """Carries the error_text of an exception in a child process."""


def has_status(error: Exception, *statuses: int) -> bool:
    return isinstance(error, QueenError) and error.status in statuses


def is_not_found(error: Exception) -> bool:
    """Whether the job or queue does not exist. A wrong URL or group gives 404 too."""
    if not isinstance(error, QueenError) or error.status != 404:
        return False
    is_from_broker = "error" in error.answer
    return is_from_broker and error.answer.get("code") not in ("no_such_route", "no_such_group")


def is_queue_missing(error: BaseException) -> bool:
    """Whether the broker has refused a task's request because its queue must be created first."""
    return isinstance(error, QueenError) and error.answer.get("code") == "no_such_queue"


def is_out_of_scope(error: BaseException) -> bool:
    """Whether the token's grants do not allow the request."""
    return isinstance(error, QueenError) and error.answer.get("code") == "scope_denied"


def error_text(error: BaseException, *, headline: bool = True) -> str:
    """Returns the text that is stored for a failure. Never raises.

    Lists of jobs show only the first line, so the headline repeats the end of the traceback.
    """
    if isinstance(error, FailedInChild):
        return str(error)
    try:
        head = traceback.format_exception_only(error) if headline and error.__traceback__ else []
        frames = _without_own_frames(error.__traceback__)
        return "".join(head + traceback.format_exception(type(error), error, frames))
    except Exception:
        return type(error).__name__


def _without_own_frames(frames: TracebackType | None) -> TracebackType | None:
    """The broker cuts the text, so the worker's frames would crowd out the handler's."""
    while frames and frames.tb_next:
        module = frames.tb_frame.f_globals.get("__name__", "")
        if not module.startswith("queen_jobs."):
            break
        frames = frames.tb_next
    return frames
