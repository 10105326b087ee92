"""A task: a queue's name, payload type, options and function. AsyncTask has each call, and Task runs it without an event loop."""

from __future__ import annotations

import builtins
import functools
import inspect
import json
import re
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, TypeVar, cast
from urllib.parse import urlencode

from .._checks import check_names, check_range
from .._client.calls import Calls
from .._client.core import Core
from .._client.input import camel_case, headers_of, item_of, timer_of
from .._errors import QueenError, is_not_found
from .._execution.signature import names_job
from .._http.broker import complete
from .._http.encoding import name_of, path_of, present, to_json
from .._task_types import (
    AddOptions,
    BatchOptions,
    NewTaskJob,
    QueueOptions,
    RateLimit,
    Recurrence,
    Schedule,
    TaskJob,
    TaskOptions,
    TaskPage,
    Time,
)
from .._types import Added, State, Transaction
from .schema import Schema
from .tracing import trace_headers

if TYPE_CHECKING:
    from typing_extensions import Unpack

T = TypeVar("T")  # The payload.
P = ParamSpec("P")  # The function's other parameters.
R = TypeVar("R")

RANGES = {
    "timeout_seconds": (0.001, 2_000_000),
    "concurrency": (1, 1000),
    "priority": (-1_000_000, 1_000_000),
}
ADD_ALL = "select count(queen.add(%s::text, job->>0, job->1)) from jsonb_array_elements(%s::text::jsonb) as job"


class BaseTask(Generic[T, P, R]):
    def __init__(
        self, core: Core, name: str, function: Callable[Concatenate[T, P], R], options: TaskOptions
    ) -> None:
        check_names(options, TaskOptions, "a task")
        given = present(**options)
        for option in RANGES.keys() & given:
            check_range(option, given[option], *RANGES[option])
        check_names(given.get("rate_limit", {}), RateLimit, "rate_limit")
        if not isinstance(given.get("schedules", {}), Mapping):
            raise TypeError(
                'schedules must be a dict by key, such as {"nightly": {"cron": "0 2 * * *"}}'
            )
        functools.update_wrapper(self, function, updated=())
        self.name, self.options = name_of(name), options
        self.function: Callable[..., R] = function
        self._core, self._calls, self._takes_job = core, Calls(core), names_job(function)
        self._schema = Schema(given["schema"]) if "schema" in given else None
        self._queue_options = camel_case(
            {option: given[option] for option in QueueOptions.__annotations__ if option in given}
        )
        self._schedules = {
            name_of(key): self._schedule_of(schedule)
            for key, schedule in given.get("schedules", {}).items()
        }

    if TYPE_CHECKING:

        def __call__(self, payload: T, /, *args: P.args, **kwargs: P.kwargs) -> R: ...
    else:

        def __call__(self, /, *args, **kwargs):
            return self.function(*args, **kwargs)

    def __repr__(self) -> str:
        return f"<task {self.name}>"

    def __reduce__(self) -> str:
        return (
            self.function.__qualname__
        )  # Like a function, a task is pickled by name and is never copied.

    def _dump(self, payload: object) -> object:
        if self._schema:
            return self._schema.dump(payload)
        if hasattr(payload, "model_dump"):
            raise TypeError(
                f"to take a model, the task {self.name} needs the option schema={type(payload).__name__}"
            )
        return payload

    def _schedule_of(self, schedule: Mapping[str, Any]) -> dict[str, object]:
        check_names(schedule, Schedule, "a schedule")
        times = present(**schedule)
        if ("cron" in times) == ("every_seconds" in times):
            raise TypeError("a schedule needs either cron or every_seconds")
        payload, headers = (
            self._dump(times.pop("payload", None)),
            headers_of(times.pop("headers", None)),
        )
        to_json(payload)
        return {"payload": payload, **camel_case(times), **headers}


AnyTask = BaseTask[Any, Any, Any]
SomeTask = TypeVar("SomeTask", bound=AnyTask)


def decorator_of(
    kind: type[SomeTask], core: Core, tasks: dict[str, Any], name: str, options: TaskOptions
) -> Callable[[Any], SomeTask]:
    """A function may be defined again, as when its module is reloaded."""
    if not isinstance(name, str):
        raise TypeError('a task needs the name of its queue, as in @jobs.task("mail")')

    def define(function: Any) -> SomeTask:
        if name in tasks and _origin_of(tasks[name].function) != _origin_of(function):
            raise ValueError(
                f"the task {name} is defined twice; the first has {tasks[name].function!r}"
            )
        tasks[name] = task = kind(core, name, function, options)
        return task

    return define


