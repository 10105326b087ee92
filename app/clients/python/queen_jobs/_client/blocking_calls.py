"""The calls by queue name, for a blocking broker. Each one runs its coroutine in Calls."""

from collections.abc import Iterable
from datetime import datetime
from typing import Literal

from .._http.broker import complete
from .._types import Added, Cursor, Flow, FlowStatus, Job, NewJob, Transaction
from .calls import Calls
from .core import Core
from .transactions import ignoring_tx


class BlockingCalls:
    """The part of Jobs that adds, reads and changes jobs."""

    def __init__(self, core: Core) -> None:
        self._core = core
        self._calls = Calls(core)

    def create_queue(self, /, queue: str, **options: object) -> None:
        """Creates a job queue, or changes the given options of one. It is safe at every start.

        Args:
            queue: The queue's name.
            **options: Queue options in snake case, such as `retry_limit`.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The queue did not become a job queue, as when it is protected.
        """
        complete(self._calls.create_queue(queue, **options))

    def add(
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

            id = jobs.add("mail", {"to": "ada@example.com"}, delay_seconds=60)
        """
        call = self._calls.add(
            queue,
            payload,
            id=id,
            delay_seconds=delay_seconds,
            run_at=run_at,
            unique_key=unique_key,
            flow=flow,
        )
        return complete(call)

    def add_or_find(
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
        call = self._calls.add_or_find(
            queue,
            payload,
            id=id,
            delay_seconds=delay_seconds,
            run_at=run_at,
            unique_key=unique_key,
            flow=flow,
        )
        return complete(call)

    def add_many(self, queue: str, jobs: Iterable[NewJob]) -> list[Added]:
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

            jobs.add_many("mail", [{"payload": {"to": to}, "id": to} for to in addresses])
        """
        return complete(self._calls.add_many(queue, jobs))

    def add_in_transaction(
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
        call = self._calls.add_in_transaction(
            cursor,
            queue,
            payload,
            id=id,
            delay_seconds=delay_seconds,
            run_at=run_at,
            unique_key=unique_key,
            flow=flow,
        )
        return complete(call)

    def debounce(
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
        call = self._calls.debounce(queue, key, payload, delay_seconds=delay_seconds, run_at=run_at)
        return complete(call)

    def move(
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
        return complete(self._calls.move(queue, id, delay_seconds=delay_seconds, run_at=run_at))

    def schedule(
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

            jobs.schedule("mail", "digest", {"to": "ada@example.com"}, cron="0 8 * * *")
        """
        call = self._calls.schedule(
            queue,
            key,
            payload,
            cron=cron,
            timezone=timezone,
            every_seconds=every_seconds,
            overlap=overlap,
        )
        complete(call)

    def unschedule(self, queue: str, key: str) -> bool:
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
        return complete(self._calls.unschedule(queue, key))

    @ignoring_tx
    def get(self, queue: str, id: str) -> Job | None:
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
        return complete(self._calls.get(queue, id))

    @ignoring_tx
    def flow(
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
        return complete(self._calls.flow(key, state=state, limit=limit, after=after))

    @ignoring_tx
    def wait(self, queue: str, id: str, seconds: float = 30) -> Job | None:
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

            job = jobs.wait("mail", id, seconds=10)
            if job and job["state"] == "completed":
                print(job["result"])
        """
        return complete(self._calls.wait(queue, id, seconds))

    def cancel(self, queue: str, id: str) -> bool:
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
        return complete(self._calls.cancel(queue, id))

    def retry(self, queue: str, id: str) -> bool:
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
        return complete(self._calls.retry(queue, id))
