"""A site switches to QUEUE_PER_TASK, and then uses what that offers. It runs like live.py."""
import asyncio
import unittest

from case import PATIENCE_SECONDS, jobs, until
from command import Command
from django.core.management import CommandError, call_command
from django.db import transaction
from django.tasks.exceptions import TaskResultDoesNotExist
from search.tasks import index
from shop.indirect import long_a, long_b, process_id
from shop.tasks import send
from site_case import broker, ended, job_of, options_of, with_options


def start_worker(add_cleanup, name, *options):
    arguments = "manage.py", "queen_worker", "--processes", "1", *options
    worker = Command(add_cleanup, f"{name}.log", *arguments)
    add_cleanup(stop, worker)
    worker.event("Running")
    return worker


def stop(worker):
    worker.process.terminate()
    assert worker.status() == 0, worker.output()


def schedules():
    listed = broker.get("schedules").json()["schedules"]
    return sorted((each["queue"], each["timezone"]) for each in listed)


def send_as_before(to):
    with with_options(QUEUE_PER_TASK=False):
        return send.enqueue(to)


class TwoReleases(unittest.TestCase):
    def test_the_deploy(self):
        old = start_worker(self.addCleanup, "old", "--settings", "config.previous")
        finished = ended(send_as_before("finished"))
        self.assertIn(("mail", "UTC"), schedules())
        self.assertNotIn("mail.shop.tasks.send", dict(schedules()))
        early = index.using(queue_name="mail").enqueue("early")
        unknown = jobs.add("mail", {"task": index.module_path, "args": [7], "kwargs": {}})
        self.outlast_retries(unknown)
        stop(old)
        left = send_as_before("left")
        unselected = index.enqueue("unselected")
        excluded = send.enqueue("excluded")

        selection = "--queues", "mail", "--exclude-queues", "mail.shop.tasks.send"
        start_worker(self.addCleanup, "new", *selection, "--max-jobs-per-child", "4")
        jobs.retry("mail", unknown)
        self.assertEqual(jobs.wait("mail", unknown, PATIENCE_SECONDS)["result"], "Indexed 7")
        self.assertEqual(ended(early).return_value, "Indexed early")
        self.assertEqual(ended(left).return_value, "Mailed left")
        self.assertEqual(send.get_result(finished.id).return_value, "Mailed finished")
        in_mail = process_id.using(queue_name="mail")
        fourth, fifth = (ended(in_mail.enqueue()).return_value for _ in range(2))
        self.assertNotEqual(fourth, fifth)
        self.assertEqual(index.get_result(unselected.id).status, "READY")
        with with_options(QUEUE_PER_TASK=False):
            self.assertEqual(send.get_result(excluded.id).status, "READY")

    def outlast_retries(self, id):
        def job():
            return jobs.get("mail", id)

        for _ in range(options_of("mail")["retryLimit"] + 1):
            jobs.retry("mail", id)
            until(lambda: job()["state"] == "retrying")
        self.assertEqual({attempt["outcome"] for attempt in job()["history"]}, {"postponed"})
        self.assertEqual(job()["attempts"], len(job()["history"]))  # They bound the wait.


class OwnQueues(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        start_worker(cls.addClassCleanup, "own")
        ended(send.enqueue("first"))

    def pause_index(self):
        """Returns the function that resumes it."""
        queue = jobs.task("default.search.tasks.index")(lambda payload: None)
        queue.pause()
        self.addCleanup(queue.resume)
        return queue.resume

    def test_options(self):
        for queue, retry_limit in {
            "mail.shop.tasks.send": 5,
            "default.shop.tasks.send": 1,
            "default.search.tasks.index": 9,
            "mail.search.tasks.index": 9,
            "default.search.tasks.rebuild": 0,
        }.items():
            self.assertEqual(options_of(queue)["retryLimit"], retry_limit, queue)

    def test_a_payload_has_only_the_arguments(self):
        job = jobs.get(*job_of(ended(index.enqueue(7))))
        self.assertEqual(job["data"], {"args": [7], "kwargs": {}})

    def test_each_schedule_exists_once_in_the_time_zone(self):
        queue = "default.search.tasks.rebuild"
        self.assertEqual(schedules(), [(queue, "Europe/Berlin"), ("mail", "Europe/Berlin")])
        id = broker.post(f"schedules/{queue}/nightly/run", json={}).json()["transactionId"]
        self.assertEqual(jobs.wait(queue, id, PATIENCE_SECONDS)["result"], "Rebuilt pages")

    def test_long_paths(self):
        def value_of(result):
            self.assertLess(len(result.id), 64)
            until(lambda: result.refresh() or result.is_finished)
            return result.return_value

        self.assertEqual([value_of(long_a.enqueue()), value_of(long_b.enqueue())], ["a", "b"])

    def test_too_many_queues_for_one_worker(self):
        with with_options(queues=[f"queue{n}" for n in range(100)]):
            self.assertRaisesRegex(CommandError, "at most 1000 queues", call_command, "queen_worker")

    def test_a_unique_key(self):
        resume = self.pause_index()
        unique = index.using(unique_key="page")
        with with_options():
            first = unique.enqueue(1)
            self.assertEqual(unique.enqueue(2).id, first.id)
        through_database = unique.enqueue(3)
        until(lambda: jobs.get(*job_of(through_database)) is None)
        self.assertEqual(ended(send.using(unique_key="page").enqueue("a")).status, "SUCCESSFUL")
        resume()
        self.assertEqual(ended(first).return_value, "Indexed 1")
        self.assertRaises(TaskResultDoesNotExist, through_database.refresh)

    def test_a_flow_and_a_cancel(self):
        self.pause_index()
        with transaction.atomic():
            member = index.using(flow={"key": "batch"}).enqueue(1)
            last = send.using(flow={"key": "batch", "after": "ended"}).enqueue("editor")
        until(lambda: jobs.flow("batch")["open"] == jobs.flow("batch")["held"] == 1)
        self.assertTrue(asyncio.run(member.acancel()))
        self.assertEqual((ended(member).status, ended(last).status), ("FAILED", "SUCCESSFUL"))
        self.assertFalse(last.cancel())

    def test_a_debounce(self):
        debounced = index.using(debounce={"key": "page/7", "seconds": 3600})
        first = debounced.enqueue("first")
        with transaction.atomic():
            debounced.enqueue("last")
        with transaction.atomic():
            debounced.enqueue("dropped")
            transaction.set_rollback(True)
        self.assertTrue(jobs.move(*job_of(first), delay_seconds=0))
        self.assertEqual(ended(first).return_value, "Indexed last")
