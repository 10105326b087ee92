"""The two forms of the client."""

import inspect
import logging
import os
from collections.abc import Callable, Coroutine, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from functools import cached_property
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, TypeVar

from ._client.calls import Calls
from ._client.core import Core
from ._execution.endpoint import endpoint
from ._execution.loops import run_in_own_loop
from ._http.broker import Broker, complete
from ._http.credentials import Token
from ._task_types import TaskOptions
from ._tasks.task import AsyncTask, Task, decorator_of
from ._tasks.task_handlers import Work, as_handler, work_of
from ._testing.fake_broker import AddedJob, FakeBroker
from ._testing.fake_run import run_waiting
from ._types import Around, Endpoint, Handler, Headers, OnError, Response
from ._worker.stopping import Event, stop_requests
from ._worker.work_options import QueueWork, WorkOptions
from ._worker.worker import Worker

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = ParamSpec("P")
T = TypeVar("T")
R = TypeVar("R")


_workers: dict[
    Worker, tuple[int, Calls]
] = {}  # With their process and client. A copy or a fork of a client has no workers.


def _broker_at(url: str | None, token: Token, *, blocks: bool) -> Broker:
    return Broker(
        url or os.environ.get("QUEEN_URL") or "http://127.0.0.1:6632",
        token or os.environ.get("QUEEN_TOKEN"),
        blocks=blocks,
    )


def _modes_of(handlers: Work, contain: bool | None, hold_slots: bool | None) -> tuple[bool, bool]:
    are_tasks = not isinstance(handlers, Mapping)
    return (
        not are_tasks if contain is None else contain,
        are_tasks if hold_slots is None else hold_slots,
    )


async def _work(
    client: Calls, handlers: list[QueueWork], options: WorkOptions, stop_requests: Callable[[], int]
) -> None:
    if client._core.is_fake:
        raise RuntimeError("FakeJobs has no worker; call run(handlers)")
    worker = Worker(
        client._core.broker, client._core.groups.given, handlers, options, stop_requests
    )
    _workers[worker] = os.getpid(), client
    try:
        await worker.work()
    finally:
        del _workers[worker]


def _is_healthy(client: Calls) -> bool:
    return {
        worker.healthy()
        for worker, owner in _workers.copy().items()
        if owner == (os.getpid(), client)
    } == {True}


