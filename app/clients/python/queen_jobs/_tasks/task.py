"""The calls of a task, for a blocking broker. Each one runs its coroutine in AsyncTask."""

import builtins
import functools
from collections.abc import Iterable, Mapping
from typing import Unpack

from .._client.transactions import ignoring_tx
from .._http.broker import complete
from .._task_types import (
    AddOptions,
    BatchOptions,
    NewTaskJob,
    Recurrence,
    TaskCounts,
    TaskJob,
    TaskPage,
    TaskWorker,
    Time,
)
from .._types import Added, State
from .async_task import AsyncTask
from .base import BaseTask


class Task[T, **P, R](BaseTask[T, P, R]):
    """A function and its queue, made by `Jobs.task`. Calling it calls the function."""

    @functools.cached_property
    def _async(self) -> AsyncTask[T, P, R]:
        return AsyncTask(self._client, self.name, self.function, self.options)

    def add(self, payload: T, **options: Unpack[AddOptions]) -> str:
        """Adds a job.

        Args:
            payload: Any JSON, or a value that fits the task's schema.
            id: Makes the call safe to repeat within the queue's dedup window.
            delay_seconds: The job is due after this time.
            run_at: The job is due at this time, which needs a time zone.
            unique_key: Nothing is added while a job with this key waits.
            flow: Makes the job wait for other jobs with the same flow key.
            headers: Up to 64 strings for the handler, with 8 KiB in all.
            tx: A connection, cursor or session in Queen's database. Its commit adds the job.

        Returns:
            The id of the new job, or of the one that has this id or key already.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer. The job may still be stored.
            RuntimeError: The broker could not store the job.

        Example::

            id = send.add({"to": "ada@example.com"}, delay_seconds=60)
        """
        return complete(self._async.add(payload, **options))

    def add_or_find(self, payload: T, **options: Unpack[AddOptions]) -> Added:
        """Adds a job, and tells whether it was a duplicate. It takes the arguments of `add`.

        Returns:
            The id, and whether nothing was added. With `tx`, `duplicate` is always False.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer. The job may still be stored.
            RuntimeError: The broker could not store the job.
        """
        return complete(self._async.add_or_find(payload, **options))

    def add_many(
        self, jobs: Iterable[NewTaskJob[T]], **options: Unpack[BatchOptions]
    ) -> builtins.list[Added]:
        """Adds several jobs at once.

        If it raises, some may be stored. Give them ids to make the call safe to repeat.

        Args:
            jobs: A dict for each job, with `payload` and the options of `add`.
            headers: For every job. Its own headers take precedence.
            tx: A connection, cursor or session in Queen's database. Its commit adds the jobs.

        Returns:
            For each job, its id and whether it was a duplicate.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The broker could not store a job.

        Example::

            send.add_many([{"payload": {"to": to}, "id": to} for to in addresses])
        """
        return complete(self._async.add_many(jobs, **options))

    def debounce(
        self,
        key: str,
        payload: T,
        *,
        headers: Mapping[str, str] | None = None,
        **time: Unpack[Time],
    ) -> str:
        """Runs one job after the last call with this key.

        Each call replaces the payload and the time. It needs `delay_seconds` or `run_at`.

        Args:
            key: Names the job, and is returned as its id.
            payload: Any JSON, or a value that fits the task's schema.
            delay_seconds: The job is due after this time.
            run_at: The job is due at this time, which needs a time zone.
            headers: Up to 64 strings for the handler, with 8 KiB in all.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.debounce(key, payload, headers=headers, **time))

    @ignoring_tx
    def get(self, id: str) -> TaskJob[T] | None:
        """Reads a job's state, progress and result.

        Args:
            id: The id that `add` returned.

        Returns:
            The job, or None if it is unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.get(id))

    @ignoring_tx
    def wait(self, id: str, seconds: float = 30) -> TaskJob[T] | None:
        """Waits until a job is completed, dead or cancelled.

        Args:
            id: The id that `add` returned.
            seconds: The longest time to wait.

        Returns:
            The job, also if the time is over before its end. None if it has not appeared.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.

        Example::

            job = send.wait(id, seconds=10)
            if job and job["state"] == "completed":
                print(job["result"])
        """
        return complete(self._async.wait(id, seconds))

    @ignoring_tx
    def list(
        self, *, state: State | None = None, limit: int | None = None, after: str | None = None
    ) -> TaskPage[T]:
        """Lists one page of the task's jobs, without their progress and results.

        Args:
            state: Lists only the jobs in this state.
            limit: The size of the page.
            after: The `next_after` of the previous page.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.list(state=state, limit=limit, after=after))

    def move(self, id: str, **time: Unpack[Time]) -> bool:
        """Gives a scheduled, held or retrying job another time.

        Args:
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
        return complete(self._async.move(id, **time))

    def cancel(self, id: str) -> bool:
        """Cancels a job, even if it is running.

        Args:
            id: The id that `add` returned.

        Returns:
            False if the job is completed, dead or unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.cancel(id))

    def retry(self, id: str) -> bool:
        """Runs a dead job again, with all its retries.

        A job that waits for a delay, a retry or its flow runs now.

        Args:
            id: The id that `add` returned.

        Returns:
            False if the job is running, completed, cancelled or unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.retry(id))

    def schedule(self, key: str, payload: T, **options: Unpack[Recurrence]) -> None:
        """Adds a job at recurring times, until `unschedule`.

        It replaces the schedule with this key, so it is safe at every start.

        Args:
            key: The schedule's name within the queue.
            payload: Any JSON, or a value that fits the task's schema.
            cron: A cron expression, such as "0 2 * * *".
            timezone: The time zone of `cron`. The default is UTC.
            every_seconds: An interval, instead of `cron`.
            overlap: With "skip", no job is added while the previous one is unfinished.
            headers: Up to 64 strings for the handler, with 8 KiB in all.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer.

        Example::

            send.schedule("digest", {"to": "ada@example.com"}, cron="0 8 * * *")
        """
        complete(self._async.schedule(key, payload, **options))

    def unschedule(self, key: str) -> bool:
        """Removes a schedule.

        Args:
            key: The schedule's name within the queue.

        Returns:
            False if there was no such schedule.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.unschedule(key))

    def pause(self) -> None:
        """Stops the delivery of this task's jobs to all workers, until `resume`.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The queue is protected.
        """
        complete(self._async.pause())

    def resume(self) -> None:
        """Lets workers get this task's jobs again.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The queue is protected.
        """
        complete(self._async.resume())

    @ignoring_tx
    def is_paused(self) -> bool:
        """Tells whether a pause keeps workers from getting this task's jobs.

        Returns:
            Also True if an operator has paused the task's consumer group.
            `resume` does not lift that pause.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.is_paused())

    @ignoring_tx
    def counts(self) -> TaskCounts:
        """Counts the task's jobs in each state.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.counts())

    @ignoring_tx
    def workers(self) -> builtins.list[TaskWorker]:
        """Lists the live workers of this task, in all processes.

        A worker that was killed stays in the list for up to 45 seconds.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.workers())

    def clear(self) -> int:
        """Cancels all scheduled, held, ready and retrying jobs.

        Running and dead jobs stay, and so do schedules. Workers can start jobs during the call,
        unless you `pause` the task first. After an error, some jobs may be cancelled.

        Returns:
            How many jobs were cancelled.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return complete(self._async.clear())
