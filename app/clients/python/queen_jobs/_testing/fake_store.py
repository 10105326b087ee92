"""The jobs of a fake, and the rules by which they change.

It reads the clock to date a change, but no job changes because time has passed.
"""

import time
import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple

WAITING = ("scheduled", "ready", "retrying")
FAILED = ("dead", "cancelled")
ENDED = ("completed", *FAILED)
UNRELEASED = ("scheduled", "held")

Fields = Mapping[str, Any]  # Of a request, with the broker's names.


@dataclass
class AddedJob:
    """A job in a fake. Its attributes follow the job as it runs."""

    queue: str
    id: str
    payload: Any
    """As JSON, also if the task has a schema."""
    state: str
    delay_seconds: float | None
    """As given to `add`, `move` or `postpone`."""
    run_at: str | None
    """As given to `add` or `move`, in ISO 8601."""
    unique_key: str | None
    flow: dict[str, Any]
    """Empty if it has none."""
    attempts: int = 0
    failures: int = 0
    last_error: str | None = None
    progress: Any = None
    result: Any = None
    headers: dict[str, str] = field(default_factory=dict)


class PastAttempt(NamedTuple):
    started_at: float
    ended_at: float
    outcome: str
    error: str | None


@dataclass
class Details:
    """What the store knows of a job beyond what a test sees. Times are seconds since 1970."""

    message_id: str
    place: int  # In the order of adds.
    turn: int  # In its flow: its place, or that of the failed job which it replaces.
    created_at: float
    due_at: float = 0
    started_at: float = 0
    ended_at: float = 0
    end_number: int = 0  # In the order of ends.
    holds_id: bool = True  # An add with its id is a duplicate.
    was_held: bool = False  # At its cancel. Only an add with a flow or a delay is a duplicate.
    is_replaced: bool = False  # Its flow no longer counts it.
    stop: Callable[[], None] | None = None  # Tells its handler of a cancel.
    history: list[PastAttempt] = field(default_factory=list)


def _due_at_of(when: Fields, now: float) -> float:
    if "deliverAt" in when:
        return max(now, datetime.fromisoformat(when["deliverAt"]).timestamp())
    return now + max(0, float(when.get("delaySeconds", 0)))


