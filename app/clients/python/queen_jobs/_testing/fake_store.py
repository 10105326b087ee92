"""The jobs of a fake, and the rules by which they change. It has no clock and no limits."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

WAITING = ("scheduled", "ready", "retrying")
FAILED = ("dead", "cancelled")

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


def _state_at(time: Fields, flow: Fields) -> str:
    """The state of a job that has just got its time."""
    if time.get("delaySeconds", 0) > 0 or "deliverAt" in time:
        return "scheduled"
    return "held" if "after" in flow else "ready"


def _set_time(job: AddedJob, time: Fields) -> None:
    job.delay_seconds = time.get("delaySeconds")
    job.run_at = time.get("deliverAt")


class FakeStore:
    """`cancel`, `retry`, `move` and `set_progress` return False if the job's state forbids them."""

    def __init__(self) -> None:
        self.jobs: list[AddedJob] = []  # Oldest first.

    def jobs_of(self, queue: str) -> list[AddedJob]:
        return [job for job in self.jobs if job.queue == queue]

    def find(self, queue: str, id: str) -> AddedJob | None:
        """The newest job with this id."""
        jobs = [job for job in self.jobs_of(queue) if job.id == id]
        return jobs[-1] if jobs else None

    def find_original(self, item: Fields) -> AddedJob | None:
        """The job that makes this item a duplicate."""
        with_id = self.find(item["queue"], item["transactionId"])
        if with_id or not item.get("uniqueKey"):
            return with_id
        for job in self.jobs_of(item["queue"]):
            holds_key = job.attempts == 0 and job.state in WAITING
            if holds_key and job.unique_key == item["uniqueKey"]:
                return job
        return None

    def add(self, item: Fields) -> None:
        flow = dict(item.get("flow", {}))
        if "cooldownSeconds" in flow:
            flow["cooldown_seconds"] = flow.pop("cooldownSeconds")
        job = AddedJob(
            queue=item["queue"],
            id=item["transactionId"],
            payload=item["payload"],
            state=_state_at(item, flow),
            delay_seconds=item.get("delaySeconds"),
            run_at=item.get("deliverAt"),
            unique_key=item.get("uniqueKey"),
            flow=flow,
            headers=item.get("headers", {}),
        )
        self.jobs.append(job)

    def debounce(self, item: Fields) -> None:
        """Replaces the scheduled job with this id, or adds one."""
        job = self.find(item["queue"], item["transactionId"])
        if not job or job.state != "scheduled":
            self.add(item)
            return
        job.payload = item["payload"]
        job.headers = item.get("headers", {})
        _set_time(job, item)

    def cancel(self, job: AddedJob) -> bool:
        if job.state in ("completed", "dead"):
            return False
        job.state = "cancelled"
        return True

    def retry(self, job: AddedJob) -> bool:
        if job.state == "dead":
            waits_again = job.flow.get("strict") and "after" in job.flow
            job.state = "held" if waits_again else "ready"
            job.attempts = 0
            job.failures = 0
            return True
        if job.state not in (*WAITING, "held"):
            return False
        job.state = "ready"
        return True

    def move(self, job: AddedJob, time: Fields) -> bool:
        if job.state not in ("scheduled", "held", "retrying"):
            return False
        _set_time(job, time)
        if "after" in job.flow and job.state != "retrying":
            job.state = _state_at(time, job.flow)
        return True

    def set_progress(self, job: AddedJob, progress: object) -> bool:
        if job.state != "running":
            return False
        job.progress = progress
        return True

    def release(self) -> None:
        """Releases each held job whose `after` is met."""
        for job in self.jobs:
            if job.state == "held" and not self._awaited_by(job):
                job.state = "ready"

    def _awaited_by(self, job: AddedJob) -> list[AddedJob]:
        """The jobs that hold back an `after` job. Later `after` jobs do not count."""
        members = [other for other in self.jobs if other.flow.get("key") == job.flow["key"]]
        place = members.index(job)
        later = [other for other in members[place:] if "after" not in other.flow]
        ends = ("completed", *FAILED) if job.flow["after"] == "ended" else ("completed",)
        return [other for other in members[:place] + later if other.state not in ends]
