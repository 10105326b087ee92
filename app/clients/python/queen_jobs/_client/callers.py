"""Keeps apart what a client knows under each token.

A token function may serve many tenants, and each of them has its own queue of a given name.
"""

from dataclasses import dataclass
from typing import Any

from .._http.broker import Broker
from .._types import Delivery
from .groups import Groups
from .memory import Memory
from .queues import LOOKUP_SECONDS, Queues


@dataclass
class Caller:
    """A broker, and what the client knows of it under one token."""

    broker: Broker
    memory: Memory[Any]
    group: str | None

    @property
    def queues(self) -> Queues:
        return Queues(self.broker, self.memory)

    @property
    def groups(self) -> Groups:
        return Groups(self.broker, self.group, self.memory)


class Callers:
    def __init__(self, broker: Broker, group: str | None) -> None:
        self._broker = broker
        self._group = group
        self._memory: Memory[Any] = Memory()

    async def current(self, broker: Broker | None = None) -> Caller:
        """Returns the caller of one call. `broker` is from `for_call`."""
        broker = broker or self._broker.for_call()
        if not broker.has_token_function:
            return Caller(broker, self._memory, self._group)
        token = await broker.first_authorization()
        return Caller(broker, self._memory.section_of_token(token or ""), self._group)

    def for_transactions(self) -> Caller:
        """An add in a transaction has no token."""
        return Caller(self._broker, self._memory, self._group)

    async def is_last_attempt(self, delivery: Delivery) -> bool:
        """For an endpoint, whose job must run even if the token function fails."""
        broker = self._broker.for_call()
        try:
            await broker.first_authorization(LOOKUP_SECONDS)
        except Exception:
            return False
        caller = await self.current(broker)
        return await caller.queues.is_last_attempt(delivery)
