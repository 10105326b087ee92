"""The Python job libraries behind one interface. Each is imported only by its own process."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from typing import Any

import asyncpg

Run = dict[str, Any]
Handler = Callable[[int], Awaitable[None]]


@dataclass
class System:
    database: str
    add: Callable[[int], Awaitable[object]]
    add_many: Callable[[range], Awaitable[object]]
    work: Callable[[int, asyncio.Event], Coroutine[Any, Any, None]]  # with that many slots, until the event is set


@dataclass
class Payload:
    n: int


async def execute(database: str, statement: str) -> None:
    connection = await asyncpg.connect(database)
    await connection.execute(statement)
    await connection.close()


@asynccontextmanager
async def new_database(run: Run) -> AsyncIterator[str]:
    await execute(run["database"], f"create database {run['name']}")
    yield f"postgresql:///{run['name']}?user=queen&host={run['runDir']}/postgres"
    await execute(run["database"], f"drop database {run['name']} with (force)")


@asynccontextmanager
async def with_queen(run: Run, handle: Handler) -> AsyncIterator[System]:
    from queen_jobs import AsyncJobs

    jobs = AsyncJobs(url=run["url"])

    async def handler(payload: dict[str, int]) -> None:
        await handle(payload["n"])

    tasks = [jobs.task(f"{run['name']}-{i}")(handler) for i in range(run["tasks"])]

    async def add_many(numbers: range) -> None:
        async with asyncio.TaskGroup() as adds:
            for i, task in enumerate(tasks):
                adds.create_task(task.add_many([{"payload": {"n": n}} for n in numbers if n % len(tasks) == i]))

    yield System(run["database"], lambda n: tasks[n % len(tasks)].add({"n": n}), add_many,
                 lambda slots, stop: jobs.work(tasks, concurrency=slots, stop=stop))


@asynccontextmanager
async def with_awa(run: Run, handle: Handler) -> AsyncIterator[System]:
    import awa

    async def task(job: Any) -> None:
        await handle(job.args.n)

    async def work(slots: int, stop: asyncio.Event) -> None:
        await client.start([("default", slots)], poll_interval_ms=50)
        await stop.wait()
        await client.shutdown()

    async with new_database(run) as database, awa.AsyncClient(database) as client:
        await client.migrate()
        await client.install_queue_storage()
        client.task(Payload)(task)
        yield System(database, lambda n: client.insert(Payload(n)),
                     lambda numbers: client.enqueue_many_copy([Payload(n) for n in numbers]), work)


@asynccontextmanager
async def with_pgqueuer(run: Run, handle: Handler) -> AsyncIterator[System]:
    from pgqueuer import AsyncpgDriver, AsyncpgPoolDriver, Queries, QueueManager

    async def task(job: Any) -> None:
        await handle(int(job.payload))

    def entrypoint(n: int) -> str:
        return f"job{n % run['tasks']}"

    async def work(slots: int, stop: asyncio.Event) -> None:
        manager = QueueManager(queries)
        manager.shutdown = stop
        for n in range(run["tasks"]):
            manager.entrypoint(entrypoint(n))(task)
        await manager.run(batch_size=slots // 2, max_concurrent_tasks=slots)  # the largest batch that it allows

    async def keep_session(connection: object) -> None:
        """Saves the statement with which the pool resets a connection after each use."""

    async with new_database(run) as database, asyncpg.create_pool(database, reset=keep_session) as pool:
        connection = await asyncpg.connect(database)
        queries = Queries(AsyncpgDriver(connection) if run.get("callers") == 1 else AsyncpgPoolDriver(pool))
        await queries.install()
        yield System(database, lambda n: queries.enqueue(entrypoint(n), b"%d" % n),
                     lambda numbers: queries.enqueue(list(map(entrypoint, numbers)), [b"%d" % n for n in numbers], [0] * len(numbers)),
                     work)
        await connection.close()


@asynccontextmanager
async def with_procrastinate(run: Run, handle: Handler) -> AsyncIterator[System]:
    from procrastinate import App, PsycopgConnector

    async def work(slots: int, stop: asyncio.Event) -> None:
        worker = asyncio.create_task(app.run_worker_async(concurrency=slots, install_signal_handlers=False, delete_jobs="successful"))
        await stop.wait()
        worker.cancel()
        with suppress(asyncio.CancelledError):
            await worker

    async with new_database(run) as database, App(connector=PsycopgConnector(conninfo=database, min_size=10)).open_async() as app:
        await app.schema_manager.apply_schema_async()
        task = app.task(name="job")(handle)
        yield System(database, lambda n: task.defer_async(n=n), lambda numbers: task.batch_defer_async(*({"n": n} for n in numbers)), work)


SYSTEMS = {"Queen": with_queen, "awa": with_awa, "PgQueuer": with_pgqueuer, "Procrastinate": with_procrastinate}
