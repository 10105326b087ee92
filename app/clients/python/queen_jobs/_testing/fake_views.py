"""Shows and lists the jobs of a fake as the broker would."""

import re
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from typing import Any

from .._client.input import camel_case
from .fake_refusals import bad_request
from .fake_store import ENDED, FAILED, AddedJob, FakeStore, Fields

Sections = Mapping[str, tuple[str, ...]]  # Of a list, in order, each with its jobs' states.
Position = tuple[int, ...]

DEFAULT_LIMIT = 50
MAX_LIMIT = 1000
STATES = ("running", "retrying", "ready", "scheduled", "held", "dead", "cancelled", "completed")
QUEUE_SECTIONS: Sections = {state: (state,) for state in STATES}
FLOW_SECTIONS: Sections = {
    "failed": FAILED,
    "open": ("ready", "running", "retrying"),
    "held": ("held",),
    "scheduled": ("scheduled",),
}


def _time_text(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _summary_of(store: FakeStore, job: AddedJob) -> dict[str, Any]:
    """A job as a list shows it."""
    details = store.details_of(job)
    shows_error = job.failures > 0 and job.state != "completed"
    summary = {
        "id": details.message_id,
        "queue": job.queue,
        "transactionId": job.id,
        "consumerGroup": None,
        "state": job.state,
        "data": job.payload,
        "attempts": job.attempts,
        "lastError": job.last_error if shows_error else None,
        "createdAt": _time_text(details.created_at),
        "runAt": _time_text(details.due_at) if job.state in ("scheduled", "retrying") else None,
        "startedAt": _time_text(details.started_at) if job.state == "running" else None,
        "endedAt": _time_text(details.ended_at) if job.state in ENDED else None,
    }
    if job.headers:
        summary["headers"] = job.headers
    if job.flow and job.state != "completed":
        summary["flow"] = camel_case(job.flow)
    if job.state == "held":
        is_blocked = any(other.state in FAILED for other in store.awaited_by(job))
        summary["flow"]["waitsFor"] = "failure" if is_blocked else "jobs"
    return summary


def show_job(store: FakeStore, job: AddedJob) -> object:
    history = [
        {
            "startedAt": _time_text(attempt.started_at),
            "endedAt": _time_text(attempt.ended_at),
            "outcome": attempt.outcome,
            "error": attempt.error,
        }
        for attempt in store.details_of(job).history
    ]
    return {
        **_summary_of(store, job),
        "progress": None if job.state in ENDED else job.progress,
        "result": job.result,
        "history": history,
    }


def show_queue(store: FakeStore, queue: str, query: Fields) -> object:
    def order_of(job: AddedJob) -> int:
        details = store.details_of(job)
        if job.state == "completed":
            return -details.place
        if job.state == "dead":
            return -details.end_number
        if job.state in ("scheduled", "retrying"):
            return round(details.due_at * 1000)
        return details.place

    jobs = store.jobs_of(queue)
    counts = {state: sum(job.state == state for job in jobs) for state in STATES}
    return {"counts": counts, **_page_of(store, jobs, QUEUE_SECTIONS, order_of, query)}


def show_flow(store: FakeStore, key: str, query: Fields) -> object:
    members = store.members_of(key)
    counts = {
        name: sum(job.state in states for job in members) for name, states in FLOW_SECTIONS.items()
    }
    if counts["scheduled"] == 0:
        del counts["scheduled"]
    page = _page_of(store, members, FLOW_SECTIONS, lambda job: store.details_of(job).turn, query)
    return {"key": key, **counts, **page}


def _page_of(
    store: FakeStore,
    jobs: list[AddedJob],
    sections: Sections,
    order_of: Callable[[AddedJob], int],
    query: Fields,
) -> dict[str, Any]:
    """`nextAfter` is the position of a page's last job, so the next is right if jobs change."""
    names, limit, after = _read_query(query, sections)
    by_position = {
        (section, order_of(job), store.details_of(job).place): job
        for section, name in enumerate(sections)
        if name in names
        for job in jobs
        if job.state in sections[name]
    }
    positions = sorted(position for position in by_position if position > after)
    has_more = 0 < limit < len(positions)
    return {
        "jobs": [_summary_of(store, by_position[position]) for position in positions[:limit]],
        "nextAfter": ".".join(map(str, positions[limit - 1])) if has_more else None,
    }


def _read_query(query: Fields, sections: Sections) -> tuple[list[str], int, Position]:
    """Returns the names of the sections to list, the limit, and the position to start after."""
    state = query.get("state")
    limit = query.get("limit", str(DEFAULT_LIMIT))
    after = query.get("after")
    if state and state not in sections:
        raise bad_request(f"state must be one of {', '.join(sections)}")
    if not re.fullmatch(r"-?\d+", limit):
        raise bad_request("limit must be a whole number")
    if int(limit) < 0:
        raise bad_request(f"limit must be from 0 to {MAX_LIMIT}, found {limit}")
    if after and not re.fullmatch(r"\d+\.-?\d+\.\d+", after):
        raise bad_request("after must be the nextAfter of a page with the same state")
    names = [state] if state else list(sections)
    position = tuple(map(int, after.split("."))) if after else ()
    return names, min(int(limit), MAX_LIMIT), position
