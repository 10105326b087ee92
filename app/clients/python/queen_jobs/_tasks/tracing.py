"""Continues a trace in a job. Its span follows OpenTelemetry's conventions for messaging.

An application that traces has imported OpenTelemetry, so this package never loads it.
"""

import sys
import threading
from collections import UserDict
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from importlib import import_module
from typing import Any
from urllib.parse import urlsplit

from .._errors import JobCancelled, error_text
from .._execution.attempt import Attempt
from .._types import RunningJob, attempt_of, postponement_of

# Baggage can come from a visitor, and must not take a job's headers over the broker's limit.
MAX_HEADER_LENGTH = 2048
_NO_SPAN = nullcontext()

# For a queue that several tasks may share: a function from a payload to the name of its task.
span_subjects: dict[str, Callable[[object], str]] = {}


class _AnyCase(UserDict[str, str]):
    """A job's header names are in lower case, unlike those of some propagators."""

    def get(self, key: str, default: Any = None) -> Any:
        return self.data.get(key.lower(), default)


def trace_headers() -> dict[str, str]:
    """Returns the headers that carry the caller's trace."""
    if not _is_tracing():
        return {}
    headers: dict[str, str] = {}
    _api("propagate").inject(headers)
    return {name: value for name, value in headers.items() if len(value) <= MAX_HEADER_LENGTH}


def span_of(job: RunningJob) -> AbstractContextManager[None]:
    attempt = attempt_of(job) if _is_tracing() else None
    return _JobSpan(attempt).around_handler() if attempt else _NO_SPAN


def replace_lost_span(attempt: Attempt, start_ns: int, crash: Exception) -> None:
    """For a job whose process has died before it could send the span."""
    if _is_tracing():
        _JobSpan(attempt, start_ns).end(crash)


def flush_spans() -> None:
    """Blocks until the ended spans are sent."""
    provider: Any = _api("trace").get_tracer_provider() if _is_tracing() else None
    if hasattr(provider, "force_flush"):
        provider.force_flush()


def _is_tracing() -> bool:
    return "opentelemetry.trace" in sys.modules


def _api(name: str) -> Any:
    return import_module(f"opentelemetry.{name}")


class _JobSpan:
    def __init__(self, attempt: Attempt, start_ns: int | None = None) -> None:
        trace = _api("trace")
        parent = _api("propagate").extract(_AnyCase(attempt.job.headers))
        producer = trace.get_current_span(parent).get_span_context()
        self._span = trace.get_tracer("queen_jobs").start_span(
            f"process {_subject_of(attempt.job)}",
            context=parent,
            kind=trace.SpanKind.CONSUMER,
            attributes=_attributes_of(attempt),
            links=[trace.Link(producer)] if producer.is_valid else [],
            start_time=start_ns,
        )
        self._context = trace.set_span_in_context(self._span, parent)
        self._attempt = attempt
        self._ending = threading.Lock()

    @contextmanager
    def around_handler(self) -> Iterator[None]:
        """A stop ends the span at once, because the handler may never return."""
        self._attempt.on_stop = self.end
        if self._attempt.stop_reason:  # Another thread has stopped it meanwhile.
            self.end()
        token = _api("context").attach(self._context)
        try:
            yield
        except BaseException as error:
            self.end(error)
            raise
        finally:
            self.end()
            _api("context").detach(token)

    def end(self, error: BaseException | None = None) -> None:
        """Any thread may call it. Only the first call counts."""
        with self._ending:
            if not self._span.is_recording():
                return
            failure = _failure_of(self._attempt, error)
            if failure is not None:
                headline, _, _ = error_text(failure).partition("\n")
                self._span.set_attribute("error.type", _type_of(failure))
                self._span.set_status(_api("trace").StatusCode.ERROR, headline)
                self._span.record_exception(failure)
            self._span.end()


def _subject_of(job: RunningJob) -> str:
    name_task = span_subjects.get(job.queue)
    return name_task(job.payload) if name_task else job.queue


def _attributes_of(attempt: Attempt) -> dict[str, object]:
    attributes: dict[str, object] = {
        "messaging.system": "queen",
        "messaging.operation.name": "process",
        "messaging.operation.type": "process",
        "messaging.destination.name": attempt.job.queue,
        "messaging.message.id": attempt.job.id,
    }
    server = urlsplit(attempt.broker_url)
    if server.hostname:  # The fake has neither a server nor groups.
        attributes["messaging.consumer.group.name"] = attempt.consumer_group
        attributes["server.address"] = server.hostname
        attributes["server.port"] = server.port or (443 if server.scheme == "https" else 80)
    return attributes


def _failure_of(attempt: Attempt, raised: BaseException | None) -> BaseException | None:
    if attempt.stop_reason:
        kind = TimeoutError if attempt.timed_out else JobCancelled
        return kind(attempt.stop_reason)
    is_postponed = postponement_of(attempt.job) is not None
    return None if is_postponed else raised


def _type_of(error: BaseException) -> str:
    """The package's own errors have their bare names, as in Node."""
    kind = type(error)
    package, _, _ = kind.__module__.partition(".")
    if package in ("builtins", "queen_jobs"):
        return kind.__qualname__
    return f"{kind.__module__}.{kind.__qualname__}"
