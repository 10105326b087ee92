"""Keeps a job that may kill its process apart from other jobs whose lease has expired. app/clients/README.md has the rules."""

import math
import threading
import time

from .slot import Slot

SUSPECT_EXPIRIES = 2
PAUSE_SECONDS = 5
MAX_DELAY_SECONDS = 60


class Suspects:
    def __init__(self) -> None:
        self._lock = threading.Lock()  # Each worker has a thread of its own.
        self.current: Slot | None = None  # The admitted suspect, until its ack is answered.
        self._expired: set[Slot] = set()  # Also those that are being given back.
        self._pauses_start = self._pause_end = -math.inf

    def admit(self, slot: Slot, max_deliveries: object) -> None:
        """Gives the job back if it must not run now."""
        if slot.expiries:
            with self._lock:
                self._admit_expired(slot, max_deliveries)

    def _admit_expired(self, slot: Slot, max_deliveries: object) -> None:
        now, is_suspect = (
            time.monotonic(),
            slot.expiries >= SUSPECT_EXPIRIES or slot.expiries + 1 == max_deliveries,
        )
        blocker = next(
            (
                other
                for other in self._expired
                if other is self.current or (is_suspect and not other.outcome.done())
            ),
            None,
        )
        self._expired.add(slot)
        if blocker:
            slot.give_back(
                min(max(math.ceil((now - blocker.arrived_at) / 2), 1), MAX_DELAY_SECONDS)
            )
        elif is_suspect:
            if (rest := self._pause_end + PAUSE_SECONDS - now) <= 0:
                self._pauses_start = now
            elif self._pause_end - self._pauses_start >= PAUSE_SECONDS:
                return slot.give_back(
                    math.ceil(rest)
                )  # The other jobs get as much time as the pauses took.
            self.current = slot

    def remove(self, slot: Slot) -> None:
        with self._lock:
            self._expired.discard(slot)
            if slot is self.current:
                self.current, self._pause_end = None, min(time.monotonic(), _end_of_pause(slot))

    def pauses_fetching(self) -> bool:
        return (suspect := self.current) is not None and time.monotonic() < _end_of_pause(suspect)

    def endangers_others(self) -> bool:
        return len(self._expired) > 1


_by_process: dict[int, Suspects] = {}


def suspects_of(pid: int) -> Suspects:
    """A crash ends all workers of a process, so they share one list."""
    return _by_process.setdefault(pid, Suspects())


def _end_of_pause(suspect: Slot) -> float:
    return (suspect.started_at or math.inf) + PAUSE_SECONDS
