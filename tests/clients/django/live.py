"""The backend with a broker and a worker, outside Django's test runner. It runs in `manage.py shell`."""
import asyncio
import os
import unittest
from datetime import datetime, timedelta

from case import jobs, until
from command import Command
from django.core import mail
from django.db import connection, transaction
from django.tasks import default_task_backend as backend
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist, TaskResultMismatch
from django.tasks.signals import task_enqueued
from django.test import override_settings
from django.utils import timezone
from queen_jobs import PermanentError
from shop.dotted import dotted
from shop.hidden import hidden
from shop.indirect import process_id
from shop.models import Order
from shop.tasks import send
from shop.views import commit_steps, count, fail, place_and_crash, query
from site_case import IS_PER_TASK, broker, ended, job_of, options_of, with_options


class Live(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        mail.outbox = []  # As on a site with the locmem backend.
        with connection.schema_editor() as editor:
            editor.create_model(Order)
        cls.worker = Command(cls.addClassCleanup, "worker.log", *os.environ["WORKER"].split())
        cls.worker.event("Running")

    @classmethod
    def tearDownClass(cls):
        cls.worker.process.terminate()
        assert cls.worker.status() == 0, cls.worker.output()

    def signals(self, result):
        self.worker.event("signal", result.id, result.status)
        return [status for [status] in self.worker.events("signal", result.id)]

    def test_results(self):
        enqueued = []
        task_enqueued.connect(lambda task_result, **kwargs: enqueued.append(task_result.id), weak=False)
        result = ended(send.enqueue(to="a"))
        self.assertEqual((result.return_value, result.attempts, result.errors, enqueued), ("Mailed a", 1, [], [result.id]))
        self.assertTrue(result.enqueued_at and result.started_at <= result.finished_at)
        self.assertEqual(self.signals(result), ["RUNNING", "SUCCESSFUL"])
        self.assertEqual(send.get_result(result.id).kwargs, {"to": "a"})
        self.assertRaises(TaskResultMismatch, fail.get_result, result.id)
        for id in "", "mail", "mail:..", "mail:\0", "other:1", "mail:1", "mail:" + "1" * 2000:
            self.assertRaises(TaskResultDoesNotExist, send.get_result, id)
        self.assertRaises(TaskResultDoesNotExist, backend.cancel, "mail:" + "1" * 20000)

    def test_a_commit_and_a_rollback(self):
        for options in {"DATABASE": "default", "URL": "no broker"}, {}:
            with with_options(**options), transaction.atomic():
                with transaction.atomic():
                    dropped = send.enqueue("dropped")
                    transaction.set_rollback(True)
                kept = send.enqueue("kept")
                self.assertIsNone(jobs.get(*job_of(kept)))
                self.assertRaises(ValueError, send.enqueue, float("nan"))
            self.assertEqual(ended(kept).return_value, "Mailed kept")
            self.assertRaises(TaskResultDoesNotExist, dropped.refresh)

    def test_a_refresh_before_and_after_the_commit(self):
        for options in {"DATABASE": "default"}, {}:
            with with_options(**options), transaction.atomic():
                with transaction.atomic():
                    dropped = send.enqueue("dropped")
                    transaction.set_rollback(True)
                self.assertRaises(TaskResultDoesNotExist, dropped.refresh)
                kept = send.enqueue("kept")
                enqueued_at = kept.enqueued_at
                kept.refresh()
                self.assertEqual(kept.status, "READY")
                self.assertRaises(transaction.TransactionManagementError, kept.cancel)
            self.assertEqual(send.get_result(kept.id).enqueued_at, enqueued_at)
            self.assertEqual(ended(kept).enqueued_at, enqueued_at)

    def test_a_task_that_workers_do_not_import(self):
        with self.assertLogs("queen_jobs") as logs:
            process_id.enqueue()
            dotted.enqueue()
            send.enqueue("a")
            for _ in range(2):
                result = hidden.enqueue()
                result.refresh()
                self.assertTrue(result.cancel())
        [line] = logs.output
        self.assertIn("Workers do not import the task shop.hidden.hidden", line)

    def test_a_queue_that_is_deleted_while_in_use(self):
        queue = "mail.shop.tasks.send" if IS_PER_TASK else "mail"
        for options in {"DATABASE": "default"}, {}:
            with with_options(**options):
                before = ended(send.enqueue("before"))
                broker.delete(f"resources/queues/{queue}").raise_for_status()
                self.assertEqual(ended(send.enqueue("after")).return_value, "Mailed after")
            self.assertRaises(TaskResultDoesNotExist, before.refresh)
            self.assertEqual(options_of(queue)["leaseScope"], "message")
        until(lambda: options_of(queue)["retryLimit"] == 5)
        until(lambda: broker.get("schedules/mail/nightly").is_success)

    def test_run_after_and_a_cancel(self):
        time = timezone.now().replace(microsecond=0) + timedelta(days=1)
        for aware in True, False:
            with override_settings(USE_TZ=aware):
                result = send.using(run_after=time if aware else timezone.make_naive(time), queue_name="default").enqueue("later")
                self.assertEqual(send.get_result(result.id).status, "READY")
                self.assertEqual(send.get_result(result.id).enqueued_at, result.enqueued_at)
            self.assertEqual(datetime.fromisoformat(jobs.get(*job_of(result))["runAt"]), time)
        self.assertTrue(result.cancel())
        self.assertEqual((ended(result).status, result.attempts), ("FAILED", 0))

    def test_once_and_an_async_task(self):
        placed = ended(place_and_crash.enqueue(77))
        self.assertEqual((placed.status, placed.errors[0].exception_class), ("SUCCESSFUL", ChildProcessError))
        counted = ended(asyncio.run(count.aenqueue(total=77)))
        self.assertEqual(counted.return_value, [1, counted.id, "MainThread"])
        self.assertEqual(self.signals(counted), ["RUNNING", "SUCCESSFUL"])

    def test_once_with_steps(self):
        result = ended(commit_steps.enqueue(["a", "b", "a"]))
        self.assertEqual(result.return_value, [True, True, False])
        self.assertRegex(self.worker.output(), r"shop\.views\.commit_steps .* the step 'a'")

    def test_failures(self):
        errors = {"plain": [KeyError] * 2, "permanent": [PermanentError], "result": [PermanentError], "crash": [ChildProcessError] * 2}
        for how, classes in errors.items():
            result = ended(fail.enqueue(how))
            self.assertEqual([error.exception_class for error in result.errors], classes)
            self.assertEqual(self.signals(result), ["RUNNING"] * len(classes) + ["FAILED"])

    def test_a_traceback_is_whole_and_starts_outside_the_worker(self):
        first, last = ended(query.enqueue(f"select '{'x' * 900}'::int")).errors
        self.assertIn("in query", last.traceback)
        self.assertNotIn("queen_jobs/", first.traceback + last.traceback)

    def test_a_query_ends_with_its_process(self):
        def is_running():
            return connection.cursor().execute("select count(*) from pg_stat_activity where query = %s", result.args).fetchone()[0]

        result = query.enqueue("select pg_sleep(600)")
        until(is_running)
        self.assertTrue(result.cancel())
        until(lambda: not is_running())
        until(lambda: "A child process was ended (the job was cancelled" in self.worker.output())

    def test_a_payload_can_name_only_a_task(self):
        for path, state in ("os.getpid", "retrying"), ("this.s", "retrying"), ([], "dead"):
            id = jobs.add("default", {"task": path, "args": [], "kwargs": {}})
            until(lambda id=id, state=state: jobs.get("default", id)["state"] == state)
            self.assertRaises(TaskResultDoesNotExist, backend.get_result, f"default:{id}")
        self.assertIn("the payload of a Django task", jobs.get("default", id)["lastError"])
        self.assertIn("waits for a worker that has the task 'os.getpid'", self.worker.output())
        self.assertNotIn("Zen of Python", self.worker.output())

    def test_the_schedule(self):
        ended(send.enqueue("first"))
        self.assertEqual(os.system("queenctl schedule run mail nightly"), 0)
        queue = jobs.task("mail")(lambda payload: None)
        until(lambda: ["sales@example.com"] in [job["payload"]["args"] for job in queue.list(state="completed")["jobs"]])

    def test_mistakes(self):
        self.assertRaises(InvalidTask, send.using, priority=1)
        self.assertRaisesRegex(RuntimeError, "test runner", backend.run)
        for text, options in {
            "DATABSE": {"DATABSE": "default"},
            "a name in DATABASES": {"DATABASE": "other"},
            "not in QUEUES": {"QUEUE_OPTIONS": {"other": {}}},
            "retries": {"QUEUE_OPTIONS": {"mail": {"retries": 1}}},
            "is not a task": {"QUEUE_OPTIONS": {"mail": {"schedules": {"a": {"every_seconds": 1, "task": "shop.tasks.sned"}}}}},
        }.items():
            with with_options(**options):
                self.assertIn(text, next(backend.check()).msg)
