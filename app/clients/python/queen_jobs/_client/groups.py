"""Chooses a queue's consumer group.

Unless the caller names one, it is the oldest that has popped, so a stray group changes nothing.
"""

from collections.abc import Awaitable, Callable
from operator import itemgetter
from typing import Any
from urllib.parse import urlencode

from .._errors import QueenError, log
from .._http.broker import Broker
from .memory import Memory

DEFAULT_GROUP = "__QUEUE_MODE__"


def _names_that_popped(groups: list[dict[str, Any]]) -> list[str]:
    """Oldest first. A pause, a seek or a pop of another queue also puts a group on the list."""
    popped = [
        group
        for group in groups
        if group["subscriptionCreatedAt"] and not group.get("awaitsFirstPop")
    ]
    return [group["name"] for group in sorted(popped, key=itemgetter("subscriptionCreatedAt"))]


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
        return self.choose_among(queue, _names_that_popped(await self._list(queue)))

    async def is_paused(self, queue: str) -> bool:
        """Whether the group that would be chosen has a pause of its own."""
        groups = await self._list(queue)
        chosen = self.given or next(iter(_names_that_popped(groups)), DEFAULT_GROUP)
        return any(group["name"] == chosen and group.get("paused") for group in groups)

    async def _list(self, queue: str) -> Any:
        return await self._broker.request("GET", f"consumer-groups?{urlencode({'queue': queue})}")

    def choose_among(self, queue: str, groups: list[str]) -> str:
        """Takes the queue's groups that have popped, from the oldest to the newest."""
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
