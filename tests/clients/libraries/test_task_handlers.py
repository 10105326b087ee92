"""How a task's function is called: its parameters, its schema and `around`."""
import asyncio
import contextvars
import functools
import threading
from datetime import date
from decimal import Decimal

from case import until
from pydantic import BaseModel, ConfigDict, Field, SecretStr, ValidationError
from task_case import TaskCase

current = contextvars.ContextVar("current")


def plain_around(job, run):
    current.set(job.id)
    try:
        return ["returned", run()]
    except ZeroDivisionError:
        return ["raised", job.payload]


async def async_around(job, run):
    current.set(job.id)
    try:
        return ["returned", await run()]
    except ZeroDivisionError:
        return ["raised", job.payload]


class Functions(TaskCase):
    def test_only_a_parameter_named_job_gets_it(self):
        def keyword(payload, other=1, *, job):
            return job.id

        decorated = functools.wraps(keyword)(lambda *args, **kwargs: keyword(*args, **kwargs))
        tasks = [self.task(each) for each in (keyword, decorated, lambda payload, other=7: other, lambda *args, **kwargs: [args, kwargs])]
        self.work(*tasks)
        self.assertEqual([self.result(task, task.add(1, id="a")) for task in tasks], ["a", "a", 7, [[1], {}]])

    def test_either_around_wraps_either_function(self):
        def plain(payload, job):
            job.progress(1 / payload)
            if job.attempt == 1:
                job.postpone(0)
            return current.get()

        async def coroutine(payload, job):
            await job.progress(0)
            return plain(payload, job)

        for around in plain_around, async_around:
            tasks = self.task(plain), self.task(coroutine)
            self.work(*tasks, around=around)
            for task in tasks:
                self.assertEqual(self.result(task, id := task.add(1)), ["returned", id])
                self.assertEqual(self.result(task, task.add(0)), ["raised", 0])

    def test_a_cancel_reaches_an_async_function_through_a_plain_around(self):
        steps = []

        async def hang(payload):
            try:
                steps.append("began")
                await asyncio.Event().wait()
            finally:
                steps.append("ended")

        self.work(task := self.task(hang), around=plain_around, lease_seconds=3)
        id = task.add(1)
        until(lambda: steps)
        task.cancel(id)
        until(lambda: steps[-1] == "ended")

    def test_a_timed_out_function_keeps_its_slot(self):
        release, errors = threading.Event(), []
        for around in None, async_around:
            release.clear()
            task = self.task(lambda payload: release.wait(), timeout_seconds=1)
            self.work(task, concurrency=1, around=around, on_error=lambda error, job: errors.append((type(error), job.payload)))
            self.assertIn("timeout_seconds, 1", self.error(task, task.add(1)))
            self.assertFalse(self.jobs.healthy())
            release.set()
            until(self.jobs.healthy)
            self.doCleanups()
        until(lambda: errors[1:])
        self.assertEqual(errors, [(TimeoutError, 1)] * 2)

    def test_the_loop_is_patched_only_on_request(self):
        async def is_patched(payload):
            return asyncio.get_running_loop().get_task_factory() is not None

        for options in {}, {"contain": True}:
            self.work(task := self.task(is_patched), **options)
            self.assertEqual(self.result(task, task.add(1)), bool(options))


class Invoice(BaseModel):
    model_config = ConfigDict(strict=True)
    due: date = Field(alias="dueOn")
    total: Decimal = Field(gt=0)


class Login(BaseModel):
    password: SecretStr


class Schemas(TaskCase):
    def test_a_model_makes_the_round_trip(self):
        seen, invoice = [], Invoice(dueOn=date(2030, 1, 2), total=Decimal("1.10"))
        self.work(task := self.task(lambda payload: seen.append(payload) or payload, schema=Invoice))
        for payload in invoice, invoice.model_dump(by_alias=True):
            self.assertEqual(self.result(task, id := task.add(payload)), {"dueOn": "2030-01-02", "total": "1.10"})
            self.assertEqual((seen.pop(), task.get(id)["payload"]), (invoice, invoice))

    def test_each_way_to_add_checks(self):
        task, changed = self.task(schema=Invoice), Invoice(dueOn=date.min, total=Decimal(1))
        changed.total = Decimal(0)
        for add in (task.add, lambda bad: task.add_many([{"payload": bad}]), lambda bad: task.debounce("a", bad, delay_seconds=1),
                    lambda bad: task.schedule("a", bad, every_seconds=1),
                    lambda bad: self.task(schema=Invoice, schedules={"a": {"every_seconds": 1, "payload": bad}})):
            for bad in {}, changed:
                self.assertRaisesRegex(ValidationError, "total", add, bad)
        self.assertEqual(task.list()["jobs"], [])

    def test_a_stored_payload_that_does_not_fit_is_dead_at_once(self):
        task = self.task(schema=Invoice, retry_limit=5)
        self.jobs.create_queue(task.name)
        self.work(task)
        self.assertIn("does not fit the schema", self.error(task, id := self.jobs.add(task.name, {"total": "x"})))
        self.assertEqual((task.get(id)["attempts"], task.get(id)["payload"]), (1, {"total": "x"}))

    def test_a_masked_secret_is_refused(self):
        self.assertRaisesRegex(ValueError, "Login.password changes", self.task(schema=Login).add, Login(password="a"))

    def test_a_model_needs_the_option(self):
        self.assertRaisesRegex(TypeError, "schema=Login", self.task().add, Login(password="a"))
