"""A worker's local queue: which jobs to request, and which to start next.

It has no I/O and no timers. Times are in milliseconds, and the caller passes them in.

A job's states:

  requested --> waiting --> running --> finished --> released, with its ack
                   '------> given back ---------------^

The rule: a request reserves room for the jobs that it asks for. Room is a free slot or, for a
quick queue, a part of the prefetch buffer.

- A queue is quick if its jobs take less than the window, which is six round trips.
- All queues share the buffer. It holds a window of work, and at most 1,000 jobs or 8 MiB.
  An ack may reserve half of it. A poll reserves only slots, as its answer may come much later.
- Prefetch has a slow start: it grows with the number of jobs that were measured.
- Queues go by priority, and then take turns. A queue below its fair share of the slots goes
  first, and may also count on the slots of quick jobs.
- If a job waits for a second, its queue's waiting jobs are given back, and measuring restarts.
- A slot counts only while its child process is ready, and no more jobs are requested than the
  children have left before their limit. Node has no children, and so no `Capacity`.

Two guarantees restrict the rule:

- Push order. A queue with one slot is in one request at a time, and in none while its jobs
  are being given back.
- Crash isolation. The broker counts a crash against a job that is alone in its lease, even if
  it has not started. So the buffer is filled in batches of two or more. A job that comes alone
  starts next, and waits only 250 ms.
"""

import math
from collections import Counter, OrderedDict
from dataclasses import dataclass
from typing import Protocol

from .capacity import Capacity
from .source import Source

BUFFER_JOBS = 1000
BUFFER_BYTES = 8 << 20
# The broker refills one half of the buffer while the worker runs the other.
MAX_BATCH = BUFFER_JOBS // 2
WINDOW_ROUND_TRIPS = 6
MAX_WINDOW_MS = 250
MAX_WAIT_MS = 1000
MAX_LONE_WAIT_MS = 250
WARM_UP_JOBS = 40  # No queue is quick until the worker has finished so many jobs.
JOBS_PER_SAMPLE = 32  # Each measured job of a queue allows so many more in a batch.
AVERAGE_SAMPLES = 16  # A moving average follows about so many of the latest samples.
BUSY_MS = 1000  # A queue competes for slots for this long after its latest answer.
SKIP_MS_PER_QUEUE = 0.5  # Acks leave out an empty queue for this long, times the number of queues.


class Job(Protocol):
    source: Source
    bytes: int
    alone: bool  # Whether it has its lease to itself.
    is_redelivery: bool


@dataclass
class Room:
    slots: int = 0  # That no job needs.
    slots_soon: int = 0  # That no job needs, or only a quick one.
    buffer: float = 0  # As a fraction of the whole.


@dataclass(eq=False)
class Reservation:
    """The room of one request."""

    entries: dict[Source, int]  # The first queue that has jobs supplies the answer.
    room: Room
    at: float  # When it was made.


