"""`tx` and `job.once` with each real driver."""
import asyncio
import socket
from contextlib import asynccontextmanager, closing, contextmanager

import asyncpg
import django
import psycopg
import psycopg2.extras
from case import until
from django.conf import settings
from django.db import connection, transaction
from queen_jobs import AsyncJobs, Jobs
from sqlalchemy import NullPool, create_engine
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import sessionmaker
from task_case import TaskCase, echo, options_of

settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "queen"}})
django.setup()
PAYLOAD = {"z": "100%s :p0 $1 '\\ é\0", "a": [2**63, None]}


@contextmanager
def with_psycopg2(**options):
    with closing(psycopg2.connect("", **options)) as tx, tx:
        yield tx


@contextmanager
def with_django():
    with transaction.atomic():
        yield connection


@contextmanager
def cursor_of(begin, **options):
    with begin(**options) as tx, tx.cursor() as cursor:
        yield cursor


@asynccontextmanager
async def with_async_psycopg():
    async with await psycopg.AsyncConnection.connect() as tx:
        yield tx


@asynccontextmanager
async def with_asyncpg():
    async with asyncpg.create_pool(min_size=1) as pool, pool.acquire() as tx, tx.transaction():
        yield tx


PLAIN = {
    "psycopg": psycopg.connect,
    "psycopg's cursor": lambda: cursor_of(psycopg.connect, row_factory=psycopg.rows.dict_row),
    "psycopg2": with_psycopg2,
    "psycopg2's cursor": lambda: cursor_of(with_psycopg2, cursor_factory=psycopg2.extras.RealDictCursor),
    "Django": with_django,
    "Django's cursor": lambda: cursor_of(with_django),
    "SQLAlchemy's Session": sessionmaker(create_engine("postgresql+psycopg2://", poolclass=NullPool)).begin,
    "SQLAlchemy's Connection": create_engine("postgresql+psycopg://", poolclass=NullPool).begin,
}
ASYNC = {
    "psycopg": with_async_psycopg,
    "asyncpg": with_asyncpg,
    "SQLAlchemy's Session": async_sessionmaker(create_async_engine("postgresql+asyncpg://", poolclass=NullPool)).begin,
    "SQLAlchemy's Connection": create_async_engine("postgresql+psycopg://", poolclass=NullPool).begin,
}


class Drivers(TaskCase):
    """Each job has three attempts. The first rolls back, and the others commit."""

    def check(self, function, drivers):
        self.target, self.firsts = self.task(), []
        self.target.resume()
        self.work(task := self.task(function, retry_limit=2, retry_delay=0))
        for name, id in [(name, task.add(name)) for name in drivers]:
            with self.subTest(name):
                self.result(task, id)
                self.assertEqual([first for driver, first in self.firsts if driver == name], [True, True, False])
        self.work(self.target)
        ids = {f"{call} {name} {attempt}" for call in ("tx", "by name") for name in drivers for attempt in (2, 3)}
        for id in ids:
            self.assertEqual(self.result(self.target, id), PAYLOAD)
        self.assertEqual({job["id"] for job in self.target.list()["jobs"]}, ids)

    def test_plain(self):
        def write(name, job):
            with PLAIN[name]() as tx:
                self.firsts.append((name, job.once(tx)))
                self.target.add(PAYLOAD, tx=tx, id=f"tx {name} {job.attempt}")
                self.jobs.add_in_transaction(tx, self.target.name, PAYLOAD, id=f"by name {name} {job.attempt}")
                assert job.attempt > 1
            assert job.attempt > 2

        self.check(write, PLAIN)

    def test_async(self):
        jobs = AsyncJobs()

        async def write(name, job):
            async with ASYNC[name]() as tx:
                self.firsts.append((name, await job.once(tx)))
                await jobs.task(self.target.name)(echo).add(PAYLOAD, tx=tx, id=f"tx {name} {job.attempt}")
                await jobs.add_in_transaction(tx, self.target.name, PAYLOAD, id=f"by name {name} {job.attempt}")
                assert job.attempt > 1
            assert job.attempt > 2

        self.check(write, ASYNC)


class Transactions(TaskCase):
    def test_a_first_add_needs_no_broker(self):
        task = self.task()
        with socket.socket() as refusing, psycopg.connect() as tx:
            refusing.bind(("127.0.0.1", 0))
            cut_off = Jobs(f"http://127.0.0.1:{refusing.getsockname()[1]}").task(task.name)(echo)
            self.assertRaises(OSError, cut_off.add, 0)
            added = cut_off.add_many([{"payload": None, "unique_key": "a"}, {"payload": "2", "delay_seconds": 3600},
                                      {"payload": 3, "flow": {"key": task.name}}], tx=tx, headers={"a": "b"})
        until(lambda: [(job := task.get(id)) and (job["payload"], job["state"], job["headers"].get("a")) for id, _ in added]
              == [(None, "ready", "b"), ("2", "scheduled", "b"), (3, "ready", "b")])
        self.assertEqual(options_of(task)["leaseScope"], "message")

    def test_once_refuses_autocommit(self):
        self.work(task := self.task(lambda payload, job: job.once(connection)))
        self.assertIn("needs an open transaction", self.error(task, task.add(1)))

    def test_a_forgotten_await_is_no_yes(self):
        async def write(payload, job):
            async with with_asyncpg() as tx:
                return bool(job.once(tx))

        self.work(task := self.task(write))
        self.assertIn("needs `await job.once(tx)`", self.error(task, task.add(1)))

    def test_wrong_transactions(self):
        async def add():
            async with with_asyncpg() as tx:
                self.task().add(1, tx=tx)

        self.assertRaisesRegex(TypeError, "needs a task of AsyncJobs", asyncio.run, add())
        self.assertRaisesRegex(TypeError, "not Atomic", self.task().add, 1, tx=transaction.atomic())
        self.assertRaisesRegex(TypeError, "is encrypted", self.task(encryption_enabled=True).add, 1, tx=connection)

    def test_the_value_of_an_atomic_block_is_refused(self):
        with transaction.atomic() as tx:
            self.assertRaisesRegex(TypeError, "tx is None", self.task().add, 1, tx=tx)
            self.assertRaisesRegex(TypeError, "tx is None", self.task().add_many, [{"payload": 1}], tx=tx)
