"""Finds the queues of which a worker can start no job, and logs them."""

import time
from collections import Counter

from .._errors import log
from .source import Source
from .state import State

LOG_AFTER_SECONDS = 1  # A handler that ends within this time was only cleaning up.


class Stuck:
    def __init__(self, state: State, sources: list[Source]) -> None:
        self._state = state
        self._sources = sources
        self._since: dict[str, float] = {}  # By queue.
        self._logged: set[str] = set()

    def sources(self) -> list[Source]:
        """Any thread may call it."""
        hung = self._state.hung().copy()
        if len(hung) >= self._state.concurrency or self._state.loop_is_stuck():
            return self._sources
        counts = Counter(slot.source for slot in hung)
        lost = self._state.capacity.lost_queues
        suspected = self._sources if lost else counts
        return [each for each in suspected if counts[each] >= each.limit or each.queue in lost]

    def log_changes(self) -> None:
        if self._state.is_stopping():
            return
        now = time.monotonic()
        queues = [source.queue for source in self.sources()]
        self._since = {queue: self._since.get(queue, now) for queue in queues}
        stuck = {queue for queue in queues if now - self._since[queue] >= LOG_AFTER_SECONDS}
        added = ", ".join(sorted(stuck - self._logged))
        freed = ", ".join(sorted(self._logged - stuck))
        self._logged = stuck
        if added:
            log.warning("The worker is stuck, and starts no job of %s: %s", added, self._cause())
        if freed:
            log.warning("The worker starts jobs of %s again", freed)

    def _cause(self) -> str:
        if self._state.loop_is_stuck():
            return "its event loop has been blocked for the length of a lease"
        if self._state.capacity.lost_queues and not self._state.hung():
            return "no child process has the task any more"
        return "every slot has a handler that was told to stop and has not ended"
