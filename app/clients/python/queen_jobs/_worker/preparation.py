"""Makes a worker's queues ready to be polled, and tries again after a failure."""

import asyncio
from collections.abc import Callable, Iterator

from .._client.groups import Groups
from .._client.queues import Queues
from .._errors import log
from .._http.broker import Broker, backoff_seconds
from .source import Source

QUEUES_AT_A_TIME = 4


class Preparation:
    def __init__(
        self, broker: Broker, queues: Queues, groups: Groups, sources: list[Source]
    ) -> None:
        self._broker = broker
        self._queues = queues
        self._groups = groups
        self._sources = sources
        self._unprepared = sources

    def is_complete(self) -> bool:
        return not self._unprepared

    def allows_polls(self) -> bool:
        """A task that cannot be prepared holds up no other.

        Handlers by queue name start together, which keeps their priorities.
        """
        some_are_ready = len(self._unprepared) < len(self._sources)
        return some_are_ready and all(source.work.prepare for source in self._unprepared)

    async def run(self, on_progress: Callable[[], None]) -> None:
        failures = 0
        while self._unprepared:
            await self._try_all()
            self._unprepared = [source for source in self._unprepared if source.group is None]
            on_progress()
            await asyncio.sleep(backoff_seconds(failures))
            failures += 1

    async def _try_all(self) -> None:
        problems: dict[str, list[str]] = {}
        rest = iter(self._unprepared)
        await asyncio.gather(*(self._prepare(rest, problems) for _ in range(QUEUES_AT_A_TIME)))
        for problem, queues in problems.items():
            names = ", ".join(queues)
            log.warning("The worker cannot poll, and will try again: %s (for %s)", problem, names)

    async def _prepare(self, sources: Iterator[Source], problems: dict[str, list[str]]) -> None:
        for source in sources:
            try:
                if source.work.prepare:
                    await source.work.prepare(self._broker)
                await self._queues.prepare(source.work.queue)
                source.group = await self._groups.choose(source.work.queue)
            except Exception as error:
                problems.setdefault(str(error), []).append(source.work.queue)
