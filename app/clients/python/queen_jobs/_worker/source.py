"""One queue of a worker: how many of its jobs are here, and what is known of their length and size."""

import marshal
import math
import sys
import time

from .._client.queues import Queues
from .acks import Message
from .work_options import QueueWork

QUICK_SECONDS = 0.25  # A longer job ends a streak.
MIN_STREAK = 40
BUSY_SECONDS = 1  # A queue competes for slots for this long after its latest jobs.
WEIGHT = 1 / 16  # Of the latest job in mean_seconds.


class Source:
    def __init__(self, work: QueueWork, queues: Queues) -> None:
        self.work, self._queues = work, queues
        self.priority, self.limit = work.priority, int(work.concurrency or sys.maxsize)
        self.group: str | None = None  # Is set when the queue is ready to be polled.
        self.held = self.held_bytes = 0  # Jobs that have or need a slot.
        self.asked = 0  # Jobs that open requests can bring.
        self.running = self.waiting = 0
        self.streak = 0  # Quick jobs in a row.
        self.mean_seconds, self.job_bytes = 0.0, 1.0
        self.served_at, self.served_jobs, self.served_lone_repeat = (
            -math.inf,
            0,
            False,
        )  # Of the latest answer.

    @property
    def slots(self) -> int:
        return min(self.held, self.limit)

    @property
    def room(self) -> int:
        return self.limit - self.held - self.asked

    @property
    def is_busy(self) -> bool:
        return self.held > 0 or time.perf_counter() - self.served_at < BUSY_SECONDS

    @property
    def is_quick(self) -> bool:
        """Whether its jobs may be fetched ahead. Under a limit, a job that waits here would use up a place, or risk its only delivery."""
        option, queue = self._queues.known_option, self.work.queue
        return (
            self.work.fetch_ahead
            and self.streak >= MIN_STREAK
            and not (
                option(queue, "maxConcurrency")
                or option(queue, "rateLimit")
                or option(queue, "maxDeliveries") == 1
            )
        )

    def note_answer(self, messages: list[Message]) -> int:
        """Returns the mean size of its jobs. marshal gives about that of JSON, in much less time."""
        self.served_at, self.served_jobs = time.perf_counter(), len(messages)
        self.served_lone_repeat = len(messages) == 1 and messages[0]["deliveryAttempt"] > 1
        size = len(marshal.dumps(messages)) // len(messages) if self.work.fetch_ahead else 1
        self.job_bytes = max(size, self.job_bytes / 2)
        return size

    def note_end(self, seconds: float) -> None:
        """Takes the time for which a job has had its slot."""
        self.streak = 0 if seconds > QUICK_SECONDS else self.streak + 1
        self.mean_seconds += (seconds - self.mean_seconds) * (WEIGHT if self.streak > 1 else 1)
