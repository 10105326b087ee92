"""Jobs for an application's unit tests."""
import copy
import json
from typing import Any

from ._attempt import Attempt, Delivery, Handlers
from ._broker import complete
from ._calls import Calls, Job
from ._errors import error_text
from ._fake_broker import WAITING, AddedJob, FakeBroker
from ._input import check_handlers
from ._jobs import AsyncJobs, Jobs


class AsyncFakeJobs(AsyncJobs):
    """FakeJobs for asyncio."""

    _broker: FakeBroker

    def __init__(self) -> None:
        Calls.__init__(self, FakeBroker(blocks=False))

    def added(self, queue: str | None = None) -> list[AddedJob]:
        return [job for job in self._broker.jobs if queue in (None, job.queue)]

    def schedules(self) -> list[dict[str, Any]]:
        return list(self._broker.schedules.values())

    async def run(self, handlers: Handlers) -> None:
        check_handlers(handlers)
        untried = [job for queue in handlers for job in self.added(queue)]
        for added in untried:
            if added.state == "scheduled" and "after" in added.flow:
                added.state = "held"
        self._broker.release()
        while job := next((each for each in untried if each.state in WAITING), None):
            untried.remove(job)
            job.state, job.attempts = "running", job.attempts + 1
            last = job.failures >= self._broker.options[job.queue]["retryLimit"]
            delivery = Delivery(queue=job.queue, transactionId=job.id, deliveryAttempt=job.attempts, leaseId="", consumerGroup="", offset=0,
                                partition="Default", data=copy.deepcopy(job.payload))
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

    async def wait(self, queue: str, id: str, seconds: float = 30) -> Job | None:
        return await self.get(queue, id)

    async def work(self, handlers: Handlers, **options: object) -> None:
        raise RuntimeError("FakeJobs has no worker; call run(handlers)")

    async def _insert(self, cursor: object, item: dict[str, Any]) -> None:
        await self._push(item["queue"], [item])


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

    def run(self, handlers: Handlers) -> None:
        """Makes one attempt at each job that waits now, whatever its delay. An `after` job waits for its flow.

        It raises what a handler raises, and for a result that is not JSON.
        """
        complete(self._calls.run(handlers))

    def work(self, handlers: Handlers, **options: object) -> None:
        complete(self._calls.work(handlers))
