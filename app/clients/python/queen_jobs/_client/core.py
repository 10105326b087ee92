"""The state that a client shares with its tasks and workers."""

from collections.abc import Iterator
from contextlib import contextmanager

from .._http.broker import Broker
from .._http.shared_adds import Push, send_push
from .._types import Added
from .callers import Callers


class Core:
    def __init__(self, broker: Broker, group: str | None = None, *, is_fake: bool = False) -> None:
        self.broker = broker
        self.group = group
        self.callers: Callers = Callers(broker, group)
        self.is_fake = is_fake  # A fake never waits, and uses no transaction.

    @contextmanager
    def replaced_by(self, other: Core) -> Iterator[None]:
        """Tasks hold their client's core, so its state is replaced in place."""
        own_state = dict(vars(self))
        vars(self).update(vars(other))
        try:
            yield
        finally:
            vars(self).update(own_state)


async def store(broker: Broker, push: Push) -> list[Added]:
    """Pushes the items, and raises unless each is stored or is a duplicate."""
    results = await send_push(broker, push)
    for result in results:
        if result["status"] == "failed":
            raise RuntimeError(f"Queen did not store the job: {result.get('error')}")
    return [Added(result["transaction_id"], result["status"] == "duplicate") for result in results]