def _origin_of(function: Any) -> object:
    function = inspect.unwrap(function)
    return (
        (function.__code__.co_filename, function.__qualname__)
        if hasattr(function, "__code__")
        else type(function)
    )


class AsyncTask(BaseTask[T, P, R]):
    """A task of AsyncJobs. Task describes the calls."""

    async def add(self, payload: T, **options: Unpack[AddOptions]) -> str:
        return (await self.add_or_find(payload, **options)).id

    async def add_or_find(self, payload: T, **options: Unpack[AddOptions]) -> Added:
        check_names(options, AddOptions, "add")
        tx = _take_tx(options)
        return (await self._add([self._item_of(trace_headers(), payload, **options)], tx))[0]

    async def add_many(
        self, jobs: Iterable[NewTaskJob[T]], **options: Unpack[BatchOptions]
    ) -> builtins.list[Added]:
        check_names(options, BatchOptions, "add_many")
        tx, shared, items = (
            _take_tx(options),
            {**trace_headers(), **(options.get("headers") or {})},
            [],
        )
        for job in jobs:
            if not isinstance(job, Mapping) or "payload" not in job:
                raise TypeError('each job must be a dict with a payload, such as {"payload": 7}')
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
        check_names(time, Time, "debounce")
        timer = timer_of(self.name, key, self._dump(payload), **time) | headers_of(
            trace_headers(), headers
        )
        await self._request("POST", "timers", [timer])
        return name_of(key)

    async def get(self, id: str) -> TaskJob[T] | None:
        return self._job_of(job) if (job := await self._calls.get(self.name, id)) else None

    async def wait(self, id: str, seconds: float = 30) -> TaskJob[T] | None:
        return (
            self._job_of(job) if (job := await self._calls.wait(self.name, id, seconds)) else None
        )

    async def list(
        self, *, state: State | None = None, limit: int | None = None, after: str | None = None
    ) -> TaskPage[T]:
        try:
            page = await self._core.groups.within(
                self.name,
                lambda group: self._core.broker.request(
                    "GET",
                    f"{path_of('jobs', self.name)}?{urlencode(present(state=state, limit=limit, after=after, consumerGroup=group))}",
                ),
            )
        except QueenError as error:
            if is_not_found(error):
                return {"jobs": [], "next_after": None}
            raise
        return {
            "jobs": [self._job_of(job) for job in page["jobs"]],
            "next_after": page["nextAfter"],
        }

    async def move(self, id: str, **time: Unpack[Time]) -> bool:
        return await self._calls.move(self.name, id, **time)

    async def cancel(self, id: str) -> bool:
        return await self._calls.cancel(self.name, id)

    async def retry(self, id: str) -> bool:
        return await self._calls.retry(self.name, id)

    async def schedule(self, key: str, payload: T, **options: Unpack[Recurrence]) -> None:
        await self._request(
            "PUT",
            path_of("schedules", self.name, key),
            self._schedule_of({"payload": payload, **options}),
        )

    async def unschedule(self, key: str) -> bool:
        return await self._calls.unschedule(self.name, key)

    async def pause(self) -> None:
        await self._set_paused(True)

    async def resume(self) -> None:
        await self._set_paused(False)

    async def _set_paused(self, paused: bool) -> None:
        answer = await self._request(
            "POST", "configure", {"queue": self.name, "options": {"paused": paused}}
        )
        if bool(answer["options"].get("paused")) != paused:
            raise RuntimeError(
                f"the queue {self.name} is protected, so only an admin can pause or resume it"
            )

    async def _request(self, method: str, path: str, body: object) -> Any:
        return await self._core.broker.request(method, path, await self._after_first_use(body))

    async def _after_first_use(self, body: object) -> Any:
        if self._core.first_uses.is_due(self.name):
            body = json.loads(to_json(body))  # The caller may change its payload meanwhile.
            await self._core.first_uses.create(self.name, self._queue_options)
        return body

    def _item_of(
        self,
        shared: Mapping[str, str],
        payload: T,
        headers: Mapping[str, str] | None = None,
        **options: Any,
    ) -> dict[str, Any]:
        item = item_of(self.name, self._dump(payload), **options)
        if "flow" in item:
            item["flow"].setdefault("strict", True)
        return item | headers_of(shared, headers) if shared or headers else item

    async def _add(
        self, items: builtins.list[dict[str, Any]], tx: Transaction | None
    ) -> builtins.list[Added]:
        if tx is not None and self.options.get("encryption_enabled"):
            raise TypeError(f"the task {self.name} is encrypted, so it cannot take tx")
        if tx is None or self._core.is_fake:
            return await self._core.store(self.name, await self._after_first_use(items))
        rows = [
            [
                to_json(item["payload"]),
                {
                    **{name: item[name] for name in item.keys() - {"queue", "payload"}},
                    "jobQueue": True,
                },
            ]
            for item in items
        ]
        await self._core.execute(tx, ADD_ALL, (self.name, to_json(rows)), "a task of AsyncJobs")
        return [Added(item["transactionId"], False) for item in items]

    def _job_of(self, answer: Mapping[str, Any]) -> TaskJob[T]:
        job = {
            "queue": self.name,
            "run_at": None,
            "progress": None,
            "result": None,
            **_snake_case(answer),
        }
        job.update(
            id=job.pop("transaction_id"),
            payload=job.pop("data", None),
            headers=job.get("headers") or {},
        )
        if self._schema:
            with suppress(ValueError):  # A job that has died of its payload must still be readable.
                job["payload"] = self._schema.load(job["payload"])
        return cast("TaskJob[T]", job)