def _blocking(
    call: Callable[Concatenate[Calls, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate["Jobs", P], T]:
    def method(self: "Jobs", /, *args: P.args, **kwargs: P.kwargs) -> T:
        result: T = complete(getattr(self._calls, call.__name__)(*args, **kwargs))
        return result

    # With functools.wraps, unittest.mock could take the method for a coroutine function.
    method.__name__, method.__doc__ = call.__name__, call.__doc__
    setattr(method, "__signature__", inspect.signature(call))
    return method


class Jobs:
    """The defaults are QUEEN_URL, QUEEN_TOKEN and each queue's oldest consumer group. Threads may share an instance.

    The token may be a function, plain or async, which is called for each request.
    """

    def __init__(
        self, url: str | None = None, token: Token = None, *, group: str | None = None
    ) -> None:
        self._core = Core(_broker_at(url, token, blocks=True), group)
        self._calls = Calls(self._core)

    create_queue = _blocking(Calls.create_queue)
    add = _blocking(Calls.add)
    add_or_find = _blocking(Calls.add_or_find)
    add_many = _blocking(Calls.add_many)
    add_in_transaction = _blocking(Calls.add_in_transaction)
    debounce = _blocking(Calls.debounce)
    move = _blocking(Calls.move)
    schedule = _blocking(Calls.schedule)
    unschedule = _blocking(Calls.unschedule)
    get = _blocking(Calls.get)
    flow = _blocking(Calls.flow)
    wait = _blocking(Calls.wait)
    cancel = _blocking(Calls.cancel)
    retry = _blocking(Calls.retry)

    @cached_property
    def tasks(self) -> dict[str, Task[Any, ..., Any]]:
        """The tasks that are defined, by name."""
        return {}

    def task(
        self, name: str, **options: "Unpack[TaskOptions]"
    ) -> Callable[[Callable[Concatenate[T, P], R]], Task[T, P, R]]:
        """Decorates a function that takes a payload, and `job` if it names that parameter. It makes no request."""
        return decorator_of(Task, self._core, self.tasks, name, options)

    def fake(self) -> "AbstractContextManager[FakeJobs]":
        """For unit tests. Inside the `with` block, this client and its tasks use a new FakeJobs."""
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
        """Runs jobs until SIGTERM or SIGINT, or with `stop` until that event is set. Tasks take turns; in a dict, earlier queues go first.

        Plain functions run in threads, and async ones in one event loop. An attempt fails after timeout_seconds.
        A stop waits for running jobs, or gives them back after grace_seconds. The jobs of a dead worker run again after lease_seconds.
        With contain=False, the event loop is not patched. With hold_slots=True, a timed-out handler keeps its slot until it ends.
        Both are the defaults for tasks. `around(job, run)` wraps each attempt of a task, and `on_error(error, job)` gets each failure.
        """
        options = WorkOptions(
            concurrency,
            timeout_seconds,
            grace_seconds,
            lease_seconds,
            *_modes_of(handlers, contain, hold_slots),
            on_error,
            logger,
        )
        with stop_requests(stop) as requests:
            run_in_own_loop(
                _work(self._calls, work_of(handlers, around), options, requests),
                contain=options.contain,
            )

    def healthy(self) -> bool:
        """Whether `work` is running, and each call of it can take and finish jobs. Any thread may ask, and it makes no request."""
        return _is_healthy(self._calls)

    def handler(
        self, work: Handler, secret: str | None = None
    ) -> Callable[[Headers, bytes], Response]:
        """For `queenctl work --post`: turns a function into one that takes a request's headers and body, and returns the response.

        The secret is the runner's, and keeps others from calling the function.
        """
        answer = endpoint(self._core.broker, self._core.queues, as_handler(work), secret)

        def handle(request_headers: Headers, body: bytes) -> Response:
            return complete(answer(request_headers, body))

        return handle


class AsyncJobs(Calls):
    """Jobs for asyncio."""

    def __init__(
        self, url: str | None = None, token: Token = None, *, group: str | None = None
    ) -> None:
        super().__init__(Core(_broker_at(url, token, blocks=False), group))

    @cached_property
    def tasks(self) -> dict[str, AsyncTask[Any, ..., Any]]:
        return {}

    def task(
        self, name: str, **options: "Unpack[TaskOptions]"
    ) -> Callable[[Callable[Concatenate[T, P], R]], AsyncTask[T, P, R]]:
        """Like `Jobs.task`, but the task's calls are coroutines."""
        return decorator_of(AsyncTask, self._core, self.tasks, name, options)

    def fake(self) -> "AbstractContextManager[AsyncFakeJobs]":
        """Like `Jobs.fake`. It takes a plain `with`."""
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
        """Like `Jobs.work`, in the caller's event loop. Cancelling its task stops it in the same way as a signal."""
        options = WorkOptions(
            concurrency,
            timeout_seconds,
            grace_seconds,
            lease_seconds,
            *_modes_of(handlers, contain, hold_slots),
            on_error,
            logger,
        )
        with stop_requests(stop) as requests:
            await _work(self, work_of(handlers, around), options, requests)

    def healthy(self) -> bool:
        """Like `Jobs.healthy`. It is not a coroutine."""
        return _is_healthy(self)

    def handler(self, work: Handler, secret: str | None = None) -> Endpoint:
        """Like `Jobs.handler`, but returns an async function."""
        return endpoint(self._core.broker, self._core.queues, as_handler(work), secret)


class FakeJobs(Jobs):
    """Keeps jobs in memory, and runs them only in `run`. `wait` returns at once, and `add_in_transaction` does not use its cursor."""

    def __init__(self) -> None:
        self._broker = FakeBroker(blocks=True)
        self._core = Core(self._broker, is_fake=True)
        self._calls = Calls(self._core)

    def added(self, queue: str | None = None) -> list[AddedJob]:
        """The jobs that were added, oldest first."""
        return self._broker.added(queue)

    def schedules(self) -> list[dict[str, Any]]:
        """The schedules that are set. They add no jobs."""
        return list(self._broker.schedules.values())

    def run(self, handlers: Work | None = None, *, around: Around | None = None) -> None:
        """Makes one attempt at each job that waits now, whatever its delay. An `after` job waits for its flow.

        It raises what a handler raises, and for a result that is not JSON. By default, it runs all tasks.
        """
        complete(
            run_waiting(self._broker, self.tasks.values() if handlers is None else handlers, around)
        )


class AsyncFakeJobs(AsyncJobs):
    """FakeJobs for asyncio."""

    def __init__(self) -> None:
        self._broker = FakeBroker(blocks=False)
        self._core = Core(self._broker, is_fake=True)

    def added(self, queue: str | None = None) -> list[AddedJob]:
        return self._broker.added(queue)

    def schedules(self) -> list[dict[str, Any]]:
        return list(self._broker.schedules.values())

    async def run(self, handlers: Work | None = None, *, around: Around | None = None) -> None:
        await run_waiting(
            self._broker, self.tasks.values() if handlers is None else handlers, around
        )


Fake = TypeVar("Fake", FakeJobs, AsyncFakeJobs)


def core_of(client: Jobs | AsyncJobs) -> Core:
    return client._core


@contextmanager
def _replacing(client: Jobs | AsyncJobs, fake: Fake) -> Iterator[Fake]:
    vars(fake)["tasks"] = client.tasks
    with core_of(client).replaced_by(core_of(fake)):
        yield fake