class FakeStore:
    """`cancel`, `retry`, `move` and `set_progress` return False if the job's state forbids them."""

    def __init__(self) -> None:
        self.jobs: list[AddedJob] = []  # Oldest first.
        self._details: dict[int, Details] = {}  # By identity, because two jobs can be equal.
        self._ends = 0

    def __setstate__(self, state: dict[str, Any]) -> None:
        """The jobs of a deep copy have new identities."""
        vars(self).update(state)
        self._details = {id(self.jobs[each.place]): each for each in self._details.values()}

    def details_of(self, job: AddedJob) -> Details:
        return self._details[id(job)]

    def jobs_of(self, queue: str) -> list[AddedJob]:
        return [job for job in self.jobs if job.queue == queue]

    def members_of(self, key: str) -> list[AddedJob]:
        jobs = [job for job in self.jobs if job.flow.get("key") == key]
        return [job for job in jobs if not self.details_of(job).is_replaced]

    def find(self, queue: str, job_id: str) -> AddedJob | None:
        """An unfinished job with this id, in the broker's order, or else the newest."""
        jobs = self._with_id(queue, job_id)
        for states in UNRELEASED, ("running", "retrying"), ("ready",), ENDED:
            for job in reversed(jobs):
                if job.state in states:
                    return job
        return None

    def find_original(self, item: Fields, has_dedup_window: bool) -> AddedJob | None:
        """The job that makes this item a duplicate."""
        now = time.time()
        due_at = _due_at_of(item, now)
        is_plain = "flow" not in item and due_at == now
        for job in self._with_id(item["queue"], item["transactionId"]):
            details = self.details_of(job)
            is_remembered = has_dedup_window or job.state in UNRELEASED
            is_free = not details.holds_id or (details.was_held and is_plain)
            if is_remembered and not is_free:
                return job
        if not item.get("uniqueKey"):
            return None
        for job in self.jobs_of(item["queue"]):
            is_ready = job.state == "ready" and job.attempts == 0
            is_due_first = job.state == "scheduled" and self.details_of(job).due_at <= due_at
            if job.unique_key == item["uniqueKey"] and (is_ready or is_due_first):
                return job
        return None

    def add(self, item: Fields) -> AddedJob:
        flow = dict(item.get("flow", {}))
        if "cooldownSeconds" in flow:
            flow["cooldown_seconds"] = flow.pop("cooldownSeconds")
        job = AddedJob(
            queue=item["queue"],
            id=item["transactionId"],
            payload=item["payload"],
            state="scheduled",
            delay_seconds=None,
            run_at=None,
            unique_key=item.get("uniqueKey"),
            flow=flow,
            headers=item.get("headers", {}),
        )
        place = len(self.jobs)
        self._details[id(job)] = Details(
            message_id=str(uuid.uuid4()), place=place, turn=place, created_at=time.time()
        )
        self.jobs.append(job)
        self.move(job, item)
        if flow:
            self._replace_failures(job)
        return job

    def debounce(self, item: Fields) -> None:
        """Replaces the scheduled or held job with this id, or adds one."""
        for job in self._with_id(item["queue"], item["transactionId"]):
            if job.state in UNRELEASED:
                job.payload = item["payload"]
                job.headers = item.get("headers", {})
                self.move(job, item)
                return
        added = self.add(item)
        self.details_of(added).holds_id = False

    def cancel(self, job: AddedJob) -> bool:
        if job.state not in ENDED:
            self._cancel_one(job)
        return job.state == "cancelled"

    def cancel_all(self, queue: str, state: str) -> int:
        """Returns how many jobs had this state."""
        jobs = [job for job in self.jobs_of(queue) if job.state == state]
        for job in jobs:
            self._cancel_one(job)
        return len(jobs)

    def _cancel_one(self, job: AddedJob) -> None:
        details = self.details_of(job)
        details.was_held = job.state == "held"
        if job.state == "scheduled":
            details.holds_id = False
        if job.state == "running":
            self.end_attempt(job, "cancelled")
        self.end(job, "cancelled")
        if details.stop:
            details.stop()

    def retry(self, job: AddedJob) -> bool:
        if job.state == "dead":
            job.state = "held" if "after" in job.flow else "ready"
            job.attempts = 0
            job.failures = 0
            job.progress = None
            return True
        if job.state not in (*WAITING, "held"):
            return False
        job.state = "ready"
        return True

    def move(self, job: AddedJob, when: Fields) -> bool:
        now = time.time()
        due_at = _due_at_of(when, now)
        if job.state == "retrying":
            job.state = "retrying" if due_at > now else "ready"
        elif job.state in UNRELEASED:
            state_when_due = "held" if "after" in job.flow else "ready"
            job.state = "scheduled" if due_at > now else state_when_due
        else:
            return False
        job.delay_seconds = when.get("delaySeconds")
        job.run_at = when.get("deliverAt")
        self.details_of(job).due_at = due_at
        return True

    def set_progress(self, job: AddedJob, progress: object) -> bool:
        if job.state != "running":
            return False
        job.progress = progress
        return True

    def start_attempt(self, job: AddedJob) -> None:
        job.state = "running"
        job.attempts += 1
        job.progress = None
        details = self.details_of(job)
        details.started_at = time.time()
        details.holds_id = True

    def end_attempt(self, job: AddedJob, outcome: str, error: str | None = None) -> None:
        """Adds to the job's history. `end` or `retry_later` follows."""
        details = self.details_of(job)
        details.history.append(PastAttempt(details.started_at, time.time(), outcome, error))

    def end(self, job: AddedJob, state: str) -> None:
        job.state = state
        self._ends += 1
        details = self.details_of(job)
        details.ended_at = time.time()
        details.end_number = self._ends

    def retry_later(self, job: AddedJob, delay_seconds: float) -> None:
        job.state = "retrying"
        self.details_of(job).due_at = time.time() + delay_seconds

    def release(self) -> None:
        """Releases each held job whose `after` is met."""
        for job in self.jobs:
            if job.state == "held" and not self.awaited_by(job):
                job.state = "ready"

    def awaited_by(self, job: AddedJob) -> list[AddedJob]:
        """The jobs that hold back an `after` job. Later `after` jobs do not count."""
        turn = self.details_of(job).turn
        ends = ENDED if job.flow["after"] == "ended" else ("completed",)
        others = [other for other in self.members_of(job.flow["key"]) if other.state not in ends]
        return [
            other
            for other in others
            if "after" not in other.flow or self.details_of(other).turn < turn
        ]

    def _with_id(self, queue: str, job_id: str) -> list[AddedJob]:
        return [job for job in self.jobs if job.id == job_id and job.queue == queue]

    def _replace_failures(self, job: AddedJob) -> None:
        """A new member of a flow stands for the failed ones with its id."""
        for other in self._with_id(job.queue, job.id):
            is_failed_member = other.flow.get("key") == job.flow["key"] and other.state in FAILED
            if not is_failed_member:
                continue
            replaced = self.details_of(other)
            replaced.is_replaced = True
            if job.flow.get("after") == "completed":
                self.details_of(job).turn = replaced.turn
