"""Runs the jobs of a fake."""

import copy
import json
from typing import Any

from .._client.definitions import send_definitions
from .._errors import error_text
from .._execution.attempt import LEASE_LOST, Attempt, Outcome
from .._tasks.task_handlers import Work, work_of
from .._types import Around, Handler
from .fake_broker import FakeBroker
from .fake_store import WAITING, AddedJob


async def run_waiting(broker: FakeBroker, work: Work, around: Around | None) -> None:
    records = sorted(work_of(work, around), key=lambda record: -record.priority)
    for record in records:
        if record.definition:
            await send_definitions(broker, "definitions", {record.queue: record.definition})
    active = [record for record in records if not broker.options[record.queue].get("paused")]
    handlers = {record.queue: record.handler for record in active}
    untried = [job for queue in handlers for job in broker.store.jobs_of(queue)]
    for added in untried:
        if added.state == "scheduled" and "after" in added.flow:
            added.state = "held"
    broker.store.release()
    while job := _take_waiting(untried):
        try:
            await _attempt(broker, job, handlers[job.queue])
        finally:
            broker.store.release()


def _take_waiting(jobs: list[AddedJob]) -> AddedJob | None:
    for place, job in enumerate(jobs):
        if job.state in WAITING:
            return jobs.pop(place)
    return None


async def _attempt(broker: FakeBroker, job: AddedJob, handler: Handler) -> None:
    """Calls the handler and stores its outcome in the job. It raises what the handler raises."""
    is_last = job.failures >= broker.options[job.queue]["retryLimit"]
    broker.store.start_attempt(job)
    attempt = Attempt(broker, _delivery_of(job), handler, is_last, fake=True)
    broker.store.details_of(job).stop = lambda: attempt.stop(LEASE_LOST)
    outcome = await attempt.run()
    if job.state != "cancelled":
        _settle(broker, job, outcome, is_last)


def _delivery_of(job: AddedJob) -> Any:
    """Returns a Delivery. It is a copy, which the handler may change."""
    return {
        "queue": job.queue,
        "transactionId": job.id,
        "deliveryAttempt": job.attempts,
        "leaseId": "",
        "consumerGroup": "",
        "offset": 0,
        "partition": "Default",
        "data": copy.deepcopy(job.payload),
        "headers": dict(job.headers),
    }


def _settle(broker: FakeBroker, job: AddedJob, outcome: Outcome, is_last: bool) -> None:
    store = broker.store
    if outcome.error is not None:
        job.failures += 1
        job.last_error = error_text(outcome.error)
        store.end_attempt(job, "failed", job.last_error)
        if is_last or outcome.status == "dlq":
            store.end(job, "dead")
        else:
            store.retry_later(job, (broker.options[job.queue]["retryDelay"] or 0) / 1000)
        raise outcome.error
    if outcome.status == "retry":
        job.delay_seconds = outcome.delay_seconds
        store.end_attempt(job, "postponed")
        store.retry_later(job, outcome.delay_seconds or 0)
    else:
        job.result = json.loads(outcome.result_json or "null")
        store.end_attempt(job, "completed")
        store.end(job, "completed")
