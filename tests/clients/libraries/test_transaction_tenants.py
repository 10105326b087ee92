"""An add in a transaction goes to its caller's tenant, or fails. The broker takes tenants from a header."""

import asyncio
import socket
import threading
import unittest
import uuid
from contextvars import ContextVar

import psycopg
from case import PATIENCE_SECONDS, until
from django.db import transaction
from django.tasks import task as django_task
from django.tasks.exceptions import TaskResultDoesNotExist
from django.test import override_settings
from queen_jobs import AsyncJobs, Jobs, QueenError
from task_case import echo
from test_task_transactions import ASYNC, PLAIN

DEFAULT_TENANT = "00000000-0000-0000-0000-000000000001"
tenant = ContextVar("tenant")


def with_tenant(request):
    request.headers["X-Queen-Tenant"] = tenant.get()
    yield request


def as_new_tenant():
    tenant.set(str(uuid.uuid4()))


def variants():
    return [{}, {"delay_seconds": 3600}, {"unique_key": str(uuid.uuid4())}, {"flow": {"key": str(uuid.uuid4())}}]


def mail(to):
    return to


class RowlessCursor:
    def __init__(self, connection):
        self._connection = connection

    def execute(self, query, values):
        self._connection.execute(query, values)


class Tenants(unittest.TestCase):
    def setUp(self):
        self.jobs = Jobs(intercept=with_tenant)
        self.task = self.jobs.task(str(uuid.uuid4()))(echo)
        as_new_tenant()

    def assert_jobs(self, ids):
        self.assertEqual([(job := self.task.get(id)) and job["payload"] for id in ids], [1] * len(ids))

    def assert_default_tenant_has_none(self):
        tenant.set(DEFAULT_TENANT)
        with psycopg.connect() as tx:
            last = self.task.add(1, tx=tx)
        until(lambda: self.task.list()["jobs"])
        self.assertEqual([job["id"] for job in self.task.list()["jobs"]], [last])

    def test_each_plain_driver(self):
        for name, begin in PLAIN.items():
            with self.subTest(name), self.assertNoLogs("queen_jobs"):
                as_new_tenant()
                self.task.resume()
                with begin() as tx:
                    ids = [added.id for added in self.task.add_many([{"payload": 1, **job} for job in variants()], tx=tx)]
                    ids += [self.jobs.add_in_transaction(tx, self.task.name, 1, **job) for job in variants()]
                self.assert_jobs(ids)
        self.assert_default_tenant_has_none()

    def test_each_async_driver(self):
        async def add(begin):
            jobs = AsyncJobs(intercept=with_tenant)
            async with begin() as tx:
                first = await jobs.task(self.task.name)(echo).add(1, tx=tx)
                return [first] + [await jobs.add_in_transaction(tx, self.task.name, 1, **job) for job in variants()]

        for name, begin in ASYNC.items():
            with self.subTest(name):
                as_new_tenant()
                self.task.resume()
                self.assert_jobs(asyncio.run(add(begin)))
        self.assert_default_tenant_has_none()

    def test_a_rollback_drops_the_job(self):
        with psycopg.connect() as tx:
            dropped = self.task.add(1, tx=tx)
            tx.rollback()
            kept = self.task.add(1, tx=tx)
        self.assert_jobs([kept])
        self.assertIsNone(self.task.get(dropped))

    def test_once_and_the_jobs_of_a_handler_stay_in_the_tenant(self):
        own = tenant.get()

        def with_own_tenant(request):
            request.headers["X-Queen-Tenant"] = own
            yield request

        jobs = Jobs(intercept=with_own_tenant)
        target = jobs.task(self.task.name)(echo)

        @jobs.task(str(uuid.uuid4()))
        def place(payload, job):
            with psycopg.connect() as tx:
                return job.once(tx) and target.add(1, tx=tx)

        stop = threading.Event()
        worker = threading.Thread(target=jobs.work, args=[[place]], kwargs={"stop": stop}, daemon=True)
        worker.start()
        self.addCleanup(worker.join, PATIENCE_SECONDS)
        self.addCleanup(stop.set)
        self.assert_jobs([place.wait(place.add(1), PATIENCE_SECONDS)["result"]])

    def test_a_refusal_adds_nothing(self):
        with psycopg.connect() as tx, socket.socket() as refusing:
            refusing.bind(("127.0.0.1", 0))
            cut_off = Jobs(f"http://127.0.0.1:{refusing.getsockname()[1]}").task(self.task.name)(echo)
            self.assertRaisesRegex(OSError, "must ask the broker for its tenant", cut_off.add, 1, tx=tx)

            tx.execute("""create role shop; grant usage on schema queen to shop;
                grant execute on function queen.add to shop; set local role shop""")
            self.assertRaisesRegex(RuntimeError, "grant execute on function queen.add_as to", self.task.add, 1, tx=tx)
            tenant.set("no UUID")
            self.assertRaises(QueenError, self.task.add, 1, tx=tx)
        with psycopg.connect(autocommit=True) as tx:
            self.assertRaisesRegex(psycopg.Error, "must return the rows", self.task.add, 1, tx=RowlessCursor(tx))
        self.assert_default_tenant_has_none()


class Django(unittest.TestCase):
    def task(self, **options):
        self.enterContext(override_settings(TASKS={"default": {"BACKEND": "queen_jobs.django.Backend", "OPTIONS": options}}))
        return django_task(mail)

    def test_a_job_goes_to_the_tenant_of_its_enqueue(self):
        for options in {"DATABASE": "default"}, {}:
            with self.subTest(options):
                as_new_tenant()
                send, own = self.task(INTERCEPT=with_tenant, **options), tenant.get()
                with transaction.atomic():
                    result = send.enqueue("ada")
                    as_new_tenant()
                self.assertRaises(TaskResultDoesNotExist, send.get_result, result.id)
                tenant.set(own)
                self.assertEqual(send.get_result(result.id).args, ["ada"])

    def test_a_job_is_not_sent_if_the_commit_has_another_tenant(self):
        local = threading.local()

        def with_local_tenant(request):
            request.headers["X-Queen-Tenant"] = local.tenant
            yield request

        send = self.task(INTERCEPT=with_local_tenant)
        with self.assertRaisesRegex(RuntimeError, "set DATABASE"), transaction.atomic():
            local.tenant = str(uuid.uuid4())
            result = send.enqueue("ada")
            local.tenant = str(uuid.uuid4())
        self.assertRaises(TaskResultDoesNotExist, send.get_result, result.id)

    def test_a_job_is_not_sent_if_its_tenant_was_unknown_at_the_enqueue(self):
        with self.assertRaisesRegex(RuntimeError, "did not name its tenant"), transaction.atomic():
            local = [str(uuid.uuid4()), "no UUID"]

            def with_last_tenant(request):
                request.headers["X-Queen-Tenant"] = local[-1]
                yield request

            self.task(INTERCEPT=with_last_tenant).enqueue("ada")
            local.pop()
