"""The package's errors and log, and the text that is stored for an exception."""

import json
import logging
import traceback
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, cast

worker_logger: ContextVar[logging.Logger | None] = ContextVar("worker_logger", default=None)
_package_logger = logging.getLogger("queen_jobs")


class _Log:
    """Stands for the logger of the worker in whose context it is used, or else for the package's."""

    def __getattr__(self, name: str) -> object:
        def call(*args: object, **options: object) -> None:
            with suppress(Exception):  # A broken filter or handler must not stop the worker.
                getattr(logger, name)(*args, **options, stacklevel=2)

        return call if (logger := worker_logger.get()) else getattr(_package_logger, name)


log = cast(logging.Logger, _Log())


class QueenError(Exception):
    """The broker has refused a request."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"Queen answered {status}: {text}")
        self.status = status
        self.answer: dict[str, Any] = {}
        try:
            self.answer.update(json.loads(text))
        except (TypeError, ValueError):
            pass  # A proxy's error page has no fields.

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self.status, ""), {**self.__dict__, "args": self.args}


class PermanentError(Exception):
    """Raised by a handler when a retry cannot help. The job becomes a dead letter; under `queenctl work`, that needs --dead-on 422."""


class JobCancelled(BaseException):
    """The job must stop, as after a cancel or a timeout. `except Exception` lets it pass."""


class JobPostponed(BaseException):
    """Ends a handler that has called `job.postpone`."""


class FailedInChild(Exception):
    """Carries the error_text of an exception in a child process."""


def has_status(error: Exception, *statuses: int) -> bool:
    return isinstance(error, QueenError) and error.status in statuses


def is_not_found(error: Exception) -> bool:
    """A wrong URL or group gives 404 too."""
    return (
        isinstance(error, QueenError)
        and error.status == 404
        and "error" in error.answer
        and error.answer.get("code") not in ("no_such_route", "no_such_group")
    )


def error_text(error: BaseException, *, headline: bool = True) -> str:
    """Never raises. Lists of jobs show only the first line, so the headline repeats the end of the traceback."""
    if isinstance(error, FailedInChild):
        return str(error)
    try:
        head = traceback.format_exception_only(error) if headline and error.__traceback__ else []
        start = (
            error.__traceback__
        )  # The broker cuts the text, so the worker's own frames would crowd out the handler's.
        while (
            start
            and start.tb_next
            and start.tb_frame.f_globals.get("__name__", "").startswith("queen_jobs.")
        ):
            start = start.tb_next
        return "".join(head + traceback.format_exception(type(error), error, start))
    except Exception:
        return type(error).__name__
