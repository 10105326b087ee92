"""Names the broker's queues for Django's queues and tasks.

Stored jobs and result ids depend on these names, so they must never change.
"""

import hashlib
from dataclasses import dataclass
from functools import cached_property
from urllib.parse import quote

MAX_NAME_BYTES = 512
DIGEST_LENGTH = 16


def digest_of(text: str, length: int = DIGEST_LENGTH) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:length]


@dataclass(frozen=True)
class Route:
    """One queue of the broker: a task's own, or the one that all tasks of a Django queue share."""

    alias: str  # The backend's.
    queue: str  # Django's.
    path: str | None = None  # The task's. In a shared queue, each payload names its task.
    former_path: str | None = None  # If the queue is from before the task was renamed.

    @cached_property
    def name(self) -> str:
        if not self.path:
            return self.queue
        name = f"{self.queue}.{self.former_path or self.path}"
        if len(name.encode()) <= MAX_NAME_BYTES:
            return name
        suffix = f"-{digest_of(name)}"
        start = name.encode()[: MAX_NAME_BYTES - len(suffix)]
        return start.decode(errors="ignore") + suffix

    @cached_property
    def id_prefix(self) -> str:
        """Django promises result ids of under 64 characters, so a task's path would not fit."""
        return digest_of(self.name) if self.path else quote(self.queue, safe="")

    def result_id(self, job_id: str) -> str:
        return f"{self.id_prefix}:{job_id}"

    def payload_of(self, path: str, args: object, kwargs: object) -> dict[str, object]:
        arguments = {"args": args, "kwargs": kwargs}
        return arguments if self.path else {"task": path, **arguments}

    def path_in(self, payload: object) -> str | None:
        """Returns the path of the task that a job of this queue calls."""
        match payload:
            case {"task": str(path)}:
                return path
        return self.path
