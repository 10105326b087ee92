"""Handlers that use Django's connections to PostgreSQL."""
import asyncio
import threading
import uuid

import django
import psycopg
from asgiref.sync import sync_to_async
from case import Case, jobs, new_queue, until
from django.conf import settings
from django.db import connections, transaction
from queen_jobs import FakeJobs

NAME = str(uuid.uuid4())
DATABASE = {"ENGINE": "django.db.backends.postgresql", "NAME": "queen", "OPTIONS": {"application_name": NAME}}
settings.configure(DATABASES={
    "default": DATABASE,
    "kept": {**DATABASE, "CONN_MAX_AGE": None, "CONN_HEALTH_CHECKS": True},
    "pooled": {**DATABASE, "OPTIONS": {"pool": {"min_size": 1, "max_size": 2, "timeout": 20}}},
})
django.setup()


def backend(alias):
    with connections[alias].cursor() as cursor:
        cursor.execute("select pg_backend_pid()")
        return cursor.fetchone()[0]


async def async_backend(alias):
    return await sync_to_async(backend)(alias)


def end_connections():
    with psycopg.connect() as connection:
        connection.execute("select pg_terminate_backend(pid, 30000) from pg_stat_activity where application_name = %s", [NAME])


class Connections(Case):
    def test_jobs_outlast_the_end_of_their_connections(self):
        for handler in backend, async_backend:
            with self.subTest(handler.__name__):
                self.queue = new_queue()
                self.work(handler, concurrency=1)
                self.results("default", "kept")
                end_connections()
                _, first, second = self.results("default", "kept", "kept")
                self.assertEqual(first, second)

    def test_more_threads_than_the_pool_has_connections(self):
        all_running = threading.Barrier(5)

        def query_then_fail(alias):
            all_running.wait()
            raise ValueError(backend(alias))

        self.work(query_then_fail)
        for job in self.ended(*["pooled"] * 5):
            self.assertRegex(job["lastError"], "^ValueError")

    def test_async_jobs_return_their_connection_to_the_pool(self):
        self.work(async_backend)
        self.results(*["pooled"] * 5)
        until(lambda: (stats := connections["pooled"].pool.get_stats())["pool_available"] == stats["pool_size"])

    def test_a_running_async_job_keeps_its_connection_unless_it_breaks(self):
        held = []

        async def handle(payload):
            held.append(await async_backend("default"))
            await asyncio.sleep(payload)

        self.work(handle)
        self.add(3600)
        until(lambda: held)
        self.results(0)
        end_connections()
        self.results(0)
        self.assertEqual([pid == held[0] for pid in held], [True, True, False])

    def test_the_fake_keeps_the_transaction_of_a_test(self):
        (fake := FakeJobs()).add("q", "default")
        with transaction.atomic():
            fake.run({"q": backend})
            self.assertEqual(fake.added()[0].result, backend("default"))

    def test_adds_in_a_transaction(self):
        connections.close_all()
        with transaction.atomic(), connections["default"].chunked_cursor() as named:
            ids = [jobs.add_in_transaction(target, self.queue, 1) for target in (connections["default"], named)]
        connections.close_all()
        until(lambda: all(jobs.get(self.queue, id) for id in ids))
