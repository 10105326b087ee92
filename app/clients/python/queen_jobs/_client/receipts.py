"""`job.once`: stores a receipt in the handler's own transaction."""

import inspect
from collections.abc import Awaitable, Callable, Generator, Mapping
from typing import Any

from .._errors import log
from .._types import FakeAnswer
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


class Receipts:
    """The receipts of one attempt."""

    def __init__(self, delivery: Mapping[str, Any]) -> None:
        self._delivery = delivery
        self._stored: set[str] = set()  # By this attempt, which may have rolled them back.

    def once(self, tx: object, step: str | None, task: str) -> object:
        """Returns a bool, or an awaitable if the transaction is async."""
        delivery = self._delivery
        if "partitionId" not in delivery:
            raise RuntimeError("job.once needs a job from `work`")
        name = self._name_of(step)
        receipt = delivery["partitionId"], str(delivery["offset"]), delivery["consumerGroup"], name
        marked = first_value(tx, MARK, ("on",))

        def conclude(answer: object) -> bool:
            is_first = _checked(answer)
            if is_first:
                self._stored.add(name)
            elif name in self._stored:
                _warn_of_repeat(task, step, "so it returns False")
            return is_first

        async def ask() -> bool:
            await marked
            return conclude(await first_value(tx, ONCE, receipt))

        if inspect.iscoroutine(marked):
            return _Pending(ask)
        return conclude(first_value(tx, ONCE, receipt))

    def pretend(self, tx: object, step: str | None, task: str) -> object:
        """The fake's `once`. It cannot see a commit, so it is always true."""
        name = self._name_of(step)
        if name in self._stored:
            _warn_of_repeat(task, step, "so outside the fake it returns False after a commit")
        self._stored.add(name)
        return FakeAnswer(True)

    def _name_of(self, step: object) -> str:
        """What queen.once gets as the job's id. Stored receipts of both packages have this form."""
        id: str = self._delivery["transactionId"]
        if step is None:
            return id
        if not isinstance(step, str):
            raise TypeError("step must be a string")
        if not step or "\0" in step:
            raise ValueError("step must be a non-empty string without NUL")
        return id + "#" + step  # An f-string would give a str enum's name, and not its value.


def _warn_of_repeat(task: str, step: str | None, consequence: str) -> None:
    log.warning(
        "A job of %s has called once twice %s, %s; "
        "give each transaction its own step: job.once(tx, step)",
        task,
        "without a step" if step is None else f"with the step {step!r}",
        consequence,
    )


def _checked(first: object) -> bool:
    if first is None:
        raise RuntimeError(
            "job.once needs an open transaction; "
            "with autocommit or a pool, the receipt would commit without your writes"
        )
    if not isinstance(first, bool):
        raise TypeError(f"job.once cannot read a row of the type {type(first).__name__}")
    return first
