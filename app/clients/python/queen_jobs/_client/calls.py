"""The calls that Jobs and AsyncJobs share."""

import math
import time
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any, Literal
from urllib.parse import urlencode

from .._errors import QueenError, is_not_found
from .._http.broker import POLL_SECONDS
from .._http.encoding import name_of, path_of, present, to_json
from .._types import Added, Connection, Cursor, Flow, FlowStatus, Job, NewJob
from .core import Core
from .input import camel_case, item_of, time_of, timer_of

MISSING_QUEUE_SECONDS = 0.25  # The pause between the polls of a wait, which the broker answers at once if there is no such queue.


class Calls:
    def __init__(self, core: Core) -> None:
        self._core = core

    async def create_queue(self, /, queue: str, **options: object) -> None:
        """Creates a job queue, or changes the given options of one, such as retry_limit. It is safe at every start."""
        await self._core.queues.create(queue, camel_case(options))

    async def add(
        self,
        queue: str,
        payload: object,
        *,
        id: str | None = None,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
        unique_key: str | None = None,
        flow: Flow | None = None,
    ) -> str:
        """Returns the id of the new job, or of the one that has this id or key already.

        An id makes the call safe to repeat within the dedup window. With a key, nothing is added while a job with that key waits.
        """
        return (
            await self._push(
                queue, [item_of(queue, payload, id, delay_seconds, run_at, unique_key, flow)]
            )
        )[0].id

    async def add_or_find(
        self,
        queue: str,
        payload: object,
        *,
        id: str | None = None,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
        unique_key: str | None = None,
        flow: Flow | None = None,
    ) -> Added:
        """Like `add`, but also tells whether the job was a duplicate."""
        return (
            await self._push(
                queue, [item_of(queue, payload, id, delay_seconds, run_at, unique_key, flow)]
            )
        )[0]

    async def add_many(self, queue: str, jobs: Iterable[NewJob]) -> list[Added]:
        """Adds the jobs in one request. If it raises, some may be stored, so give them ids before you repeat it."""
        jobs = list(jobs)
        if not all(isinstance(job, Mapping) and "payload" in job for job in jobs):
            raise TypeError('each job must be a dict with a payload, such as {"payload": 7}')
        return await self._push(queue, [item_of(queue, **job) for job in jobs]) if jobs else []

    async def add_in_transaction(
        self,
        cursor: Cursor | Connection,
        queue: str,
        payload: object,
        *,
        id: str | None = None,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
        unique_key: str | None = None,
        flow: Flow | None = None,
    ) -> str:
        """Adds the job when the transaction commits. It must be in Queen's database.

        Takes a cursor or connection of psycopg or Django, or a Session or Connection of SQLAlchemy.
        Returns the id, which finds no job if another one with the key was waiting.
        """
        item = item_of(queue, payload, id, delay_seconds, run_at, unique_key, flow)
        await (self._push(queue, [item]) if self._core.is_fake else self._insert(cursor, item))
        self._core.queues.check_in_background(
            queue
        )  # The caller's transaction must not wait for the broker.
        return str(item["transactionId"])

    async def debounce(
        self,
        queue: str,
        key: str,
        payload: object,
        *,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
    ) -> str:
        """Runs one job after the last call with this key, which is its id. Each call replaces the payload and the time."""
        queue, key = name_of(queue), name_of(key)
        await self._core.broker.request(
            "POST", "timers", [timer_of(queue, key, payload, delay_seconds, run_at)]
        )
        await self._core.queues.check(queue)
        return key

    async def move(
        self,
        queue: str,
        id: str,
        *,
        delay_seconds: float | None = None,
        run_at: datetime | None = None,
    ) -> bool:
        """Gives a scheduled, held or retrying job another time. Returns False if it is in another state, or unknown."""
        when = time_of(delay_seconds, run_at, required=True)
        return await self._change(
            queue, id, "move", when, ("ready", "running", "completed", "dead", "cancelled")
        )

    async def schedule(
        self,
        queue: str,
        key: str,
        payload: object,
        *,
        cron: str | None = None,
        timezone: str | None = None,
        every_seconds: int | None = None,
        overlap: Literal["allow", "skip"] | None = None,
    ) -> None:
        """Adds a job at recurring times. It replaces the schedule with this key, and is safe at every start."""
        options = camel_case(
            present(cron=cron, timezone=timezone, every_seconds=every_seconds, overlap=overlap)
        )
        await self._core.broker.request(
            "PUT", path_of("schedules", queue, key), {"payload": payload, **options}
        )
        await self._core.queues.check(queue)

    async def unschedule(self, queue: str, key: str) -> bool:
        """Returns False if there was no such schedule."""
        return bool(
            (await self._core.broker.request("DELETE", path_of("schedules", queue, key)))["deleted"]
        )

    async def get(self, queue: str, id: str) -> Job | None:
        return await self._read(queue, id, {})

    async def flow(
        self,
        key: str,
        *,
        state: Literal["scheduled", "held", "open", "failed"] | None = None,
        limit: int | None = None,
        after: str | None = None,
    ) -> FlowStatus:
        """Counts and lists the unfinished and failed jobs of a flow. The options choose the page of jobs."""
        query = urlencode(present(state=state, limit=limit, after=after))
        status: FlowStatus = await self._core.broker.request(
            "GET", f"{path_of('flows', key)}?{query}"
        )
        for job in status["jobs"]:
            job["id"], job["payload"] = job["transactionId"], job.get("data")
        return status

    async def wait(self, queue: str, id: str, seconds: float = 30) -> Job | None:
        """Waits until the job is completed, dead or cancelled. After the seconds, returns it as it is, or None if it has not appeared."""
        if self._core.is_fake:
            return await self.get(queue, id)
        if math.isnan(seconds):
            raise ValueError("seconds must be a number")
        deadline = time.monotonic() + seconds
        group = None
        while True:
            timeout = max(0.001, min(deadline - time.monotonic(), POLL_SECONDS))
            job = await self._read(
                queue,
                id,
                present(wait="true", timeout=math.ceil(timeout * 1000), consumerGroup=group),
            )
            if time.monotonic() >= deadline or (
                job and job["state"] in ("completed", "dead", "cancelled")
            ):
                return job
            if job:
                group = job["consumerGroup"] or group  # The queue may get a second group.
            else:
                await self._core.broker.sleep(min(timeout, MISSING_QUEUE_SECONDS))

    async def cancel(self, queue: str, id: str) -> bool:
        """Cancels the job, even if it is running. Returns False if it is completed, dead or unknown."""
        return await self._change(queue, id, "cancel", {"running": True}, ("completed", "dead"))

    async def retry(self, queue: str, id: str) -> bool:
        """Runs a dead job again, with all its retries. A job that waits for a delay, a retry or its flow runs now.

        Returns False if it is running, completed, cancelled or unknown.
        """
        return await self._change(queue, id, "run", {}, ("running", "completed", "cancelled"))

    async def _push(self, queue: str, items: list[dict[str, Any]]) -> list[Added]:
        added = await self._core.store(queue, items)
        await self._core.queues.check(queue)
        return added

    async def _insert(self, cursor: Cursor | Connection, item: dict[str, Any]) -> None:
        function = (
            "push_unique" if "uniqueKey" in item else "push"
        )  # The second argument is the key, or else a null partition.
        call, values = (
            f"{function}(%s::text, %s::text, %s::text",
            (item.get("uniqueKey"), to_json(item["payload"])),
        )
        if "flow" in item:
            call, values = (
                "push_flow(%s::text, %s::text, %s::jsonb",
                (values[1], to_json(item["flow"])),
            )
        await self._core.execute(
            cursor,
            f"select queen.{call}, %s::text, %s::float8, %s::text::timestamptz)",
            (
                item["queue"],
                *values,
                item["transactionId"],
                item.get("delaySeconds"),
                item.get("deliverAt"),
            ),
            "`await AsyncJobs().add_in_transaction(...)`",
        )

    async def _read(self, queue: str, id: str, query: dict[str, object]) -> Job | None:
        try:
            job: Job = await self._core.groups.within(
                queue,
                lambda group: self._core.broker.request(
                    "GET",
                    f"{path_of('jobs', queue, id)}?{urlencode({'consumerGroup': group or '', **query})}",
                ),
            )
            return job
        except QueenError as error:
            if is_not_found(error):
                return None
            raise

    async def _change(
        self, queue: str, id: str, action: str, body: dict[str, object], too_late: tuple[str, ...]
    ) -> bool:
        try:
            await self._core.groups.within(
                queue,
                lambda group: self._core.broker.request(
                    "POST",
                    f"{path_of('jobs', queue, id)}/{action}",
                    present(**body, consumerGroup=group),
                ),
            )
            return True
        except QueenError as error:
            if is_not_found(error) or error.answer.get("state") in too_late:
                return False
            raise
