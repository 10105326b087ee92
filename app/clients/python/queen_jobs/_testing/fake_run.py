"""Runs the jobs of a fake."""

import copy
import json
from typing import Any

from .._errors import error_text
from .._execution.attempt import Attempt
from .._tasks.task_handlers import Work, work_of
from .._types import Around
from .fake_broker import WAITING, FakeBroker


async def run_waiting(broker: FakeBroker, handlers: Work, around: Around | None) -> None:
    records = sorted(work_of(handlers, around), key=lambda record: -record.priority)
    for record in records:
        if record.prepare:
            await record.prepare(broker)
    handlers = {
        record.queue: record.handler
        for record in records
        if not (record.prepare and broker.options[record.queue].get("paused"))
    }
    untried = [job for queue in handlers for job in broker.added(queue)]
    for added in untried:
        if added.state == "scheduled" and "after" in added.flow:
            added.state = "held"
    broker.release()
    while job := next((each for each in untried if each.state in WAITING), None):
        untried.remove(job)
        job.state, job.attempts = "running", job.attempts + 1
        last = job.failures >= broker.options[job.queue]["retryLimit"]
        delivery: Any = dict(
            queue=job.queue,
            transactionId=job.id,
            deliveryAttempt=job.attempts,
            leaseId="",
            consumerGroup="",
            offset=0,
            partition="Default",
            data=copy.deepcopy(job.payload),
            headers=dict(job.headers),
        )
        outcome = await Attempt(broker, delivery, handlers[job.queue], last, fake=True).run()
        if job.state == "cancelled":
            continue
        if outcome.error is not None:
            job.state = "dead" if last or outcome.status == "dlq" else "retrying"
            job.failures, job.last_error = job.failures + 1, error_text(outcome.error)
        elif outcome.status == "retry":
            job.state, job.delay_seconds = "retrying", outcome.delay_seconds
        else:
            job.state, job.result = "completed", json.loads(outcome.result_json or "null")
        broker.release()
        if outcome.error is not None:
            raise outcome.error
