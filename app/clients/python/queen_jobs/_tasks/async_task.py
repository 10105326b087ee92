"""The calls of a task, as coroutines. Task runs them without an event loop."""

import builtins
import inspect
import json
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any, Unpack

from .._checks import check_names
from .._client import queue_calls
from .._client.calls import ENDED_STATES
from .._client.core import store
from .._client.input import check_new_job, headers_of, item_of, timer_of
from .._client.outbox import add_for_caller, add_of
from .._client.transactions import ignoring_tx
from .._http.broker import Broker
from .._http.encoding import name_of, path_of, to_json
from .._http.shared_adds import Push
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
from .._types import Added, Job, State, Transaction
from .base import BaseTask
from .former_names import count_all_jobs, list_all_jobs
from .task_job import task_job_of
from .task_queue import TaskQueue
from .tracing import trace_headers


class AsyncTask[T, **P, R](BaseTask[T, P, R]):
    """A function and its queue, made by `AsyncJobs.task`. Calling it calls the function."""

    async def add(self, payload: T, **options: Unpack[AddOptions]) -> str:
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

            id = await send.add({"to": "ada@example.com"}, delay_seconds=60)
        """
        return (await self.add_or_find(payload, **options)).id

    async def add_or_find(self, payload: T, **options: Unpack[AddOptions]) -> Added:
        """Adds a job, and tells whether it was a duplicate. It takes the arguments of `add`.

        Returns:
            The id, and whether nothing was added. With `tx`, `duplicate` is always False.

        Raises:
            TypeError, ValueError: An argument is wrong.
            QueenError: The broker refused the request.
            OSError: The broker did not answer. The job may still be stored.
            RuntimeError: The broker could not store the job.
        """
        check_names(options, AddOptions, "add")
        tx = _take_tx(options)
        item = self._item_of(trace_headers(), payload, **options)
        added = await self._add([item], tx)
        return added[0]

    async def add_many(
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

            await send.add_many([{"payload": {"to": to}, "id": to} for to in addresses])
        """
        check_names(options, BatchOptions, "add_many")
        tx = _take_tx(options)
        shared = {**trace_headers(), **(options.get("headers") or {})}
        items = []
        for job in jobs:
            check_new_job(job)
            check_names(job, NewTaskJob, "a job")
            items.append(self._item_of(shared, **job))
        return await self._add(items, tx) if items else []

    async def debounce(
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
        check_names(time, Time, "debounce")
        timer = timer_of(self.name, key, self._definition.dump(payload), **time)
        timer.update(headers_of(trace_headers(), headers))
        await self._request("POST", "timers", [timer])
        return name_of(key)

    @ignoring_tx
    async def get(self, id: str) -> TaskJob[T] | None:
        """Reads a job's state, progress and result.

        Args:
            id: The id that `add` returned.

        Returns:
            The job, or None if it is unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        _, job = await self._find(id)
        return task_job_of(self._definition, job) if job else None

    @ignoring_tx
    async def wait(self, id: str, seconds: float = 30) -> TaskJob[T] | None:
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

            job = await send.wait(id, seconds=10)
            if job and job["state"] == "completed":
                print(job["result"])
        """
        job = await _answer_of(self._client.wait(await self._queue_of(id), id, seconds))
        return task_job_of(self._definition, job) if job else None

    @ignoring_tx
    async def list(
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
        caller = await self._core.callers.current()
        jobs, next_after = await list_all_jobs(caller, self._definition.names, state, limit, after)
        return {
            "jobs": [task_job_of(self._definition, job) for job in jobs],
            "next_after": next_after,
        }

    async def move(self, id: str, **time: Unpack[Time]) -> bool:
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
        return await _answer_of(self._client.move(await self._queue_of(id), id, **time))

    async def cancel(self, id: str) -> bool:
        """Cancels a job, even if it is running.

        Args:
            id: The id that `add` returned.

        Returns:
            False if the job is completed, dead or unknown.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return bool(await _answer_of(self._client.cancel(await self._queue_of(id), id)))

    async def retry(self, id: str) -> bool:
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
        return await _answer_of(self._client.retry(await self._queue_of(id), id))

    async def schedule(self, key: str, payload: T, **options: Unpack[Recurrence]) -> None:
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

            await send.schedule("digest", {"to": "ada@example.com"}, cron="0 8 * * *")
        """
        await self._request(
            "PUT",
            path_of("schedules", self.name, key),
            self._definition.schedule_of({"payload": payload, **options}),
        )
        for queue in self._definition.names[1:]:
            await _answer_of(self._client.unschedule(queue, key))

    async def unschedule(self, key: str) -> bool:
        """Removes a schedule.

        Args:
            key: The schedule's name within the queue.

        Returns:
            False if there was no such schedule.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        names = self._definition.names
        deleted = [await _answer_of(self._client.unschedule(queue, key)) for queue in names]
        return any(deleted)

    async def pause(self) -> None:
        """Stops the delivery of this task's jobs to all workers, until `resume`.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The queue is protected.
        """
        await self._set_paused(True)

    async def resume(self) -> None:
        """Lets workers get this task's jobs again.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
            RuntimeError: The queue is protected.
        """
        await self._set_paused(False)

    @ignoring_tx
    async def is_paused(self) -> bool:
        """Tells whether a pause keeps workers from getting this task's jobs.

        Returns:
            Also True if an operator has paused the task's consumer group.
            `resume` does not lift that pause.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        caller = await self._core.callers.current()
        paused = [
            await queue_calls.is_queue_paused(caller, name) for name in self._definition.names
        ]
        return any(paused)

    @ignoring_tx
    async def counts(self) -> TaskCounts:
        """Counts the task's jobs in each state.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return await count_all_jobs(await self._core.callers.current(), self._definition.names)

    @ignoring_tx
    async def workers(self) -> builtins.list[TaskWorker]:
        """Lists the live workers of this task, in all processes.

        A worker that was killed stays in the list for up to 45 seconds.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        return await queue_calls.list_workers(await self._core.callers.current(), self.name)

    async def clear(self) -> int:
        """Cancels all scheduled, held, ready and retrying jobs.

        Running and dead jobs stay, and so do schedules. Workers can start jobs during the call,
        unless you `pause` the task first. After an error, some jobs may be cancelled.

        Returns:
            How many jobs were cancelled.

        Raises:
            QueenError: The broker refused the request.
            OSError: The broker did not answer.
        """
        caller = await self._core.callers.current()
        names = self._definition.names
        return sum([await queue_calls.cancel_waiting_jobs(caller, name) for name in names])

    async def _find(self, id: str) -> tuple[str, Job | None]:
        """Returns the job and its queue, which is the task's own if none has the job.

        It prefers an unfinished job, as the broker does within a queue.
        """
        ended: tuple[str, Job] | None = None
        for queue in self._definition.names:
            job: Job | None = await _answer_of(self._client.get(queue, id))
            if job and job["state"] not in ENDED_STATES:
                return queue, job
            if job and not ended:
                ended = queue, job
        return ended or (self.name, None)

    async def _queue_of(self, id: str) -> str:
        """Only a renamed task must look for the job."""
        if len(self._definition.names) == 1:
            return self.name
        queue, _ = await self._find(id)
        return queue

    async def _set_paused(self, paused: bool) -> None:
        for queue in self._definition.names:
            body = {"queue": queue, "options": {"paused": paused}}
            answer = await self._request("POST", "configure", body, queue)
            if bool(answer["options"].get("paused")) != paused:
                raise RuntimeError(
                    f"the queue {queue} is protected, so only an admin can pause or resume it"
                )

    async def _request(self, method: str, path: str, body: object, queue: str | None = None) -> Any:
        copy = _copy_of(body)
        return await self._with_queue(
            queue or self.name, lambda broker: broker.request(method, path, copy)
        )

    async def _with_queue[Answer](
        self, queue: str, call: Callable[[Broker], Awaitable[Answer]]
    ) -> Answer:
        is_encrypted = self.options.get("encryption_enabled")
        caller = await self._core.callers.current("encrypted" if is_encrypted else "plain")
        return await TaskQueue(caller, queue, self._definition.queue_options).use(call)

    def _item_of(
        self,
        shared: Mapping[str, str],
        payload: T,
        headers: Mapping[str, str] | None = None,
        **options: Any,
    ) -> dict[str, Any]:
        item = item_of(self.name, self._definition.dump(payload), **options)
        if shared or headers:
            item.update(headers_of(shared, headers))
        return item

    async def _add(
        self, items: builtins.list[dict[str, Any]], tx: Transaction | None
    ) -> builtins.list[Added]:
        if tx is not None and self.options.get("encryption_enabled"):
            raise TypeError(f"the task {self.name} is encrypted, so it cannot take tx")
        if tx is None or self._core.is_fake:
            push = Push(self.name, items)
            return await self._with_queue(self.name, lambda broker: store(broker, push))
        await add_for_caller(self._core, tx, add_of(self.name, items), "a task of AsyncJobs")
        return [Added(item["transactionId"], False) for item in items]


async def _answer_of[Answer](call: Answer | Awaitable[Answer]) -> Answer:
    """A task calls its client's public methods, which a subclass or a mock may have replaced."""
    return await call if inspect.isawaitable(call) else call


def _copy_of(body: object) -> Any:
    """The caller may change its payload while a call waits for the token or the queue."""
    return json.loads(to_json(body))


def _take_tx(options: BatchOptions) -> Transaction | None:
    """Refuses None, which `with transaction.atomic() as tx` gives in Django.

    The job would be added outside the transaction, and would outlast a rollback.
    """
    if "tx" in options and options["tx"] is None:
        raise TypeError(
            "tx is None, which Django's atomic() and asyncpg's transaction() give to `as`; "
            "pass a session or a connection, such as django.db.connection, or leave tx out"
        )
    return options.pop("tx", None)
