"""The public types, and the delivery that every layer passes on."""

import threading
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal, NamedTuple, NoReturn, Protocol, TypedDict, overload

from ._checks import check_range
from ._errors import JobPostponed

MAX_POSTPONE_SECONDS = 31_536_000


class Cursor(Protocol):
    def execute(self, query: Any, values: Any, /) -> object: ...


class Connection(Protocol):
    def cursor(self) -> Any: ...


class Session(Protocol):
    def execute(self, *args: Any, **kwargs: Any) -> Any: ...


class AsyncSession(Protocol):
    async def execute(self, *args: Any, **kwargs: Any) -> Any: ...


Transaction = Session | Connection


class Flow(TypedDict, total=False):
    key: str  # Required. It is shared by the jobs of one customer or batch, in any queue.
    concurrency: int  # The job waits until fewer jobs of its key are open.
    cooldown_seconds: float  # Its place stays taken this long after its end.
    after: Literal[
        "completed", "ended"
    ]  # It waits for the other jobs of its key; dead and cancelled ones count as ended.
    strict: bool  # A replay waits for its key again, and a delay does not change the turn of an `after` job.


class Job(TypedDict, total=False):
    """The main fields; openapi.yaml has all."""

    state: Literal[
        "scheduled", "held", "ready", "running", "retrying", "completed", "dead", "cancelled"
    ]
    queue: str
    transactionId: str  # The job's id, which `add` returned. The `id` from `get` and `wait` is that of its message.
    data: Any  # The payload; None once retention has deleted it.
    consumerGroup: str | None
    lastError: str | None
    attempts: int | None
    runAt: str | None  # When a scheduled job or a retry is due.
    progress: Any
    result: Any
    flow: dict[
        str, Any
    ]  # Until the job has completed. While it is held, waitsFor is "place", "jobs" or "failure".


class FlowJob(Job):
    id: str  # What `add` returned.
    payload: Any


class _ScheduledCount(TypedDict, total=False):
    scheduled: int  # Jobs that wait for their own time. Absent if there are none.


class FlowStatus(_ScheduledCount):
    key: str
    held: int  # Jobs that wait for the key.
    open: int  # Jobs that are ready, running or retrying.
    failed: int  # Jobs that are dead or cancelled.
    jobs: list[FlowJob]  # One page.
    nextAfter: str | None  # The `after` of the next page.


class NewJob(TypedDict, total=False):
    """The arguments of `add`. The payload is required."""

    payload: object
    id: str
    delay_seconds: float
    run_at: datetime
    unique_key: str
    flow: Flow


class Added(NamedTuple):
    id: str  # Of the new job, or of the one that has this id or key already.
    duplicate: bool  # Whether nothing was added.


Response = tuple[
    bytes, int, dict[str, str]
]  # The body, the status and the headers, as a Flask view returns them.


class Headers(Protocol):
    def items(self) -> Iterable[tuple[str, str]]: ...


Endpoint = Callable[[Headers, bytes], Coroutine[Any, Any, Response]]


class FakeAnswer(int):
    """A unit test's mock does not show whether it stands for an async transaction, so this answer may be awaited."""

    def __await__(self) -> Generator[None, None, bool]:
        yield from ()
        return bool(self)


@dataclass(frozen=True)
class RunningJob:
    id: str
    attempt: int  # 1 for the first.
    progress: Callable[
        [object], Any
    ]  # Stores any JSON up to 1 KiB, and raises if the job must stop. An async handler may await it.
    queue: str = ""
    last_attempt: bool = False  # Whether a failure now makes the job dead.
    signal: threading.Event = field(
        default_factory=threading.Event, compare=False
    )  # Is set when the job must stop.
    _delays: list[float] = field(default_factory=list, compare=False, repr=False)
    payload: Any = field(
        default=None, compare=False, repr=False
    )  # As JSON, also if the task has a schema.
    headers: Mapping[str, str] = field(default_factory=dict, compare=False, repr=False)
    _once: Callable[[object], object] | None = field(
        default=None, compare=False, repr=False
    )  # None in a unit test.

    @overload
    def once(self, tx: AsyncSession) -> Awaitable[bool]: ...

    @overload
    def once(self, tx: Transaction) -> bool: ...

    def once(self, tx: object) -> object:
        """Stores a receipt in the open transaction. Returns False if another attempt has committed one. Await it if `tx` is async."""
        return self._once(tx) if self._once else FakeAnswer(True)

    def postpone(self, seconds: float) -> NoReturn:
        """Ends the handler, and runs the job again later without using a retry."""
        check_range("seconds", seconds, 0, MAX_POSTPONE_SECONDS)
        self._delays.append(seconds)  # The handler may catch the exception.
        raise JobPostponed


Handler = Callable[
    ..., object
]  # Takes the payload, and the RunningJob if it has a second parameter.
Handlers = Mapping[str, Handler]
OnError = Callable[[BaseException, RunningJob], object]
Around = Callable[[RunningJob, Callable[[], Any]], Any]


class Delivery(TypedDict):
    queue: str
    partition: str
    transactionId: str
    deliveryAttempt: int
    leaseId: str
    consumerGroup: str
    offset: int
    data: Any
