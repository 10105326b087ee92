"""The backend's rules that need no broker. They run under `manage.py test`."""
import copy
from datetime import timedelta

from django.tasks import default_task_backend as backend
from django.tasks import task
from django.tasks.exceptions import InvalidTask
from django.test import SimpleTestCase, override_settings
from django.utils import timezone
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from queen_jobs.django._backend import queues_of
from search.tasks import index
from shop.tasks import send
from site_case import with_options

DEBOUNCE = {"key": "page-7", "seconds": 60}


def scheduling(path, **options):
    return {"mail": {"schedules": {"nightly": {"cron": "0 2 * * *", "task": path, **options}}}}


def checks_with(**options):
    with with_options(**options):
        return "\n".join(f"{message.id} {message.msg}" for message in backend.check())


class Calls(SimpleTestCase):
    def setUp(self):
        backend.clear()

    def test_a_copy_keeps_the_options(self):
        moved = copy.deepcopy(index.using(unique_key="a").using(queue_name="mail"))
        self.assertEqual(moved.options, {"retry_limit": 9, "max_concurrency": 4})
        self.assertEqual(moved.enqueue(1).id, moved.enqueue(2).id)
        self.assertEqual(len({index, index.using(), moved}), 2)

    def test_a_result_id_keeps_its_form(self):
        self.assertRegex(send.enqueue("a").id, "^54a69649abed94d3:[0-9a-f]{32}$")

    def test_a_higher_priority_runs_first(self):
        send.enqueue("a")
        index.enqueue(1)
        backend.run()
        sent, indexed = backend.results
        self.assertLess(indexed.started_at, sent.started_at)
        self.assertEqual(indexed.task, index)

    def test_wrong_options(self):
        self.assertRaisesRegex(TypeError, "unknown option retries", task(retries=1), send.func)
        self.assertRaisesRegex(InvalidTask, "priority", index.using, priority=11)
        for text, options in {
            "unique_key must": {"unique_key": 7},
            "debounce.key": {"debounce": {"key": "", "seconds": 1}},
            "flow.key must": {"flow": {}},
            "flow.key.*512 bytes": {"flow": {"key": "é" * 257}},
            "flow.concurrency must": {"flow": {"key": "a", "concurrency": 0}},
            "needs flow.concurrency": {"flow": {"key": "a", "cooldown_seconds": 1}},
            "0 to 86400": {"flow": {"key": "a", "concurrency": 1, "cooldown_seconds": -1}},
            "concurrency or flow.after": {"flow": {"key": "a", "concurrency": 1, "after": "ended"}},
            "not both": {"flow": {"key": "a"}, "unique_key": "a"},
            "debounce must": {"debounce": {"key": "a"}},
            "debounce.seconds": {"debounce": {"key": "a", "seconds": timedelta(1)}},
            "cannot be combined": {"debounce": DEBOUNCE, "run_after": timezone.now()},
        }.items():
            self.assertRaisesRegex((TypeError, ValueError), text, index.using, **options)

    @with_options(QUEUE_PER_TASK=False)
    def test_options_need_a_queue_for_each_task(self):
        self.assertRaisesRegex(InvalidTask, "retry_limit.*QUEUE_PER_TASK", index.enqueue, 1)
        self.assertRaisesRegex(InvalidTask, "QUEUE_PER_TASK", send.using, debounce=DEBOUNCE)

    def test_an_unknown_task_waits_for_a_day_and_then_fails(self):
        fake = queues_of(backend).jobs
        fake.tasks["mail"].add({"task": "shop.tasks.later", "args": [], "kwargs": {}})
        [job] = fake.added()
        seconds = 0
        with self.assertRaisesRegex(LookupError, "is not a task"):
            for _ in range(1000):
                backend.run()
                seconds += job.delay_seconds
        self.assertEqual((timedelta(seconds=seconds).days, job.failures), (1, 1))

    def test_spans_name_the_task_in_both_forms(self):
        spans = InMemorySpanExporter()
        provider = TracerProvider()
        provider.add_span_processor(SimpleSpanProcessor(spans))
        trace.set_tracer_provider(provider)
        for is_per_task in True, False:
            with with_options(QUEUE_PER_TASK=is_per_task):
                send.enqueue("a")
                backend.run()
        names = [span.name for span in spans.get_finished_spans()]
        self.assertEqual(names, ["process mail.shop.tasks.send"] * 2)


class SystemChecks(SimpleTestCase):
    def test_the_settings_of_the_page_pass(self):
        self.assertEqual(list(backend.check()), [])

    def test_errors(self):
        for text, options in {
            "True or False": {"QUEUE_PER_TASK": "false"},
            "needs QUEUE_PER_TASK": {"QUEUE_PER_TASK": False, "TASK_OPTIONS": {"a": {}}},
            "TASK_OPTIONS names 'shop.sned'": {"TASK_OPTIONS": {"shop.sned": {}}},
            "send: concurrency must": {"TASK_OPTIONS": {"shop.tasks.send": {"concurrency": 0}}},
            "two queues": {"queues": ["default", "mail", "mail.shop.tasks.send"]},
        }.items():
            self.assertRegex(checks_with(**options), f"E001 .*{text}")

    def test_a_limit_of_a_queue(self):
        limited = {"mail": {"max_concurrency": 1}}
        self.assertRegex(checks_with(QUEUE_OPTIONS=limited), "W001 .*each task.*max_concurrency")
        self.assertEqual(checks_with(QUEUE_OPTIONS=limited, QUEUE_PER_TASK=False), "")

    def test_a_schedule_in_utc(self):
        plain = scheduling("shop.tasks.send")
        zoned = scheduling("shop.tasks.send", timezone="UTC")
        self.assertRegex(checks_with(QUEUE_OPTIONS=plain, QUEUE_PER_TASK=False), "W002 .*Berlin")
        self.assertEqual(checks_with(QUEUE_OPTIONS=zoned, QUEUE_PER_TASK=False), "")
        self.assertEqual(checks_with(QUEUE_OPTIONS=plain), "")
        with override_settings(TIME_ZONE="UTC"):
            self.assertEqual(checks_with(QUEUE_OPTIONS=plain, QUEUE_PER_TASK=False), "")

    def test_a_shared_schedule_of_a_task_with_options(self):
        self.assertIn("W003", checks_with(QUEUE_OPTIONS=scheduling("search.tasks.index")))

    def test_too_many_queues(self):
        self.assertIn("W004", checks_with(queues=[f"queue{n}" for n in range(100)]))