class LocalQueue[J: Job]:
    def __init__(
        self, sources: list[Source], concurrency: int, capacity: Capacity | None = None
    ) -> None:
        self._concurrency = concurrency
        self._capacity = capacity or Capacity(concurrency)
        # The one whose latest answer is oldest comes first.
        self._lines: dict[Source, Line[J]] = {source: Line(source) for source in sources}
        # Those that hold jobs. The one that started a job last comes last.
        self._active: list[Line[J]] = []
        self._reservations: list[Reservation] = []
        self._running = 0
        self._finished = 0
        self._round_trip_ms = Average()
        # A count of finished jobs that decays with a time constant of one second.
        self._jobs_per_second = 0.0
        self._finished_at = -math.inf

    @property
    def is_fetching(self) -> bool:
        return bool(self._reservations)

    def reserve(
        self, now: float, *, prefetch: bool, max_slots: int | None = None
    ) -> Reservation | None:
        """Reserves room for a request, until `close`. Returns None if no queue has room."""
        free = Room(slots=min(self._free_slots(), max_slots or self._concurrency))
        if not prefetch and free.slots == 0:
            return None
        self._update_estimates()
        lines = self._runnable([line for source, line in self._lines.items() if source.is_ready])
        if prefetch:
            lines = _without_empty(lines, now)
            free.slots_soon = self._free_slots_soon()
            free.buffer = self._free_buffer()
        self._update_shares(lines, now)
        entries = self._within_jobs_left(self._entries_for(lines, free))
        if not entries:
            return None

        # Only one entry is answered, so the largest one decides.
        room = Room()
        for source, jobs in entries.items():
            line = self._lines[source]
            line.requested += jobs
            room.slots = max(room.slots, min(jobs, source.limit, free.slots))
            if line.is_quick:
                room.buffer = max(room.buffer, jobs / line.capacity)
            else:
                room.slots_soon = max(room.slots_soon, jobs)
        self._lines[next(iter(entries))].open_turns += 1
        reservation = Reservation(entries, room, now)
        self._reservations.append(reservation)
        return reservation

    def close(self, reservation: Reservation, queue: str | None) -> None:
        """A request has ended, with the jobs of `queue`. The entries before that one were empty."""
        entries = reservation.entries
        self._reservations.remove(reservation)
        self._lines[next(iter(entries))].open_turns -= 1
        for source, jobs in entries.items():
            self._lines[source].requested -= jobs
        for source in entries:
            if source.queue == queue:
                break
            self._lines[source].empty_at = reservation.at

    def note_round_trip(self, ms: float) -> None:
        """For an ack that has brought jobs."""
        self._round_trip_ms.add(min(ms, MAX_WINDOW_MS))

    def note_answer(self, job: J, now: float) -> None:
        """Ends a queue's turn. It takes any one job of the answer."""
        line = self._lines.pop(job.source)
        line.answered_at = now
        line.job_bytes = max(job.bytes, line.job_bytes / 2)
        line.latest_was_alone = job.alone
        line.latest_was_redelivery = job.is_redelivery
        self._lines[job.source] = line

    def hold(self, job: J) -> None:
        """Counts a job until `release`, whether or not it will run."""
        line = self._lines[job.source]
        if line.held == 0:
            self._active.append(line)
        line.held += 1
        line.held_bytes += job.bytes
        # Polls leave out a queue at its limit, so the next ack must list it.
        if line.held >= job.source.limit:
            line.empty_at = -math.inf

    def enqueue(self, job: J, now: float) -> None:
        """Lets a held job wait for a slot."""
        line = self._lines[job.source]
        line.waiting[job] = now + (MAX_LONE_WAIT_MS if job.alone else MAX_WAIT_MS)
        keeps_place = not job.alone or (line.has_one_slot and not job.is_redelivery)
        if not keeps_place:
            line.waiting.move_to_end(job, last=False)

    def withdraw(self, job: J) -> None:
        """Ends the wait of a job that will not run, as after the loss of its lease."""
        self._lines[job.source].waiting.pop(job, None)

    def start(self) -> J | None:
        """Returns the next job, if one can run now. It has a slot until `finish`."""
        if self._running >= self._capacity.slots():
            return None
        ready = self._runnable([line for line in self._active if line.can_start])
        if not ready:
            return None
        line = min(ready, key=_start_order) if len(ready) > 1 else ready[0]
        self._running += 1
        line.running += 1
        self._active.remove(line)
        self._active.append(line)
        job, _deadline = line.waiting.popitem(last=False)
        return job

    def finish(self, job: J, started_at: float, now: float) -> None:
        line = self._lines[job.source]
        self._running -= 1
        self._finished += 1
        line.running -= 1
        line.job_ms.add(min(now - started_at, MAX_WAIT_MS))
        decay = math.exp((self._finished_at - now) / 1000)
        self._jobs_per_second = self._jobs_per_second * decay + 1
        self._finished_at = now

    def release(self, job: J) -> None:
        """Frees a job's room.

        The ack of a job that was given back must be answered first, or a request could overtake it.
        """
        line = self._lines[job.source]
        line.held -= 1
        line.held_bytes -= job.bytes
        if line.held == 0:
            line.is_giving_back = False
            self._active.remove(line)

    def take_overdue(self, now: float) -> list[J]:
        """Returns the jobs to give back, because running jobs have turned out to be slow."""
        overdue = [line for line in self._active if line.is_overdue(now)]
        if overdue:
            self.measure_again()
        return [job for line in overdue for job in line.give_back()]

    def take_waiting(self) -> list[J]:
        """Returns all waiting jobs, to give back."""
        return [job for line in self._active for job in line.take_waiting()]

    def measure_again(self) -> None:
        """Ends prefetch for the queues that hold jobs, until they prove quick again."""
        for line in self._active:
            line.job_ms = Average()

    def _runnable(self, lines: list[Line[J]]) -> list[Line[J]]:
        skipped = self._capacity.skipped_queues()
        return [line for line in lines if line.source.queue not in skipped] if skipped else lines

    def _within_jobs_left(self, entries: dict[Source, int]) -> dict[Source, int]:
        left = self._capacity.jobs_left()
        if left == math.inf:
            return entries
        waiting = sum(len(line.waiting) for line in self._active)
        requested = sum(max(each.entries.values()) for each in self._reservations)
        spare = int(left) - self._running - waiting - requested
        return {source: min(jobs, spare) for source, jobs in entries.items() if spare > 0}

    def _quick_slots(self) -> int:
        """The slots that no slow job needs."""
        return self._capacity.slots() - sum(line.slow_slots for line in self._active)

    def _free_slots(self) -> int:
        held = sum(line.slots for line in self._active)
        reserved = sum(each.room.slots for each in self._reservations)
        return max(self._capacity.slots() - held - reserved, 0)

    def _free_slots_soon(self) -> int:
        return self._quick_slots() - sum(each.room.slots_soon for each in self._reservations)

    def _free_buffer(self) -> float:
        if self._quick_slots() <= 0:
            return 0
        held = sum(line.buffer_fraction for line in self._active)
        reserved = sum(each.room.buffer for each in self._reservations)
        return 1 - held - reserved

    def _update_estimates(self) -> None:
        """Finds the quick queues, and how many of their jobs the buffer holds."""
        round_trip_ms = max(self._round_trip_ms.value, 1)
        window_ms = min(round_trip_ms * WINDOW_ROUND_TRIPS, MAX_WINDOW_MS)
        is_warm = self._finished >= WARM_UP_JOBS
        for source, line in self._lines.items():
            line.is_quick = (
                is_warm and line.fits(window_ms) and self._jobs_per_second >= source.prefetch_rate
            )
        slots = max(self._quick_slots(), 1)
        max_jobs = min(BUFFER_JOBS, 2 * self._jobs_per_second)
        for source, line in self._lines.items():
            if line.is_quick:
                jobs_per_slot = window_ms / max(line.job_ms.value, 0.001)
                waiting = min(slots * jobs_per_slot, max_jobs, BUFFER_BYTES / line.job_bytes)
                line.capacity = slots + waiting
                line.max_held = source.limit * (1 + jobs_per_slot)

    def _update_shares(self, lines: list[Line[J]], now: float) -> None:
        """Divides the slots equally among the busy queues of each priority."""
        busy = Counter(line.source.priority for line in self._lines.values() if line.is_busy(now))
        for line in lines:
            sharers = busy.get(line.source.priority, 0) + (0 if line.is_busy(now) else 1)
            line.share = self._concurrency // sharers or 1

    def _entries_for(self, lines: list[Line[J]], room: Room) -> dict[Source, int]:
        """Lists the queues in their turn.

        One that lacks room shuts out the lower priorities, unless its own limit is the cause.
        """
        entries = {}
        min_priority = -math.inf
        for line in sorted(lines, key=_request_order):
            source = line.source
            if source.priority < min_priority:
                break
            jobs = line.jobs_for(room)
            if jobs > 0:
                entries[source] = jobs
            lacks_room = jobs == 0 or line.waiting
            is_at_own_limit = source.limit < self._concurrency and line.below_limit <= 0
            if lacks_room and not is_at_own_limit:
                min_priority = source.priority
        return entries


