"""The calls by queue name, as coroutines. Jobs runs them without an event loop."""

import math
import time
from collections.abc import Awaitable, Callable, Iterable
from datetime import datetime
from typing import Any, Literal
from urllib.parse import urlencode

from .._errors import QueenError, is_not_found
from .._http.broker import POLL_SECONDS, Broker
from .._http.encoding import name_of, path_of, present
from .._http.shared_adds import Push
from .._types import Added, Cursor, Flow, FlowStatus, Job, NewJob, Transaction
from .core import Core, store
from .input import camel_case, check_new_job, item_of, time_of, timer_of
from .outbox import add_for_caller, push_of
from .transactions import ignoring_tx

# The pause between the polls of a wait. The broker answers at once if there is no such queue.
MISSING_QUEUE_SECONDS = 0.25
ENDED_STATES = ("completed", "dead", "cancelled")


class Calls:
    """The part of AsyncJobs that adds, reads and changes jobs."""

    def __init__(self, core: Core) -> None:
        self._core = core

    async def create_queue(self, /, queue: str, **options: object) -> None:
        """Creates a job queue, or changes the given options of one. It is safe at every start.

        Args:
            queue: The queue's name.
            **options: Queue options in snake case, such as `retry_limit`.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The queue did not become a job queue, as when it is protected.
        """
        caller = await self._core.callers.current()
        await caller.queues.create(queue, camel_case(options))

    async def add(
        self,
        queue: str,
        payload: object,
        *,
        id: str | None = None,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
        unique_key: str | None = None,
        flow: Flow | None = None,
    ) -> str:
        """Adds a job. Call `create_queue` first, or the add creates an ordered queue.

        Args:
            queue: The queue's name.
            payload: Any JSON.
            id: Makes the call safe to repeat within the queue's dedup window.
            delay_seconds: The job is due after this time.
            run_at: The job is due at this time, which needs a time zone.
            unique_key: Nothing is added while a job with this key waits.
            flow: Makes the job wait for other jobs with the same flow key.

        Returns:
            The id of the new job, or of the one that has this id or key already.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer. The job may still be stored.
            RuntimeError: The broker could not store the job.

        Example::

            id = await jobs.add("mail", {"to": "ada@example.com"}, delay_seconds=60)
        """
        item = item_of(queue, payload, id, delay_seconds, run_at, unique_key, flow)
        added = await self._push(queue, [item])
        return added[0].id

    async def add_or_find(
        self,
        queue: str,
        payload: object,
        *,
        id: str | None = None,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
        unique_key: str | None = None,
        flow: Flow | None = None,
    ) -> Added:
        """Adds a job, and tells whether it was a duplicate. It takes the arguments of `add`.

        Returns:
            The id, and whether nothing was added.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer. The job may still be stored.
            RuntimeError: The broker could not store the job.
        """
        item = item_of(queue, payload, id, delay_seconds, run_at, unique_key, flow)
        added = await self._push(queue, [item])
        return added[0]

    async def add_many(self, queue: str, jobs: Iterable[NewJob]) -> list[Added]:
        """Adds several jobs at once.

        If it raises, some may be stored. Give them ids to make the call safe to repeat.

        Args:
            queue: The queue's name.
            jobs: A dict for each job, with `payload` and the options of `add`.

        Returns:
            For each job, its id and whether it was a duplicate.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The broker could not store a job.

        Example::

            await jobs.add_many("mail", [{"payload": {"to": to}, "id": to} for to in addresses])
        """
        items = []
        for job in jobs:
            check_new_job(job)
            items.append(item_of(queue, **job))
        return await self._push(queue, items) if items else []

    async def add_in_transaction(
        self,
        cursor: Cursor | Transaction,
        queue: str,
        payload: object,
        *,
        id: str | None = None,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
        unique_key: str | None = None,
        flow: Flow | None = None,
    ) -> str:
        """Adds a job when your transaction commits. The other arguments are those of `add`.

        Args:
            cursor: A connection, cursor, session or open transaction of psycopg, asyncpg,
                SQLAlchemy or Django. It must be in Queen's database.
                An async one needs AsyncJobs.

        Returns:
            The id. It finds no job if another one with the same `unique_key` was waiting.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError, OSError: With tenants, the broker has not named the caller's tenant.
            Exception: The driver's own error, if the database refuses the job.
        """
        item = item_of(queue, payload, id, delay_seconds, run_at, unique_key, flow)
        caller = None
        if self._core.is_fake:
            await self._push(queue, [item])
        else:
            async_form = "`await AsyncJobs().add_in_transaction(...)`"
            caller = await add_for_caller(self._core, cursor, push_of(item), async_form)
        if caller:  # Another thread would not have the caller's tenant.
            await caller.queues.check(queue)
        else:  # The caller's transaction must not wait for the broker.
            self._core.callers.for_transactions().queues.check_in_background(queue)
        return str(item["transactionId"])

    async def debounce(
        self,
        queue: str,
        key: str,
        payload: object,
        *,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
    ) -> str:
        """Runs one job after the last call with this key.

        Each call replaces the payload and the time. It needs `delay_seconds` or `run_at`.

        Args:
            queue: The queue's name.
            key: Names the job, and is returned as its id.
            payload: Any JSON.
            delay_seconds: The job is due after this time.
            run_at: The job is due at this time, which needs a time zone.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        timer = timer_of(queue, key, payload, delay_seconds, run_at)
        await self._write(name_of(queue), lambda broker: broker.request("POST", "timers", [timer]))
        return name_of(key)

    async def move(
        self,
        queue: str,
        id: str,
        *,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
    ) -> bool:
        """Gives a scheduled, held or retrying job another time.

        Args:
            queue: The queue's name.
            id: The id that `add` returned.
            delay_seconds: The job is due after this time.
            run_at: The job is due at this time, which needs a time zone.

        Returns:
            False if the job is in another state, or unknown.

        Raises:
            TypeError: It needs exactly one of `delay_seconds` and `run_at`.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        when = time_of(delay_seconds, run_at, required=True)
        return await self._change(
            queue, id, "move", when, too_late=("ready", "running", *ENDED_STATES)
        )

    async def schedule(
        self,
        queue: str,
        key: str,
        payload: object,
        *,
        cron: str | None = None,
        timezone: str | None = None,
        every_seconds: int | None = None,
        overlap: Literal["allow", "skip"] | None = None,
    ) -> None:
        """Adds a job at recurring times, until `unschedule`.

        It replaces the schedule with this key, so it is safe at every start.

        Args:
            queue: The queue's name.
            key: The schedule's name within the queue.
            payload: Any JSON.
            cron: A cron expression, such as "0 2 * * *".
            timezone: The time zone of `cron`. The default is UTC.
            every_seconds: An interval, instead of `cron`.
            overlap: With "skip", no job is added while the previous one is unfinished.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.

        Example::

            await jobs.schedule("mail", "digest", {"to": "ada@example.com"}, cron="0 8 * * *")
        """
        options = camel_case(
            present(cron=cron, timezone=timezone, every_seconds=every_seconds, overlap=overlap)
        )
        path = path_of("schedules", queue, key)
        body = {"payload": payload, **options}
        await self._write(queue, lambda broker: broker.request("PUT", path, body))

    async def unschedule(self, queue: str, key: str) -> bool:
        """Removes a schedule.

        Args:
            queue: The queue's name.
            key: The schedule's name within the queue.

        Returns:
            False if there was no such schedule.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        answer = await self._core.broker.request("DELETE", path_of("schedules", queue, key))
        return bool(answer["deleted"])

    @ignoring_tx
    async def get(self, queue: str, id: str) -> Job | None:
        """Reads a job's state, progress and result.

        Args:
            queue: The queue's name.
            id: The id that `add` returned.

        Returns:
            The job, or None if it is unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return await self._read(queue, id, {})

    @ignoring_tx
    async def flow(
        self,
        key: str,
        *,
        state: Literal["scheduled", "held", "open", "failed"] | None = None,
        limit: int | None = None,
        after: str | None = None,
    ) -> FlowStatus:
        """Counts the unfinished and failed jobs of a flow, and lists one page of them.

        Args:
            key: The flow's key.
            state: Lists only the jobs in this state.
            limit: The size of the page.
            after: The `nextAfter` of the previous page.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        query = urlencode(present(state=state, limit=limit, after=after))
        status: FlowStatus = await self._core.broker.request(
            "GET", f"{path_of('flows', key)}?{query}"
        )
        for job in status["jobs"]:
            job["id"] = job["transactionId"]
            job["payload"] = job.get("data")
        return status

    @ignoring_tx
    async def wait(self, queue: str, id: str, seconds: float = 30) -> Job | None:
        """Waits until a job is completed, dead or cancelled.

        Args:
            queue: The queue's name.
            id: The id that `add` returned.
            seconds: The longest time to wait.

        Returns:
            The job, also if the time is over before its end. None if it has not appeared.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.

        Example::

            job = await jobs.wait("mail", id, seconds=10)
            if job and job["state"] == "completed":
                print(job["result"])
        """
        if self._core.is_fake:
            return await self.get(queue, id)
        if math.isnan(seconds):
            raise ValueError("seconds must be a number")
        deadline = time.monotonic() + seconds
        group = None
        while True:
            timeout = max(0.001, min(deadline - time.monotonic(), POLL_SECONDS))
            query = present(wait="true", timeout=math.ceil(timeout * 1000), consumerGroup=group)
            job = await self._read(queue, id, query)
            has_ended = job and job["state"] in ENDED_STATES
            if has_ended or time.monotonic() >= deadline:
                return job
            if job:
                group = job["consumerGroup"] or group  # The queue may get a second group.
            else:
                await self._core.broker.sleep(min(timeout, MISSING_QUEUE_SECONDS))

    async def cancel(self, queue: str, id: str) -> bool:
        """Cancels a job, even if it is running.

        Args:
            queue: The queue's name.
            id: The id that `add` returned.

        Returns:
            False if the job is completed, dead or unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return await self._change(
            queue, id, "cancel", {"running": True}, too_late=("completed", "dead")
        )

    async def retry(self, queue: str, id: str) -> bool:
        """Runs a dead job again, with all its retries.

        A job that waits for a delay, a retry or its flow runs now.

        Args:
            queue: The queue's name.
            id: The id that `add` returned.

        Returns:
            False if the job is running, completed, cancelled or unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return await self._change(
            queue, id, "run", {}, too_late=("running", "completed", "cancelled")
        )

    async def _push(self, queue: str, items: list[dict[str, Any]]) -> list[Added]:
        push = Push(queue, items)
        return await self._write(queue, lambda broker: store(broker, push))

    async def _write[T](self, queue: str, write: Callable[[Broker], Awaitable[T]]) -> T:
        """Writes to a queue, and warns unless it is a job queue."""
        caller = await self._core.callers.current()
        result = await write(caller.broker)
        await caller.queues.check(queue)
        return result

    async def _read(self, queue: str, id: str, query: dict[str, object]) -> Job | None:
        path = path_of("jobs", queue, id)
        caller = await self._core.callers.current()

        def read(group: str | None) -> Awaitable[Any]:
            parameters = urlencode({"consumerGroup": group or "", **query})
            return caller.broker.request("GET", f"{path}?{parameters}")

        try:
            job: Job = await caller.groups.within(queue, read)
        except QueenError as error:
            if is_not_found(error):
                return None
            raise
        return job

    async def _change(
        self, queue: str, id: str, action: str, body: dict[str, object], too_late: tuple[str, ...]
    ) -> bool:
        """Returns False if the job is unknown, or in one of the states `too_late`."""
        path = path_of("jobs", queue, id, action)
        caller = await self._core.callers.current()

        def change(group: str | None) -> Awaitable[Any]:
            return caller.broker.request("POST", path, present(**body, consumerGroup=group))

        try:
            await caller.groups.within(queue, change)
        except QueenError as error:
            if is_not_found(error) or error.answer.get("state") in too_late:
                return False
            raise
        return True
