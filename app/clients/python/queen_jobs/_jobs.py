"""The clients: blocking and async, real and fake."""

import logging
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from functools import cached_property
from typing import Any, Concatenate, Unpack

from ._client.blocking_calls import BlockingCalls
from ._client.calls import Calls
from ._client.core import Core
from ._execution.endpoint import endpoint
from ._execution.loops import run_in_own_loop
from ._http.broker import Broker, complete
from ._http.credentials import Token
from ._http.messages import Intercept
from ._task_types import TaskOptions
from ._tasks.async_task import AsyncTask
from ._tasks.base import decorator_of
from ._tasks.task import Task
from ._tasks.task_handlers import Work, as_handler, work_of
from ._testing.fake_broker import FakeBroker
from ._testing.fake_calls import FakeCalls
from ._types import Around, Endpoint, Handler, Headers, OnError, Response
from ._worker.registry import has_healthy_workers, run_worker
from ._worker.stopping import Event, stop_requests
from ._worker.work_options import WorkOptions

DEFAULT_URL = "http://127.0.0.1:6632"


def _broker_at(
    url: str | None,
    token: Token,
    intercept: Intercept | None,
    share_adds: bool | None,
    *,
    blocks: bool,
) -> Broker:
    if not (intercept is None or callable(intercept)):
        raise TypeError("intercept must be a function")
    if not isinstance(share_adds, bool | None):
        raise TypeError("share_adds must be True or False")
    url = url or os.environ.get("QUEEN_URL") or DEFAULT_URL
    token = token or os.environ.get("QUEEN_TOKEN")
    return Broker(url, token, blocks=blocks, intercept=intercept, share_adds=share_adds)


class Jobs(BlockingCalls):
    """Adds and runs background jobs. Its calls block, and threads may share an instance.

    Args:
        url: The broker's address. The default is QUEEN_URL, or else http://127.0.0.1:6632.
        token: A token, or a plain or async function that returns one for each request.
            The default is QUEEN_TOKEN.
        group: The consumer group. The default is each queue's oldest.
        intercept: Gets each HttpRequest. A mock returns an HttpResponse. A wrapper is a generator,
            in which `response = yield request` sends the request.
        share_adds: Whether concurrent adds may share a request. By default they do, unless there
            is an `intercept`. Set it to True only if that function treats all callers alike.
    """

    def __init__(
        self,
        url: str | None = None,
        token: Token = None,
        *,
        group: str | None = None,
        intercept: Intercept | None = None,
        share_adds: bool | None = None,
    ) -> None:
        super().__init__(Core(_broker_at(url, token, intercept, share_adds, blocks=True), group))

    @cached_property
    def tasks(self) -> dict[str, Task[Any, ..., Any]]:
        """The tasks that are defined, by name."""
        return {}

    def task[T, **P, R](
        self, name: str, **options: Unpack[TaskOptions]
    ) -> Callable[[Callable[Concatenate[T, P], R]], Task[T, P, R]]:
        """Returns a decorator that makes a task of a plain or async function. It makes no request.

        The function gets the payload, and the RunningJob if it has a parameter named `job`.

        Args:
            name: The name of the task's queue.
            **options: The fields of TaskOptions, such as `retry_limit`, `schema` and `schedules`.

        Raises:
            TypeError: An option is unknown, or the function cannot take a payload.
            ValueError: An option is out of range, or another task has this name.

        Example::

            @jobs.task("mail", retry_limit=5)
            def send(mail):
                print("Mailed", mail["to"])

            send.add({"to": "ada@example.com"})
        """
        return decorator_of(Task, self, self.tasks, name, options)

    def fake(self) -> AbstractContextManager[FakeJobs]:
        """Makes this client and its tasks use a new fake inside a `with` block, for a unit test.

        Example::

            with jobs.fake() as fake:
                send.add({"to": "ada@example.com"})
                assert len(fake.added("mail")) == 1
                fake.run()
        """
        return _replacing(self, FakeJobs())

    def work(
        self,
        handlers: Work,
        *,
        concurrency: int = 10,
        timeout_seconds: float = 3600,
        grace_seconds: float | None = None,
        lease_seconds: float = 60,
        stop: Event | None = None,
        contain: bool | None = None,
        hold_slots: bool | None = None,
        around: Around | None = None,
        on_error: OnError | None = None,
        logger: logging.Logger | None = None,
    ) -> None:
        """Runs jobs until SIGTERM or SIGINT.

        Plain functions run in threads, and async ones in one event loop.

        Args:
            handlers: A list of tasks, which take turns. It may also be a dict with a function
                for each queue; then earlier queues go first.
            concurrency: How many jobs run at a time.
            timeout_seconds: An attempt fails after this time, unless its task sets another.
            grace_seconds: A stop gives running jobs back after this time. By default it waits.
            lease_seconds: The jobs of a dead worker run again after this time.
            stop: An event that stops the worker, instead of the signals.
            contain: Patches the event loop, so that an exit in what a job has started does not
                end the worker. The default is False for tasks, and True for a dict.
            hold_slots: A timed-out function keeps its slot until it ends.
                The default is True for tasks, and False for a dict.
            around: `around(job, run)` wraps each attempt of a task, and returns `run`'s result.
            on_error: `on_error(error, job)` gets each failure.
            logger: Replaces the logger `queen_jobs`.

        Raises:
            TypeError, ValueError: A handler or an option is wrong.
            RuntimeError: The client is a fake.

        Example::

            jobs.work([send, report], concurrency=20)
        """
        by_queue_name = isinstance(handlers, Mapping)
        options = WorkOptions(
            concurrency=concurrency,
            timeout_seconds=timeout_seconds,
            grace_seconds=grace_seconds,
            lease_seconds=lease_seconds,
            contain=by_queue_name if contain is None else contain,
            hold_slots=not by_queue_name if hold_slots is None else hold_slots,
            on_error=on_error,
            logger=logger,
        )
        records = work_of(handlers, around)
        with stop_requests(stop) as requests:
            working = run_worker(self._calls, self._core, records, options, requests)
            run_in_own_loop(working, contain=options.contain)

    def healthy(self) -> bool:
        """Whether `work` is running, and each call of it can take and finish jobs.

        Any thread may ask. It makes no request.
        """
        return has_healthy_workers(self._calls)

    def handler(
        self, work: Handler, secret: str | None = None
    ) -> Callable[[Headers, bytes], Response]:
        """Makes a web endpoint of a function or a task, for `queenctl work --post`.

        Args:
            work: The function or task that runs each job.
            secret: The runner's secret, which keeps others from calling the endpoint.
                The default is QUEENCTL_WORK_SECRET.

        Returns:
            A function from a request's headers and body to `(body, status, headers)`.

        Raises:
            ValueError: The secret is missing or malformed.
        """
        answer = endpoint(self._core.broker, self._core.callers, as_handler(work), secret)

        def handle(request_headers: Headers, body: bytes) -> Response:
            return complete(answer(request_headers, body))

        return handle


