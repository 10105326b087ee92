"""Chooses a queue's consumer group.

Unless the caller names one, it is the oldest, so that a stray later group changes nothing.
"""

from collections.abc import Awaitable, Callable
from typing import Any
from urllib.parse import urlencode

from .._errors import QueenError, log
from .._http.broker import Broker
from .memory import Memory

DEFAULT_GROUP = "__QUEUE_MODE__"


def _creation_time(group: dict[str, Any]) -> str:
    return group["subscriptionCreatedAt"] or "never"  # Letters sort after every date.


class Groups:
    def __init__(
        self, broker: Broker, given: str | None, memory: Memory[Any] | None = None
    ) -> None:
        self._broker = broker
        self.given: str | None = given
        self._chosen: Memory[str] = (memory or Memory()).section("groups")

    async def choose(self, queue: str) -> str:
        if self.given:
            return self.given
        names = [group["name"] for group in await self._oldest_first(queue)]
        return self.choose_among(queue, names)

    async def is_paused(self, queue: str) -> bool:
        """Whether the group that would be chosen has a pause of its own."""
        groups = await self._oldest_first(queue)
        if self.given:
            groups = [group for group in groups if group["name"] == self.given]
        return bool(groups and groups[0].get("paused"))

    async def _oldest_first(self, queue: str) -> list[dict[str, Any]]:
        groups = await self._broker.request("GET", f"consumer-groups?{urlencode({'queue': queue})}")
        return sorted(groups, key=_creation_time)

    def choose_among(self, queue: str, groups: list[str]) -> str:
        """Takes the queue's groups from the oldest to the newest."""
        if self.given:
            return self.given
        if not groups:
            return DEFAULT_GROUP
        oldest = groups[0]
        if len(groups) > 1:
            log.warning(
                "Queen warns: the queue %s has %d consumer groups; "
                "the oldest, %s, is used unless you set the option group",
                queue,
                len(groups),
                "the default group" if oldest == DEFAULT_GROUP else oldest,
            )
        return oldest

    async def within(self, queue: str, call: Callable[[str | None], Awaitable[Any]]) -> Any:
        """Makes a call of the job routes, and repeats it if the broker asks for another group."""
        try:
            return await call(self.given or self._chosen.get(queue))
        except QueenError as error:
            needs_other_group = error.answer.get("code") in ("group_required", "no_such_group")
            if self.given or not needs_other_group:
                raise
        group = await self.choose(queue)
        self._chosen[queue] = group
        return await call(group)
