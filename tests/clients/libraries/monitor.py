"""Loads Sentry and OpenTelemetry's HTTP instrumentation, which report to memory.

`python -m monitor FILE ARG...` then runs a program. With SHOW_SPANS, each span is also printed.
"""

import json
import os
import runpy
import sys

import sentry_sdk
from opentelemetry import trace
from opentelemetry.instrumentation.aiohttp_client import AioHttpClientInstrumentor
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from sentry_sdk.integrations.aiohttp import AioHttpIntegration
from sentry_sdk.transport import Transport

envelopes = []


class MemoryTransport(Transport):
    def capture_envelope(self, envelope):
        envelopes.append(envelope.serialize().decode())


class Exporter(InMemorySpanExporter):
    def export(self, spans):
        if "SHOW_SPANS" in os.environ:
            for span in spans:
                show(span)
        return super().export(spans)


def show(span):
    fields = {
        "name": span.name,
        "attributes": dict(span.attributes),
        "status": span.status.status_code.value,
        "linked": [trace.format_span_id(link.context.span_id) for link in span.links],
    }
    os.write(1, f"span {json.dumps(fields)}\n".encode())


sentry_sdk.init(
    dsn="http://key@127.0.0.1/1",
    transport=MemoryTransport,
    traces_sample_rate=1,
    auto_enabling_integrations=False,  # They would import Django and SQLAlchemy, which is slow.
    integrations=[AioHttpIntegration()],
)
exporter = Exporter()
provider = TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(exporter))
trace.set_tracer_provider(provider)
AioHttpClientInstrumentor().instrument()

if __name__ == "__main__":
    del sys.argv[0]
    runpy.run_path(sys.argv[0], run_name="__main__")
