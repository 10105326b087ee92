"""Keeps a job that may kill its process apart from other jobs whose lease has expired.

app/clients/README.md has the rules.
"""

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
        # The latest series of pauses. A gap of PAUSE_SECONDS ends a series.
        self._series_start = -math.inf
        self._series_end = -math.inf

    def admit(self, slot: Slot, max_deliveries: object) -> None:
        """Takes a job whose lease has expired before, and gives it back if it must not run now."""
        with self._lock:
            self._admit_expired(slot, max_deliveries)

    def _admit_expired(self, slot: Slot, max_deliveries: object) -> None:
        is_last_delivery = slot.expiries + 1 == max_deliveries
        is_suspect = slot.expiries >= SUSPECT_EXPIRIES or is_last_delivery
        blocker = self._blocker(is_suspect)
        self._expired.add(slot)
        if blocker:
            delay = math.ceil((time.monotonic() - blocker.arrived_at) / 2)
            slot.give_back(min(max(delay, 1), MAX_DELAY_SECONDS))
        elif is_suspect:
            self._admit_suspect(slot)

    def _blocker(self, is_suspect: bool) -> Slot | None:
        """The job beside which a new one with an expired lease must not run."""
        if self.current or not is_suspect:
            return self.current
        return next((other for other in self._expired if not other.outcome.done()), None)

    def _admit_suspect(self, slot: Slot) -> None:
        """After a full series of pauses, the other jobs get as much time."""
        now = time.monotonic()
        next_series = self._series_end + PAUSE_SECONDS
        is_series_full = self._series_end - self._series_start >= PAUSE_SECONDS
        if now >= next_series:
            self._series_start = now
        elif is_series_full:
            slot.give_back(math.ceil(next_series - now))
            return
        self.current = slot

    def remove(self, slot: Slot) -> None:
        with self._lock:
            self._expired.discard(slot)
            if slot is self.current:
                self.current = None
                self._series_end = min(time.monotonic(), _end_of_pause(slot))

    def pauses_fetching(self) -> bool:
        suspect = self.current  # Another worker's thread may reset it.
        return suspect is not None and time.monotonic() < _end_of_pause(suspect)

    def endangers_others(self) -> bool:
        return len(self._expired) > 1


_by_process: dict[int, Suspects] = {}


def suspects_of(pid: int) -> Suspects:
    """A crash ends all workers of a process, so they share one list."""
    return _by_process.setdefault(pid, Suspects())


def _end_of_pause(suspect: Slot) -> float:
    return (suspect.started_at or math.inf) + PAUSE_SECONDS
