"""A trace continues into a job, with OpenTelemetry's SDK."""
import asyncio
import os
import tempfile
import threading
import uuid

import psycopg
from case import until
from command import Command
from opentelemetry import baggage, context, propagate, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator
from task_case import TaskCase

exporter, provider = InMemorySpanExporter(), TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(exporter))
trace.set_tracer_provider(provider)


def span_of(id):
    def spans():
        return [span for span in exporter.get_finished_spans() if span.attributes.get("messaging.message.id") == id]

    until(spans)
    return spans()[0]


def current(payload):
    return [str(trace.get_current_span().get_span_context().span_id), baggage.get_baggage("tenant")]


async def async_current(payload):
    return current(payload)


class Traces(TaskCase):
    def test_the_request_is_the_parent_of_the_job(self):
        tasks = self.task(current), self.task(async_current)
        self.work(*tasks)
        self.addCleanup(context.detach, context.attach(baggage.set_baggage("tenant", "7")))
        for task in tasks:
            with provider.get_tracer("web").start_as_current_span("request") as request, psycopg.connect() as tx:
                ids = task.add(1), task.add(1, tx=tx), task.add_many([{"payload": 1}])[0].id, task.debounce(task.name, 1, delay_seconds=0)
            for id in ids:
                span = span_of(id)
                self.assertEqual((span.context.trace_id, span.parent.span_id), (request.context.trace_id, request.context.span_id))
                self.assertEqual(self.result(task, id), [str(span.context.span_id), "7"])
            self.assertIsNone(span_of(task.add(1)).parent)

    def test_failures_and_timeouts_are_errors_but_postponements_are_not(self):
        async def hang(payload):
            await asyncio.Event().wait()

        tasks = self.task(lambda payload: 1 / 0), self.task(hang, timeout_seconds=1), self.task(lambda payload, job: job.postpone(3600))
        self.work(*tasks)
        self.assertEqual([span_of(task.add(1)).status.is_ok for task in tasks], [False, False, True])

    def test_a_handler_that_ignores_its_timeout_has_a_span(self):
        release = threading.Event()
        task = self.task(lambda payload: release.wait(), timeout_seconds=0.1)
        self.work(task)
        self.addCleanup(release.set)
        self.assertEqual(span_of(task.add(1)).attributes["error.type"], "TimeoutError")

    def test_a_job_has_a_span_although_its_child_process_is_lost(self):
        queue = str(uuid.uuid4())
        log = self.enterContext(tempfile.NamedTemporaryFile()).name
        arguments = "-m queen_jobs work traced_children_app:jobs --processes=1".split()
        worker = Command(self.addCleanup, log, *arguments, env={**os.environ, "QUEUE": queue})
        expected = {}
        for name, payload, error_type in [
            (queue, "in its thread", "TimeoutError"),
            (queue, "with the GIL", "TimeoutError"),
            (f"{queue}-crash", 1, "ChildProcessError"),
        ]:
            self.jobs.create_queue(name, retry_limit=0)
            id = self.jobs.add(name, payload)
            self.assertEqual(self.jobs.wait(name, id, 90)["state"], "dead")
            expected[id] = error_type
        worker.process.terminate()
        self.assertEqual(worker.status(), 0)
        self.assertEqual(dict(worker.events("span")), expected)

    def test_a_propagator_may_use_capitals(self):
        class Capitals(TraceContextTextMapPropagator):
            _TRACEPARENT_HEADER_NAME = "X-Trace-Id"

        self.addCleanup(propagate.set_global_textmap, propagate.get_global_textmap())
        propagate.set_global_textmap(Capitals())
        self.work(task := self.task())
        with provider.get_tracer("web").start_as_current_span("request") as request:
            self.assertEqual(span_of(task.add(1)).context.trace_id, request.context.trace_id)

    def test_large_baggage_does_not_fail_an_add(self):
        for name in "ab":
            self.addCleanup(context.detach, context.attach(baggage.set_baggage(name, "x" * 4000)))
        task, own = self.task(), {"own": "x" * 1000}
        self.assertEqual(task.get(task.add(1, headers=own))["headers"], own)
