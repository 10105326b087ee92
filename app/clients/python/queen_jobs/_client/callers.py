"""Keeps apart what a client knows under each token.

A token function may serve many tenants, and each of them has its own queue of a given name.
"""

import asyncio
from typing import Any

from .._http.broker import REQUEST_SECONDS, Broker, TaskKind
from .._types import Delivery
from .groups import Groups
from .memory import Memory
from .queues import LOOKUP_SECONDS, Queues


class Caller:
    """A broker, and what the client knows of it under one token."""

    def __init__(self, broker: Broker, memory: Memory[Any], group: str | None) -> None:
        self.broker = broker
        self.queues: Queues = Queues(broker, memory)
        self.groups: Groups = Groups(broker, group, memory)
        # Until when each task's queue is taken to exist, and the open requests that create one.
        self.task_queues: Memory[float] = memory.section(f"{broker.task} tasks")
        self.creations: Memory[asyncio.Task[None]] = self.task_queues.section("requests")


class Callers:
    def __init__(self, broker: Broker, group: str | None) -> None:
        self._broker = broker
        self._group = group
        self._memory: Memory[Any] = Memory()
        self._with_fixed_token: dict[TaskKind | None, Caller] = {}

    async def current(
        self, task: TaskKind | None = None, token_seconds: float = REQUEST_SECONDS
    ) -> Caller:
        """Returns the caller of one call. With a fixed token, calls share theirs."""
        if task in self._with_fixed_token:
            return self._with_fixed_token[task]
        broker = self._broker.for_task(task)
        if broker.has_token_function:
            token = await broker.next_authorization(token_seconds)
            return Caller(broker, self._memory.section_of_token(token or ""), self._group)
        return self._with_fixed_token.setdefault(task, Caller(broker, self._memory, self._group))

    def for_transactions(self) -> Caller:
        """Without tenants, an add in a transaction has no token."""
        return Caller(self._broker, self._memory, self._group)

    async def is_last_attempt(self, delivery: Delivery) -> bool:
        """For an endpoint, whose job must run even if the token function fails."""
        try:
            caller = await self.current(token_seconds=LOOKUP_SECONDS)
        except Exception:
            return False
        return await caller.queues.is_last_attempt(delivery)
