"""The statements that add jobs in the application's transaction. Reads cannot join it."""

import functools
import inspect
from collections.abc import Callable
from typing import Any, cast

from .._errors import log
from .._http.encoding import to_json

Statement = tuple[str, tuple[object, ...]]  # The query and its values.

ID_AND_TIME = "%s::text, %s::float8, %s::text::timestamptz"
PUSH = f"select queen.push(%s::text, %s::text, %s::text, {ID_AND_TIME})"
PUSH_UNIQUE = f"select queen.push_unique(%s::text, %s::text, %s::text, {ID_AND_TIME})"
PUSH_FLOW = f"select queen.push_flow(%s::text, %s::text, %s::jsonb, {ID_AND_TIME})"
ADD_ALL = (
    "select count(queen.add(%s::text, job->>0, job->1)) "
    "from jsonb_array_elements(%s::text::jsonb) as job"
)


def push_statement(item: dict[str, Any]) -> Statement:
    """Adds one job by queue name."""
    queue = item["queue"]
    payload = to_json(item["payload"])
    id_and_time = item["transactionId"], item.get("delaySeconds"), item.get("deliverAt")
    if "flow" in item:
        return PUSH_FLOW, (queue, payload, to_json(item["flow"]), *id_and_time)
    if "uniqueKey" in item:
        return PUSH_UNIQUE, (queue, item["uniqueKey"], payload, *id_and_time)
    partition = None
    return PUSH, (queue, partition, payload, *id_and_time)


def add_statement(queue: str, items: list[dict[str, Any]]) -> Statement:
    """Adds the jobs of a task."""
    rows = []
    for item in items:
        options = {name: item[name] for name in item if name not in ("queue", "payload")}
        rows.append([to_json(item["payload"]), {**options, "jobQueue": True}])
    return ADD_ALL, (queue, to_json(rows))


def ignoring_tx[Read: Callable[..., Any]](read: Read) -> Read:
    """Makes a plain or async method drop the option `tx`, with a warning."""

    @functools.wraps(read)
    def call(*args: object, tx: object = None, **options: object) -> Any:
        if tx is not None:
            log.warning(
                "Queen warns: %s ignores tx, so it sees only what has been committed", read.__name__
            )
        return read(*args, **options)

    @functools.wraps(read)
    async def call_async(*args: object, **options: object) -> Any:
        return await call(*args, **options)

    return cast(Read, call_async if inspect.iscoroutinefunction(read) else call)