class Line[J: Job]:
    """One queue's jobs in the worker, and what is known of them."""

    def __init__(self, source: Source) -> None:
        self.source = source
        self.has_one_slot = source.limit == 1
        self.requested = 0
        self.open_turns = 0  # The open requests that list it first.
        self.held = 0  # Jobs from their arrival until their release.
        self.held_bytes = 0
        self.waiting: OrderedDict[J, float] = OrderedDict()  # Each has a deadline.
        self.running = 0
        self.is_giving_back = False

        self.job_ms = Average()
        self.job_bytes = 1.0  # The expected size of the next jobs.
        self.answered_at = -math.inf
        self.empty_at = -math.inf
        self.latest_was_alone = False
        self.latest_was_redelivery = False

        # Each reservation updates these.
        self.is_quick = False
        self.share = 1  # Its fair share of the slots.
        self.capacity = 1.0  # If it is quick: how many of its jobs fill the slots and the buffer.
        self.max_held = 1.0  # If it is quick: how many its own limit lets start within the window.

    @property
    def slots(self) -> int:
        """The slots that its jobs have or need."""
        return min(self.held, self.source.limit)

    @property
    def slow_slots(self) -> int:
        return 0 if self.is_quick else self.slots

    @property
    def below_limit(self) -> int:
        return self.source.limit - self.held - self.requested

    @property
    def below_share(self) -> int:
        return self.share - self.slow_slots if self.held else self.share

    @property
    def buffer_fraction(self) -> float:
        """A queue that is no longer quick may still have jobs in the buffer."""
        if self.is_quick:
            # Jobs that are larger than expected count as several.
            return max(self.held, self.held_bytes / self.job_bytes) / self.capacity
        if not self.waiting:
            return 0
        return max(self.held / BUFFER_JOBS, self.held_bytes / BUFFER_BYTES)

    @property
    def can_start(self) -> bool:
        return bool(self.waiting) and self.running < self.source.limit

    def is_busy(self, now: float) -> bool:
        return self.held > 0 or now - self.answered_at < BUSY_MS

    def fits(self, window_ms: float) -> bool:
        """Whether its jobs are known to be short and small enough for the buffer."""
        is_short = self.job_ms.samples > 0 and self.job_ms.value < window_ms
        return is_short and self.job_bytes <= BUFFER_BYTES / 2

    def jobs_for(self, room: Room) -> int:
        """How many jobs to request."""
        could_overtake = self.requested > 0 or self.is_giving_back
        if self.has_one_slot and could_overtake:
            return 0
        below_limit = self.below_limit
        below_share = self.below_share
        # Long jobs that go first for their share take no more than that.
        keeps_to_share = below_share > 0 and not self.fits(MAX_WINDOW_MS)
        at_once = min(room.slots, below_limit, below_share if keeps_to_share else below_limit)
        if self.is_quick:
            soon = self._jobs_for_buffer(room.buffer)
        else:
            soon = min(room.slots_soon, below_limit, below_share - self.requested)
        return max(at_once, soon, 0)

    def is_overdue(self, now: float) -> bool:
        return any(deadline <= now for deadline in self.waiting.values())

    def give_back(self) -> list[J]:
        """With one slot, the jobs stay until the answer that would overtake them has come."""
        self.is_giving_back = True
        return [] if self.has_one_slot and self.requested > 0 else self.take_waiting()

    def take_waiting(self) -> list[J]:
        jobs = list(self.waiting)
        self.waiting.clear()
        return jobs

    def _jobs_for_buffer(self, free: float) -> int:
        expected = self.held + self.requested
        if free <= 0 or self.max_held - expected < 2:
            return 0
        # The jobs of an expired lease come one to an answer, whatever the request asks for.
        come_singly = self.latest_was_alone and (self.latest_was_redelivery or self.waiting)
        if come_singly:
            return 1 if expected == 0 else 0
        jobs = min(
            min(free, 1 / 2) * self.capacity,
            self.max_held - expected,
            self.job_ms.samples * JOBS_PER_SAMPLE,
            MAX_BATCH,
        )
        return max(math.floor(jobs), 2)