class AsyncJobs(Calls):
    """Adds and runs background jobs under asyncio. Await each call that makes a request.

    Args:
        url: The broker's address. The default is QUEEN_URL, or else http://127.0.0.1:6632.
        token: A token, or a plain or async function that returns one for each request.
            The default is QUEEN_TOKEN.
        group: The consumer group. The default is each queue's oldest.
        intercept: Gets each HttpRequest. A mock returns an HttpResponse. A wrapper is a generator,
            in which `response = yield request` sends the request.
        share_adds: Whether concurrent adds may share a request. By default they do, unless there
            is an `intercept`. Set it to True only if that function treats all callers alike.
    """

    def __init__(
        self,
        url: str | None = None,
        token: Token = None,
        *,
        group: str | None = None,
        intercept: Intercept | None = None,
        share_adds: bool | None = None,
    ) -> None:
        super().__init__(Core(_broker_at(url, token, intercept, share_adds, blocks=False), group))

    @cached_property
    def tasks(self) -> dict[str, AsyncTask[Any, ..., Any]]:
        """The tasks that are defined, by name."""
        return {}

    def task[T, **P, R](
        self, name: str, **options: Unpack[TaskOptions]
    ) -> Callable[[Callable[Concatenate[T, P], R]], AsyncTask[T, P, R]]:
        """Returns a decorator that makes a task of a plain or async function. It makes no request.

        The function gets the payload, and the RunningJob if it has a parameter named `job`.

        Args:
            name: The name of the task's queue.
            **options: The fields of TaskOptions, such as `retry_limit`, `schema` and `schedules`.

        Raises:
            TypeError: An option is unknown, or the function cannot take a payload.
            ValueError: An option is out of range, or another task has this name.

        Example::

            @jobs.task("mail", retry_limit=5)
            async def send(mail):
                print("Mailed", mail["to"])

            await send.add({"to": "ada@example.com"})
        """
        return decorator_of(AsyncTask, self, self.tasks, name, options)

    def fake(self) -> AbstractContextManager[AsyncFakeJobs]:
        """Makes this client and its tasks use a new fake inside a `with` block, for a unit test.

        Example::

            with jobs.fake() as fake:
                await send.add({"to": "ada@example.com"})
                assert len(fake.added("mail")) == 1
                await fake.run()
        """
        return _replacing(self, AsyncFakeJobs())

    async def work(
        self,
        handlers: Work,
        *,
        concurrency: int = 10,
        timeout_seconds: float = 3600,
        grace_seconds: float | None = None,
        lease_seconds: float = 60,
        stop: Event | None = None,
        contain: bool | None = None,
        hold_slots: bool | None = None,
        around: Around | None = None,
        on_error: OnError | None = None,
        logger: logging.Logger | None = None,
    ) -> None:
        """Runs jobs until SIGTERM or SIGINT, or until its asyncio task is cancelled.

        Plain functions run in threads, and async ones in the caller's event loop.

        Args:
            handlers: A list of tasks, which take turns. It may also be a dict with a function
                for each queue; then earlier queues go first.
            concurrency: How many jobs run at a time.
            timeout_seconds: An attempt fails after this time, unless its task sets another.
            grace_seconds: A stop gives running jobs back after this time. By default it waits.
            lease_seconds: The jobs of a dead worker run again after this time.
            stop: An event that stops the worker, instead of the signals.
            contain: Patches the event loop, so that an exit in what a job has started does not
                end the worker. The default is False for tasks, and True for a dict.
            hold_slots: A timed-out function keeps its slot until it ends.
                The default is True for tasks, and False for a dict.
            around: `around(job, run)` wraps each attempt of a task, and returns `run`'s result.
            on_error: `on_error(error, job)` gets each failure.
            logger: Replaces the logger `queen_jobs`.

        Raises:
            TypeError, ValueError: A handler or an option is wrong.
            RuntimeError: The client is a fake.

        Example::

            await jobs.work([send, report], concurrency=20)
        """
        by_queue_name = isinstance(handlers, Mapping)
        options = WorkOptions(
            concurrency=concurrency,
            timeout_seconds=timeout_seconds,
            grace_seconds=grace_seconds,
            lease_seconds=lease_seconds,
            contain=by_queue_name if contain is None else contain,
            hold_slots=not by_queue_name if hold_slots is None else hold_slots,
            on_error=on_error,
            logger=logger,
        )
        records = work_of(handlers, around)
        with stop_requests(stop) as requests:
            await run_worker(self, self._core, records, options, requests)

    def healthy(self) -> bool:
        """Whether `work` is running, and each call of it can take and finish jobs.

        Any thread may ask. It makes no request, and is not a coroutine.
        """
        return has_healthy_workers(self)

    def handler(self, work: Handler, secret: str | None = None) -> Endpoint:
        """Makes a web endpoint of a function or a task, for `queenctl work --post`.

        Args:
            work: The function or task that runs each job.
            secret: The runner's secret, which keeps others from calling the endpoint.
                The default is QUEENCTL_WORK_SECRET.

        Returns:
            An async function from a request's headers and body to `(body, status, headers)`.

        Raises:
            ValueError: The secret is missing or malformed.
        """
        return endpoint(self._core.broker, self._core.callers, as_handler(work), secret)


