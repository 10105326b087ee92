"""Hides a request from the application's tracers, if no caller's trace could own it.

An application that traces has imported its tracer, so this package never loads one.
"""

import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any


@contextmanager
def untraced() -> Iterator[None]:
    open_telemetry: Any = sys.modules.get("opentelemetry.instrumentation.utils")
    sentry: Any = sys.modules.get("sentry_sdk.scope")
    with ExitStack() as stack:
        if hasattr(open_telemetry, "suppress_instrumentation"):
            stack.enter_context(open_telemetry.suppress_instrumentation())
        if hasattr(sentry, "use_isolation_scope"):
            # Empty scopes have no parent span, and their breadcrumbs end with them.
            stack.enter_context(sentry.use_isolation_scope(sentry.Scope()))
            stack.enter_context(sentry.use_scope(sentry.Scope()))
        yield
