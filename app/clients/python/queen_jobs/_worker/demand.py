"""Decides which queues a request lists, in which order, and for how many jobs. app/clients/README.md has the rules."""

import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from .source import QUICK_SECONDS, Source
from .work_options import MAX_JOBS

MAX_AHEAD = 1000
MAX_AHEAD_BYTES = 8 << 20
ROUND_TRIPS = (
    6  # A job also counts while it is on its way here, and while it waits for an ack to take it.
)
WEIGHT = 1 / 8  # Of the latest round trip.

Ask = dict[Source, int]  # The broker answers from the first queue that has jobs.


class Demand:
    def __init__(self, sources: list[Source], concurrency: int) -> None:
        self._sources, self._concurrency = sources, concurrency
        self._open: list[Ask] = []
        self._round_trip = 0.001

    def has_room(self) -> bool:
        return self._room(lambda _: True) > 0 and any(
            source.group is not None and source.room > 0 for source in self._sources
        )

    def is_fetching(self) -> bool:
        return any(self._open)

    def ask(self, *, ahead: bool) -> Ask:
        busy = [source for source in self._sources if source.is_busy]
        room, room_soon = self._room(lambda _: True), self._room(lambda source: not source.is_quick)
        owed = {
            source: self._owed(source, busy) for source in self._sources if source.group is not None
        }
        ask: Ask = {}
        lowest = -math.inf  # No lower priority may be listed.
        for source in sorted(
            owed, key=lambda source: (-source.priority, owed[source] <= 0, source.served_at)
        ):
            if source.priority < lowest:
                break
            jobs = min(
                room,
                source.room,
                owed[source] if owed[source] > 0 and source.streak == 0 else MAX_JOBS,
            )
            if ahead:
                jobs = max(
                    jobs,
                    self._ahead(source, busy)
                    if source.is_quick
                    else min(room_soon, source.room, owed[source] - source.asked),
                )
            if jobs > 0:
                ask[source] = min(jobs, MAX_JOBS)
            if (jobs <= 0 or source.waiting) and (
                source.room > 0 or source.limit >= self._concurrency
            ):
                lowest = source.priority
        return ask

    @contextmanager
    def reserving(self, ask: Ask) -> Iterator[None]:
        self._open.append(ask)
        for source, jobs in ask.items():
            source.asked += jobs
        try:
            yield
        finally:
            self._open.remove(ask)
            for source, jobs in ask.items():
                source.asked -= jobs

    def note_round_trip(self, seconds: float) -> None:
        """Of an ack that has brought jobs."""
        self._round_trip += (min(seconds, QUICK_SECONDS) - self._round_trip) * WEIGHT

    def _room(self, counts: Callable[[Source], bool]) -> int:
        """The slots that these queues neither have nor can get from an open request."""
        reserved = sum(
            max(
                (min(jobs, source.limit) for source, jobs in ask.items() if counts(source)),
                default=0,
            )
            for ask in self._open
        )
        return (
            self._concurrency
            - reserved
            - sum(source.slots for source in self._sources if counts(source))
        )

    def _owed(self, source: Source, busy: list[Source]) -> int:
        """What a queue lacks of an equal share of the slots."""
        rivals = sum(other is not source and other.priority == source.priority for other in busy)
        return max(self._concurrency // (rivals + 1), 1) - (0 if source.is_quick else source.held)

    def _ahead(self, source: Source, busy: list[Source]) -> int:
        """The jobs that a quick queue lacks to keep its slots busy."""
        others = [other for other in busy if other is not source]
        slow = [other.slots for other in others if not other.is_quick]
        parts = 1 + len(others) - len(slow)
        slots, seconds = (
            min((self._concurrency - sum(slow)) / parts, source.limit),
            min(self._round_trip * ROUND_TRIPS, QUICK_SECONDS),
        )
        if slots <= 0 or (
            source.served_jobs == 1 and source.waiting
        ):  # More single jobs would overtake those that wait.
            return 0
        most_bytes = min(
            MAX_AHEAD_BYTES / parts,
            MAX_AHEAD_BYTES - sum(other.held_bytes for other in others if other.waiting),
        )
        extra = (
            0
            if source.served_lone_repeat or not 0 < source.mean_seconds <= seconds
            else min(
                slots * seconds / source.mean_seconds,
                source.streak,
                MAX_AHEAD / parts,
                MAX_AHEAD - sum(other.waiting for other in others),
                source.held + (most_bytes - source.held_bytes) / source.job_bytes,
            )
        )
        jobs = math.ceil(slots) + max(int(extra), 0) - source.held - source.asked
        return (
            0 if jobs == 1 and extra >= 1 else jobs
        )  # A crash would count against a single job while it waits.