class FakeJobs(Jobs, FakeCalls):
    """A client that needs no broker. It keeps jobs in memory, and runs them only in `run`.

    `wait` returns at once, and no call uses the transaction that it is given.

    Example:
        jobs = FakeJobs()
        jobs.add("mail", {"to": "ada@example.com"})
        jobs.run({"mail": send})
        assert jobs.added("mail")[0].state == "completed"
    """

    def __init__(self) -> None:
        """Starts with no jobs."""
        self._core = Core(FakeBroker(blocks=True), is_fake=True)
        self._calls = Calls(self._core)

    def run(self, handlers: Work | None = None, *, around: Around | None = None) -> None:
        """Makes one attempt at each job that waits now, whatever its delay.

        An `after` job waits for its flow. A job that a handler adds waits for the next call.

        Args:
            handlers: A list of tasks, or a dict of functions by queue. By default, all tasks.
            around: As for `work`.

        Raises:
            TypeError: A result is not JSON.
            Exception: Whatever a handler raises. The later jobs then stay untried.
        """
        complete(self._run(handlers, around))


class AsyncFakeJobs(AsyncJobs, FakeCalls):
    """`FakeJobs` for asyncio. `added` and `schedules` are not coroutines."""

    def __init__(self) -> None:
        """Starts with no jobs."""
        self._core = Core(FakeBroker(blocks=False), is_fake=True)

    async def run(self, handlers: Work | None = None, *, around: Around | None = None) -> None:
        """Like `FakeJobs.run`, in the caller's event loop."""
        await self._run(handlers, around)


def core_of(client: Jobs | AsyncJobs) -> Core:
    return client._core  # noqa: SLF001


@contextmanager
def _replacing[Fake: (FakeJobs, AsyncFakeJobs)](
    client: Jobs | AsyncJobs, fake: Fake
) -> Iterator[Fake]:
    vars(fake)["tasks"] = client.tasks
    with core_of(client).replaced_by(core_of(fake)):
        yield fake
