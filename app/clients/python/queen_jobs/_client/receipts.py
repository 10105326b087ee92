"""`job.once`: stores a receipt in the handler's own transaction."""

import inspect
from collections.abc import Awaitable, Callable, Generator, Mapping
from typing import Any

from .database import first_value

# A local setting reaches the next statement only inside a transaction, whatever the driver.
MARK = "select set_config('queen.in_transaction', %s::text, true)"
ONCE = """select case when current_setting('queen.in_transaction', true) = 'on'
    then queen.once(%s::text::uuid, %s::text::bigint, %s::text, %s::text) end as first"""


class _Pending:
    """Unlike a coroutine, it does not count as true when `await` is forgotten."""

    def __init__(self, start: Callable[[], Awaitable[bool]]) -> None:
        self._start = start

    def __await__(self) -> Generator[Any, None, bool]:
        return self._start().__await__()

    def __bool__(self) -> bool:
        raise TypeError("an async transaction needs `await job.once(tx)`")


def once(tx: object, delivery: Mapping[str, Any]) -> object:
    if "partitionId" not in delivery:
        raise RuntimeError("job.once needs a job from `work`")
    job = (
        delivery["partitionId"],
        str(delivery["offset"]),
        delivery["consumerGroup"],
        delivery["transactionId"],
    )

    marked = first_value(tx, MARK, ("on",))

    async def ask() -> bool:
        await marked
        return _checked(await first_value(tx, ONCE, job))

    if inspect.iscoroutine(marked):
        return _Pending(ask)
    return _checked(first_value(tx, ONCE, job))


def _checked(first: object) -> bool:
    if first is None:
        raise RuntimeError(
            "job.once needs an open transaction; "
            "with autocommit or a pool, the receipt would commit without your writes"
        )
    if not isinstance(first, bool):
        raise TypeError(f"job.once cannot read a row of the type {type(first).__name__}")
    return first
