"""Creates queues, and remembers their options."""

import math
import threading
import time
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Self
from urllib.parse import urlencode

from .._errors import QueenError, is_not_found, log
from .._http.broker import REQUEST_SECONDS, Broker, complete
from .._http.encoding import name_of, path_of
from .._types import Delivery
from .memory import Memory

KEEP_SECONDS = 60
LOOKUP_SECONDS = 2  # An add or a job waits for these requests, and can do without them.


@dataclass
class Knowledge:
    """What the latest request has shown of a queue."""

    options: dict[str, Any]
    problem: str | None = None  # Until it is logged.
    group_options: dict[str, Any] = field(default_factory=dict)  # Each group's own, by its name.
    until: float = field(default_factory=lambda: time.monotonic() + KEEP_SECONDS)

    @classmethod
    def of(cls, description: dict[str, Any]) -> Self:
        return cls(description["options"], group_options=description.get("groupOptions", {}))

    def in_force(self, group: str | None) -> dict[str, Any]:
        return {**self.options, **self.group_options.get(group or "", {})}

    def is_fresh(self) -> bool:
        return time.monotonic() < self.until


def _holds_jobs(options: dict[str, Any]) -> bool:
    return options.get("leaseScope") == "message" and not options.get("spread")


async def read_job(broker: Broker, delivery: Delivery) -> Any:
    query = urlencode(
        {
            "consumerGroup": delivery["consumerGroup"],
            "partition": delivery["partition"],
            "offset": delivery["offset"],
        }
    )
    return await broker.request(
        "GET",
        f"{path_of('jobs', delivery['queue'], delivery['transactionId'])}?{query}",
        seconds=LOOKUP_SECONDS,
    )


class Queues:
    def __init__(self, broker: Broker, memory: Memory[Any] | None = None) -> None:
        self._broker = broker
        self._memory = memory or Memory()
        self._known: Memory[Knowledge] = self._memory.section("queues")
        self._threads: Memory[threading.Thread] = self._memory.section("threads")
        self._checking: Memory[bool] = self._memory.section("checks")

    async def create(self, queue: str, wanted: dict[str, object]) -> None:
        queue = name_of(queue)
        options = {"profile": "jobs", "postponeByPush": False, **wanted}
        answer = await self._broker.request(
            "POST", "configure", {"queue": queue, "options": options}
        )
        if not _holds_jobs(answer["options"]):
            raise RuntimeError(
                f"{queue} did not become a job queue; "
                "check its options protected, leaseScope and spread"
            )
        self.remember(queue, answer)

    def remember(self, queue: str, description: dict[str, Any]) -> None:
        """Takes options that another request has returned, which saves a look-up."""
        self._known[queue] = Knowledge.of(description)

    async def prepare(self, queue: str) -> None:
        """Comes before a poll, which would create an ordered queue."""
        try:
            await self._read(queue, REQUEST_SECONDS)
        except QueenError as error:
            if not is_not_found(error):
                raise
            await self.create(queue, {})
            log.warning(
                "Queen warns: the queue %s did not exist, so the worker has created it", queue
            )
        await self.check(queue)

    async def check(self, queue: str) -> None:
        """Warns unless it is a job queue. Of concurrent callers, only the first checks."""
        if self._is_checked(queue) or self._checking.get(queue):
            return
        self._checking[queue] = True
        try:
            knowledge = await self._look_up(queue)
        finally:
            self._checking.discard(queue)
        if knowledge.problem:
            log.warning("Queen warns: the queue %s %s", queue, knowledge.problem)
        knowledge.problem = None

    def check_in_background(self, queue: str) -> None:
        """Uses a thread, which outlasts the caller's event loop."""
        earlier = self._threads.get(queue)
        is_being_checked = earlier and earlier.is_alive()
        if self._is_checked(queue) or is_being_checked:
            return
        blocking = Queues(self._broker.in_background(blocks=True), self._memory)
        thread = threading.Thread(target=lambda: complete(blocking.check(queue)), name="queen_jobs")
        self._threads[queue] = thread
        with suppress(RuntimeError):  # No thread starts while the interpreter shuts down.
            thread.start()

    def known_options(self, queue: str, group: str | None) -> dict[str, Any]:
        known = self._known.get(queue)
        return known.in_force(group) if known else {}

    async def is_last_attempt(self, delivery: Delivery) -> bool:
        """Whether a failure would make the job dead. A first delivery needs no request."""
        options = (await self._look_up(delivery["queue"])).in_force(delivery.get("consumerGroup"))
        # In a named partition, deliveryAttempt counts batches, so a retry can have 1.
        may_be_retry = delivery["deliveryAttempt"] > 1 or delivery["partition"] != "Default"
        if _holds_jobs(options) and may_be_retry:
            with suppress(Exception):
                job = await read_job(self._broker, delivery)
                return int(job["retriesLeft"]) == 0
        limit: float = options.get("retryLimit", math.inf)
        return delivery["deliveryAttempt"] > limit

    def _is_checked(self, queue: str) -> bool:
        known = self._known.get(queue)
        return known is not None and known.is_fresh() and not known.problem

    async def _look_up(self, queue: str) -> Knowledge:
        """Never raises."""
        if known := self._known.get(queue):
            if known.is_fresh():
                return known
            # The old options serve other callers meanwhile, and stay if the request fails.
            self._known[queue] = Knowledge(known.options, group_options=known.group_options)
        try:
            return await self._read(queue, LOOKUP_SECONDS)
        except Exception as error:
            if is_not_found(error):
                known = Knowledge({}, "does not exist; check its name, or call create_queue first")
            else:
                unchecked = Knowledge({}, f"could not be checked for its kind: {error}")
                known = self._known.get(queue) or unchecked
        self._known[queue] = known
        return known

    async def _read(self, queue: str, seconds: float) -> Knowledge:
        path = path_of("resources/queues", queue)
        answer = await self._broker.request("GET", f"{path}?limit=1", seconds=seconds)
        knowledge = Knowledge.of(answer)
        if not _holds_jobs(knowledge.options):
            knowledge.problem = "is not a job queue; check its name, or call create_queue first"
        self._known[queue] = knowledge
        return knowledge
