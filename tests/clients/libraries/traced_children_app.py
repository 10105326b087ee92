"""The application of test_task_traces.py. Its spans are printed only when they are flushed."""

import ctypes
import os
import threading

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, ConsoleSpanExporter
from queen_jobs import Jobs


def line_of(span):
    return f"span {span.attributes['messaging.message.id']} {span.attributes.get('error.type')}\n"


exporter = ConsoleSpanExporter(formatter=line_of)
provider = TracerProvider()
provider.add_span_processor(BatchSpanProcessor(exporter, schedule_delay_millis=3_600_000))
trace.set_tracer_provider(provider)
jobs = Jobs()


@jobs.task(os.environ["QUEUE"], retry_limit=0, timeout_seconds=1)
def hang(how):
    while how == "with the GIL":
        ctypes.PyDLL(None).pause()
    threading.Event().wait()


@jobs.task(f"{hang.name}-crash", retry_limit=0)
def crash(payload):
    os._exit(7)
