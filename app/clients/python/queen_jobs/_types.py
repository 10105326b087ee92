"""The public types, and the delivery that every layer passes on."""

import threading
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal, NamedTuple, NoReturn, NotRequired, Protocol, TypedDict, overload

from ._checks import check_range
from ._errors import JobPostponed

MAX_POSTPONE_SECONDS = 31_536_000


class Cursor(Protocol):
    """A database cursor whose queries have %s for each value."""

    def execute(self, query: Any, values: Any, /) -> object: ...


class Connection(Protocol):
    def cursor(self) -> Any: ...


class Session(Protocol):
    def execute(self, *args: Any, **kwargs: Any) -> Any: ...


class AsyncSession(Protocol):
    async def execute(self, *args: Any, **kwargs: Any) -> Any: ...


class OpenTransaction(Protocol):
    """What psycopg's `with connection.transaction()` and SQLAlchemy's `begin()` give."""

    @property
    def connection(self) -> object: ...


class AsyncOpenTransaction(Protocol):
    """Their async forms, and what asyncpg's `connection.transaction()` returns."""

    async def __aenter__(self) -> object: ...


Transaction = Session | Connection | OpenTransaction | AsyncOpenTransaction


State = Literal[
    "scheduled", "held", "ready", "running", "retrying", "completed", "dead", "cancelled"
]


class Flow(TypedDict, total=False):
    """Makes a job wait for other jobs with the same key."""

    key: str
    """Required. It is shared by the jobs of one customer or batch, in any queue."""
    concurrency: int
    """The job waits until fewer jobs of its key are open."""
    cooldown_seconds: float
    """The job's place stays taken this long after its end."""
    after: Literal["completed", "ended"]
    """The job waits for the other jobs of its key. Dead and cancelled ones count as ended."""
    strict: bool
    """Has no effect."""


class Job(TypedDict, total=False):
    """A job with the broker's field names. These are the main fields; openapi.yaml has all."""

    state: State
    queue: str
    transactionId: str
    """The job's id, which `add` returned. The `id` from `get` and `wait` is that of its message."""
    data: Any
    """The payload, or None once retention has deleted it."""
    consumerGroup: str | None
    lastError: str | None
    attempts: int | None
    runAt: str | None
    """When a scheduled job or a retry is due."""
    progress: Any
    result: Any
    flow: dict[str, Any]
    """Absent after completion. A held job has waitsFor: "place", "jobs" or "failure"."""


class FlowJob(Job):
    """A job in the list of a flow."""

    id: str
    """What `add` returned."""
    payload: Any


class FlowStatus(TypedDict):
    """The counts of a flow's unfinished and failed jobs, and one page of them."""

    key: str
    scheduled: NotRequired[int]
    """Jobs that wait for their own time. Absent if there are none."""
    held: int
    """Jobs that wait for the key."""
    open: int
    """Jobs that are ready, running or retrying."""
    failed: int
    """Jobs that are dead or cancelled."""
    jobs: list[FlowJob]
    nextAfter: str | None
    """The `after` of the next page."""


class NewJob(TypedDict, total=False):
    """The arguments of `add`. The payload is required."""

    payload: object
    id: str
    delay_seconds: float
    run_at: datetime
    unique_key: str
    flow: Flow


class Added(NamedTuple):
    """The result of adding one job."""

    id: str
    """The id of the new job, or of the one that has this id or key already."""
    duplicate: bool
    """Whether nothing was added."""


class Headers(Protocol):
    """The headers of a request, from any web framework."""

    def items(self) -> Iterable[tuple[str, str]]: ...


Response = tuple[bytes, int, dict[str, str]]
"""The body, the status and the headers, as a Flask view returns them."""

Endpoint = Callable[[Headers, bytes], Coroutine[Any, Any, Response]]


class FakeAnswer(int):
    """The answer of `once` in a unit test.

    It may be awaited, because a mock does not show whether it stands for an async transaction.
    """

    def __await__(self) -> Generator[None, None, bool]:
        yield from ()
        return bool(self)


@dataclass(frozen=True)
class RunningJob:
    """One attempt at a job, as its handler sees it."""

    id: str
    attempt: int
    """1 for the first."""
    progress: Callable[[object], Any]
    """Stores any JSON of up to 1 KiB. An async handler may await it.

    Raises JobCancelled if the job must stop.
    """
    queue: str = ""
    last_attempt: bool = False
    """Whether a failure now makes the job dead."""
    signal: threading.Event = field(default_factory=threading.Event, compare=False)
    """Is set when the job must stop: after a cancel, a timeout or a lost lease."""
    _delays: list[float] = field(default_factory=list, compare=False, repr=False)
    payload: Any = field(default=None, compare=False, repr=False)
    """Plain JSON, also if the task has a schema."""
    headers: Mapping[str, str] = field(default_factory=dict, compare=False, repr=False)
    _attempt: object = field(default=None, compare=False, repr=False)
    _once: Callable[[object, str | None, str], object] | None = field(
        default=None, compare=False, repr=False
    )
    _task: str = field(default="", compare=False, repr=False)  # Django's tasks share queues.
    _is_real: bool = field(default=False, compare=False, repr=False)

    @overload
    def once(
        self, tx: AsyncSession | AsyncOpenTransaction, step: str | None = None
    ) -> Awaitable[bool]: ...

    @overload
    def once(self, tx: Session | Connection | OpenTransaction, step: str | None = None) -> bool: ...

    def once(self, tx: object, step: str | None = None) -> object:
        """Stores a receipt for this job in your transaction, so that its writes commit only once.

        Args:
            tx: A connection, cursor, session or open transaction in Queen's database.
                If it is async, await the call.
            step: A name for this transaction, if the handler has several.

        Returns:
            False if the job has a receipt for this step already.

        Raises:
            RuntimeError: `tx` has no open transaction, or the job did not come from a worker.

        Example::

            with connection.transaction():
                if job.once(connection):
                    charge(connection, payload)
        """
        return self._once(tx, step, self._task or self.queue) if self._once else FakeAnswer(True)

    def postpone(self, seconds: float) -> NoReturn:
        """Ends the handler, and runs the job again later without using a retry.

        Args:
            seconds: The delay, from 0 to one year.

        Raises:
            JobPostponed: Ends the handler. The job is postponed even if this is caught.
            ValueError: The delay is out of range.
        """
        check_range("seconds", seconds, 0, MAX_POSTPONE_SECONDS)
        self._delays.append(seconds)
        raise JobPostponed


def postponement_of(job: RunningJob) -> float | None:
    """Returns the seconds of the latest `postpone`, if the handler has called it."""
    delays = job._delays  # noqa: SLF001
    return delays[-1] if delays else None


def attempt_of(job: RunningJob) -> Any:
    """Returns the job's Attempt, or None for a job that a test has built."""
    return job._attempt  # noqa: SLF001


def is_real(job: RunningJob) -> bool:
    """Whether the job came from a broker, and not from a unit test."""
    return job._is_real  # noqa: SLF001


Handler = Callable[..., object]
"""Takes the payload, and the RunningJob if it has a second parameter."""

Handlers = Mapping[str, Handler]
"""A handler for each queue, by the queue's name."""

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
