"""Each option of add_in_transaction reaches the broker through its SQL function, and the call waits for no request."""

import asyncio
import queue
import threading
from dataclasses import dataclass
from unittest.mock import Mock

import psycopg
from case import Case, jobs, until
from queen_jobs import AsyncJobs, Jobs


@dataclass
class Order:
    total: int


class Waiting(Case):
    def test_the_check_of_the_queue_does_not_hold_up_the_transaction(self):
        committed, checks = threading.Event(), queue.Queue()

        def hold(request):
            checks.put(threading.current_thread() is not threading.main_thread() and committed.wait(60))
            yield request

        jobs.create_queue(self.queue)
        Jobs(intercept=hold).add_in_transaction(Mock(), self.queue, 1)
        asyncio.run(AsyncJobs(intercept=hold).add_in_transaction(Mock(), self.queue, 1))
        committed.set()
        self.assertEqual([checks.get(timeout=60), checks.get(timeout=60)], [True, True])


class Options(Case):
    def commit(self, **options):
        with psycopg.connect() as connection:
            return jobs.add_in_transaction(connection, self.queue, {"to": "ada"}, **options)

    def stored(self, **options):
        id = self.commit(**options)
        until(lambda: jobs.get(self.queue, id))
        job = jobs.get(self.queue, id)
        self.assertEqual(job["data"], {"to": "ada"})
        return job

    def test_a_unique_key(self):
        self.stored(id="first", unique_key="k")
        until(lambda: jobs.get(self.queue, "first")["state"] == "ready")
        self.assertEqual(jobs.add_or_find(self.queue, 2, unique_key="k"), ("first", True))

    def test_a_row_factory_for_other_rows(self):
        with psycopg.connect(row_factory=psycopg.rows.class_row(Order)) as connection:
            id = jobs.add_in_transaction(connection, self.queue, 1)
        self.assertEqual(jobs.get(self.queue, id)["data"], 1)

    def test_a_flow_and_a_delay(self):
        job = self.stored(flow={"key": self.queue}, delay_seconds=3600)
        self.assertEqual((job["state"], job["flow"]["key"]), ("scheduled", self.queue))
