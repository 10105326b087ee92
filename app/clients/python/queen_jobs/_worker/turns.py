"""Lets a fixed number of jobs run, and chooses the next among those that were fetched ahead."""

import time
from collections import deque
from collections.abc import Callable

from .slot import Slot
from .source import QUICK_SECONDS, Source

MAX_WAIT_SECONDS = 1


class Turns:
    def __init__(
        self, sources: list[Source], concurrency: int, begin: Callable[[Slot], None]
    ) -> None:
        """end() must follow each call of `begin`."""
        self._sources, self._concurrency, self._begin = sources, concurrency, begin
        self.running: dict[Slot, float] = {}  # With the start of the turn.
        self._lines: dict[
            Source, deque[Slot]
        ] = {}  # None is empty. The one that was served last comes last.

    def take(self, slot: Slot) -> None:
        source = slot.source
        if len(self.running) < self._concurrency and source.running < source.limit:
            return self._grant(slot)
        line = self._lines.get(source) or self._lines.setdefault(source, deque())
        overtakes = slot.alone and (
            slot.message["deliveryAttempt"] > 1 or min(self._concurrency, source.limit) > 1
        )
        (line.appendleft if overtakes else line.append)(slot)
        source.waiting = len(line)

    def end(self, ended: Slot) -> None:
        ended.source.running -= 1
        ended.source.note_end(time.perf_counter() - self.running.pop(ended))
        while len(self.running) < self._concurrency and (
            ready := [source for source in self._lines if source.running < source.limit]
        ):
            source = max(ready, key=self._rank) if ready[1:] else ready[0]
            slot = self._lines[source].popleft()
            self._keep(source, self._lines[source])
            self._grant(slot)

    def give_back(self, *, only_late: bool) -> None:
        """A job is late if the running ones have turned out to be long."""
        now = time.monotonic()
        for source, line in list(self._lines.items()):
            if late := {
                slot
                for slot in line
                if not only_late
                or now - slot.arrived_at > (QUICK_SECONDS if slot.alone else MAX_WAIT_SECONDS)
            }:
                for slow in self._sources if source.running < source.limit else [source]:
                    slow.streak = 0
                for slot in line:
                    if slot in late:
                        slot.give_back()
                self._keep(source, deque(slot for slot in line if slot not in late))

    def _rank(self, source: Source) -> tuple[float, ...]:
        return self._lines[source][0].alone, source.priority, not source.is_quick, -source.running

    def _grant(self, slot: Slot) -> None:
        if not slot.outcome.done():
            self.running[slot] = time.perf_counter()
            slot.source.running += 1
            self._begin(slot)

    def _keep(self, source: Source, line: deque[Slot]) -> None:
        source.waiting = len(line)
        del self._lines[source]
        if line:
            self._lines[source] = line
