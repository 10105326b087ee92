"""The requests that inspect or empty a whole queue. None of them creates the queue."""

from collections.abc import Awaitable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from typing import Any, cast
from urllib.parse import urlencode

from .._errors import QueenError, is_not_found, log
from .._http.encoding import path_of, present
from .._task_types import TaskCounts, TaskWorker
from .callers import Caller

# Held jobs go first, because cancelling the others would release them. The rest follows the order
# in which jobs change their state, so that none escapes between two requests.
CLEARED_STATES = ("held", "scheduled", "held", "retrying", "ready")

# Cancelling a large backlog takes long. This is just over the time limit of Queen's nginx.
CLEAR_SECONDS = 340

WORKERS_PER_PAGE = 1000


@contextmanager
def _unless_queue_is_missing() -> Iterator[None]:
    try:
        yield
    except QueenError as error:
        if not is_not_found(error):
            raise


async def list_jobs(caller: Caller, queue: str, **parameters: object) -> Any:
    """Returns a page as the broker sends it."""

    def read(group: str | None) -> Awaitable[Any]:
        query = urlencode(present(**parameters, consumerGroup=group))
        return caller.broker.request("GET", f"{path_of('jobs', queue)}?{query}")

    page: Any = {"jobs": [], "nextAfter": None, "counts": {}}
    with _unless_queue_is_missing():
        page = await caller.groups.within(queue, read)
    return page


async def count_jobs(caller: Caller, queue: str) -> TaskCounts:
    page = await list_jobs(caller, queue, limit=0)
    counts = {state: page["counts"].get(state, 0) for state in TaskCounts.__annotations__}
    return cast(TaskCounts, counts)


async def is_queue_paused(caller: Caller, queue: str) -> bool:
    is_paused = False
    with _unless_queue_is_missing():
        answer = await caller.broker.request("GET", f"{path_of('resources/queues', queue)}?limit=1")
        is_paused = answer["options"].get("paused") or await caller.groups.is_paused(queue)
    return is_paused


async def list_workers(caller: Caller, queue: str) -> list[TaskWorker]:
    live: dict[str, TaskWorker] = {}  # A worker can move to the next page between two requests.
    offset = 0
    while True:
        query = urlencode({"queue": queue, "limit": WORKERS_PER_PAGE, "offset": offset})
        page = await caller.broker.request("GET", f"workers?{query}")
        for worker in page["workers"]:
            if worker["state"] != "lost":
                live[worker["id"]] = _task_worker_of(worker, queue)
        offset += len(page["workers"])
        is_last_page = not page["workers"] or offset >= page["total"]
        if is_last_page:
            return list(live.values())


def _task_worker_of(worker: Mapping[str, Any], queue: str) -> TaskWorker:
    return {
        "id": worker["id"],
        "kind": worker["kind"],
        "host": worker["host"],
        "pid": worker["pid"],
        "state": worker["state"],
        "stuck": queue in worker["stuckQueues"],
        "concurrency": worker["concurrency"],
        "running": worker["running"],
        "started_at": worker["startedAt"],
        "last_seen_at": worker["lastSeenAt"],
    }


async def cancel_waiting_jobs(caller: Caller, queue: str) -> int:
    """Returns how many jobs it has cancelled.

    The route that clears a queue needs an admin, leaves scheduled jobs and deletes results.
    So this cancels the jobs instead.
    """

    def cancel(state: str, group: str | None) -> Awaitable[Any]:
        body = present(action="cancel", state=state, consumerGroup=group)
        return caller.broker.request("POST", path_of("jobs", queue), body, CLEAR_SECONDS)

    cancelled = 0
    with _unless_queue_is_missing():
        for state in CLEARED_STATES:
            answer = await caller.groups.within(queue, partial(cancel, state))
            cancelled += answer["count"]
            if answer["skipped"] > 0:
                log.warning(
                    "Queen warns: %d %s jobs of the queue %s cannot be cancelled; "
                    "an admin can clear the queue",
                    answer["skipped"],
                    state,
                    queue,
                )
    return cancelled
