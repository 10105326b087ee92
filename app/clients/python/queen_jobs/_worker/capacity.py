"""What a worker can run at the moment. Only with child processes does that change."""

import math
from collections.abc import Callable

NO_QUEUES: frozenset[str] = frozenset()


class Capacity:
    """Belongs to the request loop."""

    def __init__(self, concurrency: int) -> None:
        self.concurrency = concurrency
        self.on_new_slot: Callable[[], None] = lambda: None  # Not called at the end of a job.
        self.lost_queues = NO_QUEUES  # No slot has their task. Any thread may read it.

    def slots(self) -> int:
        """How many have a job, or could start one now."""
        return self.concurrency

    def jobs_left(self) -> float:
        """How many jobs those slots can finish in all, including their running ones."""
        return math.inf

    def skipped_queues(self) -> frozenset[str]:
        """Those whose task no free slot has."""
        return NO_QUEUES
