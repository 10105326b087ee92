"""The settings of one queue in a worker."""

import math

from .._client.queues import Queues
from .work_options import QueueWork


class Source:
    def __init__(self, work: QueueWork, queues: Queues, concurrency: int) -> None:
        self.work = work
        self.queue = work.queue
        self.priority = work.priority
        self.limit = min(int(work.concurrency or concurrency), concurrency)  # Jobs at a time.
        self.group: str | None = None  # Is set when the queue is prepared.
        self.is_missing = False  # Whether it may be deleted, and could not be created again.
        self._queues = queues

    @property
    def is_ready(self) -> bool:
        return self.group is not None and not self.is_missing

    @property
    def prefetch_rate(self) -> float:
        """The worker's jobs a second from which the queue may be prefetched.

        Under a limit of the broker, a waiting job would use a place, or risk its only delivery.
        """
        options = self._queues.known_options(self.queue, self.group)
        is_limited = (
            options.get("maxConcurrency")
            or options.get("rateLimit")
            or options.get("maxDeliveries") == 1
        )
        return 0 if self.work.fetch_ahead and not is_limited else math.inf
