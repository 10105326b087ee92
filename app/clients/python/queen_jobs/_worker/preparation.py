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

    def is_complete(self) -> bool:
        return not self._unprepared

    def allows_polls(self) -> bool:
        """A task that cannot be prepared holds up no other.

        Handlers by queue name start together, which keeps their priorities.
        """
        some_are_ready = len(self._unprepared) < len(self._sources)
        return some_are_ready and all(source.work.definition for source in self._unprepared)

    async def run(self, on_progress: Callable[[], None]) -> None:
        failures = 0
        while self._unprepared:
            await self._try_all()
            self._unprepared = [source for source in self._unprepared if source.group is None]
            on_progress()
            await asyncio.sleep(backoff_seconds(failures))
            failures += 1

    async def define_again(self) -> None:
        """Sends all definitions again, which creates any deleted queue. It never raises."""
        self._remember_options(await self._definitions.send_again())

    async def answer_heartbeat(self, wanted: list[str] | None) -> None:
        self._remember_options(await self._definitions.answer(wanted))

    def _remember_options(self, sent: Sent) -> None:
        for queue, description in sent.descriptions.items():
            self._queues.remember(queue, description["options"])

    async def _try_all(self) -> None:
        tasks = [source.work for source in self._unprepared if source.work.definition]
        sent = await self._definitions.send_first(tasks)
        self._remember_options(sent)

        rest = (source for source in self._unprepared if source.work.queue not in sent.problems)
        await asyncio.gather(*(self._prepare(rest, sent) for _ in range(QUEUES_AT_A_TIME)))
        for reason in reasons_of(sent.problems):
            log.warning("The worker cannot poll, and will try again: %s", reason)

    async def _prepare(self, sources: Iterator[Source], sent: Sent) -> None:
        """Looks up each queue that the broker has not described."""
        for source in sources:
            queue = source.work.queue
            description = sent.descriptions.get(queue)
            if description:
                source.group = self._groups.choose_among(queue, description["consumerGroups"])
                continue
            try:
                await self._queues.prepare(queue)
                source.group = await self._groups.choose(queue)
            except Exception as error:
                sent.problems[queue] = str(error)
