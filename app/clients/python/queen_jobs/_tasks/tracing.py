"""Continues a trace in a job. An application that traces has imported OpenTelemetry, so this package never loads it."""

import sys
from collections import UserDict
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from importlib import import_module
from typing import Any

from .._types import RunningJob

MAX_HEADER_LENGTH = 2048  # Baggage can come from a visitor, and must not take a job's headers over the broker's limit.
_NO_SPAN = nullcontext()


class _AnyCase(UserDict[str, str]):
    """A job's header names are in lower case, unlike those of some propagators."""

    def get(self, key: str, default: Any = None) -> Any:
        return self.data.get(key.lower(), default)


def trace_headers() -> dict[str, str]:
    headers: dict[str, str] = {}
    if "opentelemetry.trace" not in sys.modules:
        return headers
    import_module("opentelemetry.propagate").inject(headers)
    return {name: value for name, value in headers.items() if len(value) <= MAX_HEADER_LENGTH}


def span_of(job: RunningJob) -> AbstractContextManager[None]:
    return (
        _span(import_module("opentelemetry.trace"), job)
        if "opentelemetry.trace" in sys.modules
        else _NO_SPAN
    )


@contextmanager
def _span(trace: Any, job: RunningJob) -> Iterator[None]:
    context = import_module("opentelemetry.context")
    token = context.attach(import_module("opentelemetry.propagate").extract(_AnyCase(job.headers)))
    attributes = {
        "messaging.system": "queen",
        "messaging.operation.type": "process",
        "messaging.destination.name": job.queue,
        "messaging.message.id": job.id,
    }
    try:
        tracer = trace.get_tracer("queen_jobs")
        with tracer.start_as_current_span(
            f"process {job.queue}", None, trace.SpanKind.CONSUMER, attributes
        ) as span:
            try:
                yield
            finally:
                if job.signal.is_set():
                    span.set_status(trace.StatusCode.ERROR, "the job was told to stop")
    finally:
        context.detach(token)