def _without_empty[J: Job](lines: list[Line[J]], now: float) -> list[Line[J]]:
    """Leaves out the queues that were empty just now, so that idle tasks do not slow busy ones.

    A queue stays if a lower priority could otherwise pass it.
    """
    skip_ms = len(lines) * SKIP_MS_PER_QUEUE
    may_have_jobs = {line for line in lines if now - line.empty_at >= skip_ms}
    lowest = min((line.source.priority for line in may_have_jobs), default=math.inf)
    return [line for line in lines if line in may_have_jobs or line.source.priority > lowest]


def _request_order[J: Job](line: Line[J]) -> tuple[float, ...]:
    """A request lists the lowest first. Equal queues take turns."""
    return -line.source.priority, line.below_share <= 0, line.open_turns


def _start_order[J: Job](line: Line[J]) -> tuple[float, ...]:
    """The next job of the lowest starts first. Equal queues take turns."""
    next_job = next(iter(line.waiting))
    return not next_job.alone, -line.source.priority, line.is_quick, line.running


class Average:
    """An exponential moving average, which starts as a plain mean."""

    def __init__(self) -> None:
        self.value = 0.0
        self.samples = 0

    def add(self, sample: float) -> None:
        self.samples += 1
        self.value += (sample - self.value) / min(self.samples, AVERAGE_SAMPLES)
