"""Jobs for an application's unit tests."""
import copy
import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, TypeVar

from ._attempt import Attempt
from ._broker import complete
from ._calls import Calls
from ._errors import error_text
from ._fake_broker import WAITING, AddedJob, FakeBroker
from ._jobs import AsyncJobs, Jobs
from ._task_handlers import Work, work_of
from ._types import Around

Fake = TypeVar("Fake", "FakeJobs", "AsyncFakeJobs")


class AsyncFakeJobs(AsyncJobs):
    """FakeJobs for asyncio."""

    _broker: FakeBroker

    def __init__(self) -> None:
        Calls.__init__(self, FakeBroker(blocks=False))
        self._is_fake = True

    def added(self, queue: str | None = None) -> list[AddedJob]:
        return [job for job in self._broker.jobs if queue in (None, job.queue)]

    def schedules(self) -> list[dict[str, Any]]:
        return list(self._broker.schedules.values())

    async def run(self, handlers: Work | None = None, *, around: Around | None = None) -> None:
        records = sorted(work_of(self.tasks.values() if handlers is None else handlers, around), key=lambda record: -record.priority)
        for record in records:
            if record.prepare:
                await record.prepare(self._broker)
        handlers = {record.queue: record.handler for record in records
                    if not (record.prepare and self._broker.options[record.queue].get("paused"))}
        untried = [job for queue in handlers for job in self.added(queue)]
        for added in untried:
            if added.state == "scheduled" and "after" in added.flow:
                added.state = "held"
        self._broker.release()
        while job := next((each for each in untried if each.state in WAITING), None):
            untried.remove(job)
            job.state, job.attempts = "running", job.attempts + 1
            last = job.failures >= self._broker.options[job.queue]["retryLimit"]
            delivery: Any = dict(queue=job.queue, transactionId=job.id, deliveryAttempt=job.attempts, leaseId="", consumerGroup="",
                                 offset=0, partition="Default", data=copy.deepcopy(job.payload), headers=dict(job.headers))
            outcome = await Attempt(self._broker, delivery, handlers[job.queue], last, fake=True).run()
            if job.state == "cancelled":
                continue
            if outcome.error is not None:
                job.state = "dead" if last or outcome.status == "dlq" else "retrying"
                job.failures, job.last_error = job.failures + 1, error_text(outcome.error)
            elif outcome.status == "retry":
                job.state, job.delay_seconds = "retrying", outcome.delay_seconds
            else:
                job.state, job.result = "completed", json.loads(outcome.result_json or "null")
            self._broker.release()
            if outcome.error is not None:
                raise outcome.error


class FakeJobs(Jobs):
    """Keeps jobs in memory, and runs them only in `run`. `wait` returns at once, and `add_in_transaction` does not use its cursor."""

    _calls: AsyncFakeJobs

    def __init__(self) -> None:
        self._calls = AsyncFakeJobs()
        self._calls._broker.blocks = True

    def added(self, queue: str | None = None) -> list[AddedJob]:
        """The jobs that were added, oldest first."""
        return self._calls.added(queue)

    def schedules(self) -> list[dict[str, Any]]:
        """The schedules that are set. They add no jobs."""
        return self._calls.schedules()

    def run(self, handlers: Work | None = None, *, around: Around | None = None) -> None:
        """Makes one attempt at each job that waits now, whatever its delay. An `after` job waits for its flow.

        It raises what a handler raises, and for a result that is not JSON. By default, it runs all tasks.
        """
        complete(self._calls.run(self.tasks.values() if handlers is None else handlers, around=around))


@contextmanager
def replacing(client: Jobs | AsyncJobs, fake: Fake) -> Iterator[Fake]:
    """Tasks hold their client's Calls, so its state is replaced in place."""
    state, fake_state = (vars(each._calls if isinstance(each, Jobs) else each) for each in (client, fake))
    vars(fake)["tasks"] = client.tasks
    real_state = {"_is_fake": False, **state}
    state.update(fake_state)
    try:
        yield fake
    finally:
        state.update(real_state)
