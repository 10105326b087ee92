"""The options that a task takes, and the jobs that it returns."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal, NotRequired, TypedDict, TypeVar

from ._types import Flow, State, Transaction

if TYPE_CHECKING:
    type StoredPayload[T] = T
else:
    # FastAPI validates what a route returns. A deleted or invalid payload must not fail the route.
    # With Any instead of object, pydantic would drop T from the OpenAPI schema.
    # A type statement would give the alias a schema of its own.
    StoredPayload = TypeVar("T") | object


class RateLimit(TypedDict):
    """How many jobs may start in a period, over all workers."""

    messages: int
    per_seconds: int


class QueueOptions(TypedDict, total=False):
    """The options that the broker stores with the queue."""

    retry_limit: int
    retry_delay: int
    """Milliseconds."""
    retry_backoff: int
    retry_delay_max: int
    """Milliseconds."""
    max_deliveries: int
    max_concurrency: int
    """Over all workers."""
    rate_limit: RateLimit
    max_size: int
    dedup_window_seconds: int
    retention_enabled: bool
    retention_seconds: int
    completed_retention_seconds: int
    max_wait_time_seconds: int
    retention_bytes: int
    retention_keep_last: int
    job_history: bool
    encryption_enabled: bool


class Recurrence(TypedDict, total=False):
    """When a schedule adds jobs. It needs either `cron` or `every_seconds`."""

    cron: str
    timezone: str
    every_seconds: int
    overlap: Literal["allow", "skip"]
    headers: Mapping[str, str]


class Schedule(Recurrence, total=False):
    """A schedule in a task's definition."""

    payload: object


class TaskOptions(QueueOptions, total=False):
    """The options of `Jobs.task`."""

    timeout_seconds: float
    concurrency: int
    """In one worker."""
    priority: int
    """A worker serves higher ones first. The default is 0."""
    schema: type[Any]
    """A pydantic model."""
    schedules: Mapping[str, Schedule]
    former_names: Sequence[str]
    """Workers also serve the queues of these names, and the ids of their jobs keep working."""


class Time(TypedDict, total=False):
    delay_seconds: float | None
    run_at: datetime | None


class BatchOptions(TypedDict, total=False):
    headers: Mapping[str, str] | None
    tx: Transaction


class AddOptions(Time, BatchOptions, total=False):
    id: str | None
    unique_key: str | None
    flow: Flow | None


class NewTaskJob[T](TypedDict):
    """One job of `Task.add_many`: the payload, and the options of `Task.add`."""

    payload: T
    id: NotRequired[str]
    delay_seconds: NotRequired[float]
    run_at: NotRequired[datetime]
    unique_key: NotRequired[str]
    flow: NotRequired[Flow]
    headers: NotRequired[Mapping[str, str]]


class TaskJob[T](TypedDict):
    """A job of a task. These are the main fields; openapi.yaml has all."""

    id: str
    """What `add` returned."""
    queue: str
    state: State
    payload: StoredPayload[T]
    """None once retention has deleted it, and plain JSON if it fails the schema."""
    headers: dict[str, str]
    attempts: int | None
    last_error: str | None
    run_at: str | None
    """When a scheduled job or a retry is due."""
    progress: Any
    """None in a list, like the result."""
    result: Any
    created_at: NotRequired[str]
    started_at: NotRequired[str | None]
    ended_at: NotRequired[str | None]
    history: NotRequired[list[dict[str, Any]]]
    flow: NotRequired[dict[str, Any]]


class TaskPage[T](TypedDict):
    """The result of `Task.list`."""

    jobs: Sequence[TaskJob[T]]
    next_after: str | None
    """The `after` of the next page."""


class TaskCounts(TypedDict):
    """The number of a task's jobs in each state."""

    scheduled: int
    held: int
    """Counted up to 10,000."""
    ready: int
    running: int
    """Includes the jobs that workers have fetched ahead."""
    retrying: int
    completed: int
    """Only those that retention has not deleted yet."""
    dead: int
    cancelled: int


class TaskWorker(TypedDict):
    """A worker as of its last heartbeat."""

    id: str
    kind: str
    """`python`, `node`, or `runner` for `queenctl work`."""
    host: str
    pid: int
    state: Literal["working", "stopping"]
    stuck: bool
    """Hung handlers keep it from starting this task's jobs."""
    concurrency: int
    """Its slots, for all its tasks."""
    running: int
    """Its running jobs, of all its tasks."""
    started_at: str
    last_seen_at: str
