"""Makes a worker's queues ready to be polled, and tries again after a failure."""

import asyncio
from collections.abc import Callable, Iterator

from .._client.groups import Groups
from .._client.queues import Queues
from .._errors import log
from .._http.broker import Broker, backoff_seconds
from .definitions import Definitions, Sent, reasons_of
from .source import Source

QUEUES_AT_A_TIME = 4


class Preparation:
    def __init__(
        self, broker: Broker, queues: Queues, groups: Groups, sources: list[Source], worker_id: str
    ) -> None:
        self._definitions = Definitions(broker, worker_id)
        self._queues = queues
        self._groups = groups
        self._sources = sources
        self._unprepared = sources
        self._some_are_missing = asyncio.Event()

    def is_complete(self) -> bool:
        return all(source.is_ready for source in self._sources)

    def allows_polls(self) -> bool:
        """A task that cannot be prepared holds up no other.

        Handlers by queue name start together, which keeps their priorities.
        """
        some_are_ready = len(self._unprepared) < len(self._sources)
        return some_are_ready and all(source.work.definition for source in self._unprepared)

    async def run(self, on_progress: Callable[[], None]) -> None:
        """Runs until it is cancelled."""
        await asyncio.gather(self._prepare_all(on_progress), self._recreate_missing(on_progress))

    async def _prepare_all(self, on_progress: Callable[[], None]) -> None:
        failures = 0
        while self._unprepared:
            await self._try_all()
            self._unprepared = [source for source in self._unprepared if source.group is None]
            on_progress()
            await asyncio.sleep(backoff_seconds(failures))
            failures += 1

    async def _recreate_missing(self, on_progress: Callable[[], None]) -> None:
        while await self._some_are_missing.wait():
            failures = 0
            while missing := [source for source in self._sources if source.is_missing]:
                await asyncio.sleep(backoff_seconds(failures))
                await self._define(missing)
                on_progress()
                failures += 1
            self._some_are_missing.clear()

    async def define_again(self) -> None:
        """Sends all definitions again, which creates any deleted queue. It never raises."""
        await self._define([source for source in self._sources if source.is_ready])

    async def _define(self, sources: list[Source]) -> None:
        """Polls leave out a queue whose definition fails, or the broker would refuse them whole."""
        sent = await self._definitions.send_again([source.work for source in sources])
        self._remember_options(sent)
        for source in sources:
            source.is_missing = source.queue in sent.problems
        if sent.problems:
            self._some_are_missing.set()

    async def answer_heartbeat(self, wanted: list[str] | None) -> None:
        self._remember_options(await self._definitions.answer(wanted))

    def _remember_options(self, sent: Sent) -> None:
        for queue, description in sent.descriptions.items():
            self._queues.remember(queue, description)

    async def _try_all(self) -> None:
        tasks = [source.work for source in self._unprepared if source.work.definition]
        sent = await self._definitions.send_first(tasks)
        self._remember_options(sent)

        rest = (source for source in self._unprepared if source.queue not in sent.problems)
        await asyncio.gather(*(self._prepare(rest, sent) for _ in range(QUEUES_AT_A_TIME)))
        for reason in reasons_of(sent.problems):
            log.warning("The worker cannot poll, and will try again: %s", reason)

    async def _prepare(self, sources: Iterator[Source], sent: Sent) -> None:
        """Looks up each queue that the broker has not described."""
        for source in sources:
            queue = source.queue
            description = sent.descriptions.get(queue)
            if description:
                source.group = self._groups.choose_among(queue, description["consumerGroups"])
                continue
            try:
                await self._queues.prepare(queue)
                source.group = await self._groups.choose(queue)
            except Exception as error:
                sent.problems[queue] = str(error)
