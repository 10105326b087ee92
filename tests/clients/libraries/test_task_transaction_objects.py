"""`tx` and `job.once` take the drivers' transaction objects. Other calls take no `tx`."""

import asyncio
from contextlib import asynccontextmanager, contextmanager, suppress
from functools import partial

import asyncpg
import psycopg
from case import until
from queen_jobs import AsyncJobs, Jobs
from sqlalchemy import NullPool, create_engine
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session
from task_case import TaskCase, echo

engine = create_engine("postgresql+psycopg://", poolclass=NullPool)
async_engine = create_async_engine("postgresql+asyncpg://", poolclass=NullPool)
ENDED = RuntimeError, "has ended"


class Undo(Exception):
    pass


# Each of these gives two functions, which begin a transaction and a nested one.
@contextmanager
def with_psycopg():
    with psycopg.connect() as connection:
        yield connection.transaction, connection.transaction


@contextmanager
def with_sqlalchemy(connect):
    with connect() as owner:
        yield owner.begin, owner.begin_nested


@asynccontextmanager
async def with_async_psycopg():
    async with await psycopg.AsyncConnection.connect() as connection:
        yield connection.transaction, connection.transaction


@asynccontextmanager
async def with_async_sqlalchemy(connect):
    async with connect() as owner:
        yield owner.begin, owner.begin_nested


@asynccontextmanager
async def with_asyncpg():
    @asynccontextmanager
    async def begin():
        tx = connection.transaction()
        async with tx:  # `as` would give None.
            yield tx

    async with asyncpg.create_pool(min_size=1) as pool, pool.acquire() as connection:
        yield begin, begin


PLAIN = {
    "psycopg": with_psycopg,
    "Session": partial(with_sqlalchemy, partial(Session, engine)),
    "Connection": partial(with_sqlalchemy, engine.connect),
}
ASYNC = {
    "psycopg": with_async_psycopg,
    "asyncpg": with_asyncpg,
    "Session": partial(with_async_sqlalchemy, partial(AsyncSession, async_engine)),
    "Connection": partial(with_async_sqlalchemy, async_engine.connect),
}


class TransactionObjects(TaskCase):
    """A handler rolls a nested transaction back, and commits the outer one."""

    def check(self, handler, drivers):
        self.target = self.task()
        self.target.resume()
        task = self.task(handler)
        self.work(task)
        for name in drivers:
            self.assertEqual(self.result(task, task.add(name)), [True, True], name)
        kept = {f"{call} {name}" for call in ("task", "name") for name in drivers}
        until(lambda: {job["id"] for job in self.target.list()["jobs"]} == kept)

    def test_plain(self):
        def write(name, job):
            with PLAIN[name]() as (begin, nest):
                with begin() as tx:
                    with suppress(Undo), nest() as nested:
                        answers = [job.once(nested)]
                        self.target.add(1, tx=nested)
                        raise Undo
                    answers.append(job.once(tx))
                    self.target.add(1, tx=tx, id=f"task {name}")
                    self.jobs.add_in_transaction(tx, self.target.name, 1, id=f"name {name}")
                self.assertRaisesRegex(*ENDED, self.target.add, 1, tx=tx)
                self.assertRaisesRegex(*ENDED, job.once, tx)
            return answers

        self.check(write, PLAIN)

    def test_async(self):
        async def write(name, job):
            jobs = AsyncJobs()
            target = jobs.task(self.target.name)(echo)
            async with ASYNC[name]() as (begin, nest):
                async with begin() as tx:
                    with suppress(Undo):
                        async with nest() as nested:
                            answers = [await job.once(nested)]
                            await target.add(1, tx=nested)
                            raise Undo
                    answers.append(await job.once(tx))
                    await target.add(1, tx=tx, id=f"task {name}")
                    await jobs.add_in_transaction(tx, target.name, 1, id=f"name {name}")
                with self.assertRaisesRegex(*ENDED):
                    await target.add(1, tx=tx)
            return answers

        self.check(write, ASYNC)


class OtherWrites(TaskCase):
    def calls_of(self, jobs):
        task = jobs.task(self.task().name)(echo)
        yield from (task.pause, task.resume)
        yield partial(jobs.create_queue, task.name)
        yield partial(jobs.add, task.name, 1)
        yield partial(jobs.add_many, task.name, [{"payload": 1}])
        for owner, start in (task, ["id"]), (jobs, [task.name, "id"]):
            for call in owner.cancel, owner.retry, owner.unschedule:
                yield partial(call, *start)
            yield partial(owner.move, *start, delay_seconds=1)
            yield partial(owner.debounce, *start, 1, delay_seconds=1)
            yield partial(owner.schedule, *start, 1, every_seconds=3600)

    def test_they_refuse_tx(self):
        with psycopg.connect() as tx:
            for call in self.calls_of(Jobs()):
                with self.subTest(call), self.assertRaises(TypeError):
                    call(tx=tx)
            for call in self.calls_of(AsyncJobs()):
                with self.subTest(call), self.assertRaises(TypeError):
                    asyncio.run(call(tx=tx))