class Task(BaseTask[T, P, R]):
    """Made by `Jobs.task`. Calling it calls its function."""

    @functools.cached_property
    def _async(self) -> AsyncTask[T, P, R]:
        return AsyncTask(self._core, self.name, self.function, self.options)

    def add(self, payload: T, **options: Unpack[AddOptions]) -> str:
        """Returns the id of the new job, or of the one that has this id or key already. With `tx`, it is added at the commit."""
        return complete(self._async.add(payload, **options))

    def add_or_find(self, payload: T, **options: Unpack[AddOptions]) -> Added:
        """Like `add`, but also tells whether the job was a duplicate. With `tx`, that is not known yet, and is False."""
        return complete(self._async.add_or_find(payload, **options))

    def add_many(
        self, jobs: Iterable[NewTaskJob[T]], **options: Unpack[BatchOptions]
    ) -> builtins.list[Added]:
        """Adds the jobs in one request or statement. If it raises, some may be stored, so give them ids before you repeat it."""
        return complete(self._async.add_many(jobs, **options))

    def debounce(
        self,
        key: str,
        payload: T,
        *,
        headers: Mapping[str, str] | None = None,
        **time: Unpack[Time],
    ) -> str:
        """Runs one job after the last call with this key, which is its id."""
        return complete(self._async.debounce(key, payload, headers=headers, **time))

    def get(self, id: str) -> TaskJob[T] | None:
        return complete(self._async.get(id))

    def wait(self, id: str, seconds: float = 30) -> TaskJob[T] | None:
        """Returns the job when it has ended, or as it is after the seconds."""
        return complete(self._async.wait(id, seconds))

    def list(
        self, *, state: State | None = None, limit: int | None = None, after: str | None = None
    ) -> TaskPage[T]:
        return complete(self._async.list(state=state, limit=limit, after=after))

    def move(self, id: str, **time: Unpack[Time]) -> bool:
        """Gives a scheduled, held or retrying job another time. Returns False for any other."""
        return complete(self._async.move(id, **time))

    def cancel(self, id: str) -> bool:
        """Cancels the job, even if it is running. Returns False if it is completed, dead or unknown."""
        return complete(self._async.cancel(id))

    def retry(self, id: str) -> bool:
        """Runs a dead job again, or a waiting one now. Returns False for any other."""
        return complete(self._async.retry(id))

    def schedule(self, key: str, payload: T, **options: Unpack[Recurrence]) -> None:
        """Adds a job at recurring times, until `unschedule`."""
        complete(self._async.schedule(key, payload, **options))

    def unschedule(self, key: str) -> bool:
        return complete(self._async.unschedule(key))

    def pause(self) -> None:
        """No worker gets jobs of this task until `resume`."""
        complete(self._async.pause())

    def resume(self) -> None:
        complete(self._async.resume())


def _take_tx(options: BatchOptions) -> Transaction | None:
    """Django's `with transaction.atomic() as tx` gives None. Such a job would outlast a rollback."""
    if options.get("tx", ...) is None:
        raise TypeError(
            "tx is None; pass a session or a connection, such as django.db.connection, or leave tx out"
        )
    return options.pop("tx", None)


def _snake_case(value: Any) -> Any:
    """Leaves the application's own values alone."""
    if isinstance(value, list):
        return [_snake_case(each) for each in value]
    if not isinstance(value, Mapping):
        return value
    return {
        re.sub("[A-Z]", r"_\g<0>", name).lower(): each
        if name in ("data", "result", "progress", "headers")
        else _snake_case(each)
        for name, each in value.items()
    }
