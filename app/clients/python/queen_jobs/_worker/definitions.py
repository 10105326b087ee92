"""Sends the definitions of a worker's tasks: at its start, and when the broker asks for them.

The broker decides whose definition is in force.
"""

import json
import math
import time
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from .._client.definitions import send_definitions
from .._errors import QueenError, is_out_of_scope, log
from .._http.broker import Broker
from .._http.encoding import path_of, to_json
from .work_options import QueueWork

TASKS_IN_A_REQUEST = 100  # Each request is one transaction, which locks its queues.
# A request that fails after this time may be too much for a busy database. Later ones shrink.
SLOW_SECONDS = 10
FEWEST_TASKS_IN_A_REQUEST = 10
# The time between tries to make the worker known to a broker that may have no record of it.
REGISTER_SECONDS = 30

Post = Callable[[Mapping[str, object]], Awaitable[Any]]


@dataclass
class Sent:
    # Each queue's options and consumerGroups.
    descriptions: dict[str, dict[str, Any]] = field(default_factory=dict)
    # By queue, for each definition that was not accepted.
    problems: dict[str, str] = field(default_factory=dict)


class Definitions:
    def __init__(self, broker: Broker, worker_id: str) -> None:
        self._broker = broker
        self._worker_id = worker_id
        self._started_at = time.monotonic()
        self._batch_size = TASKS_IN_A_REQUEST
        # The tasks whose definitions the broker has accepted, by queue.
        self._accepted: dict[str, QueueWork] = {}
        # When to send them all again, because the broker may have no record of some.
        self._register_at = math.inf
        self._is_answering = False

    async def send_first(self, tasks: list[QueueWork]) -> Sent:
        return await self._send(tasks, self._post_as_worker)

    async def send_again(self, tasks: list[QueueWork]) -> Sent:
        """Logs what changes and what fails."""

        async def post(queues: Mapping[str, object]) -> Any:
            answer = await self._post_as_worker(queues)
            for change in answer["changes"]:
                log.warning(
                    "This worker's definition of %s has %s", change["queue"], _text_of(change)
                )
            return answer

        sent = await self._send(tasks, post)
        for reason in reasons_of(sent.problems):
            log.warning("The worker cannot send definitions, and will try again: %s", reason)
        return sent

    async def answer(self, wanted: list[str] | None) -> Sent:
        """Sends what the answer to a heartbeat asks for.

        `wanted` is None if the broker has no record of the definitions.
        """
        if wanted is None:
            self._register_soon()
            wanted = []
        if self._is_answering:
            return Sent()

        registers = time.monotonic() >= self._register_at
        if registers:
            self._register_at = math.inf
        due = [task for task in self._accepted.values() if registers or task.queue in wanted]
        self._is_answering = True
        sent = await self.send_again(due)
        self._is_answering = False
        if registers and sent.problems:
            self._register_soon()
        return sent

    def _register_soon(self) -> None:
        self._register_at = min(self._register_at, time.monotonic() + REGISTER_SECONDS)

    async def _post_as_worker(self, queues: Mapping[str, object]) -> Any:
        uptime_ms = int((time.monotonic() - self._started_at) * 1000)
        route = f"workers/{self._worker_id}/definitions?uptimeMs={uptime_ms}"
        return await send_definitions(self._broker, route, queues)

    async def _send(self, tasks: list[QueueWork], post: Post) -> Sent:
        """Never raises."""
        sent = Sent()
        while tasks:
            batch = tasks[: self._batch_size]
            tasks = tasks[self._batch_size :]
            await self._send_batch(batch, post, sent)
        return sent

    async def _send_batch(self, tasks: list[QueueWork], post: Post, sent: Sent) -> None:
        """The broker refuses a request whole, so it is halved until the task at fault is alone."""
        queues = {task.queue: task.definition for task in tasks}
        start = time.monotonic()
        try:
            answer = await post(queues)
        except Exception as error:
            if time.monotonic() - start >= SLOW_SECONDS:
                self._batch_size = max(self._batch_size // 2, FEWEST_TASKS_IN_A_REQUEST)
            others_may_pass = len(tasks) > 1 and (_refuses_content(error) or not _is_json(queues))
            if others_may_pass:
                half = math.ceil(len(tasks) / 2)
                await self._send_batch(tasks[:half], post, sent)
                await self._send_batch(tasks[half:], post, sent)
            elif is_out_of_scope(error):
                await self._do_without(tasks[0].queue, sent)
            else:
                sent.problems.update(dict.fromkeys(queues, str(error)))
        else:
            self._accepted.update({task.queue: task for task in tasks})
            sent.descriptions.update(answer["queues"])

    async def _do_without(self, queue: str, sent: Sent) -> None:
        """A token that can only consume serves a queue that someone else has defined."""
        try:
            await self._broker.request("GET", f"{path_of('resources/queues', queue)}?limit=1")
        except Exception as error:
            sent.problems[queue] = str(error)
        else:
            log.warning(
                "The token may not define %s, so this worker sets no options or schedules", queue
            )


def reasons_of(problems: dict[str, str]) -> list[str]:
    """Takes problems by queue, and returns each problem once, with its queues."""
    by_problem: dict[str, list[str]] = {}
    for queue, problem in problems.items():
        by_problem.setdefault(problem, []).append(queue)
    return [f"{problem} (for {', '.join(queues)})" for problem, queues in by_problem.items()]


def _refuses_content(error: Exception) -> bool:
    """Whether the broker has refused something in the request, as opposed to being unavailable."""
    if not isinstance(error, QueenError):
        return False
    if error.status in (400, 403, 409, 413, 500, 507):
        return True
    code = error.answer.get("code") or error.answer.get("error")
    return code in ("encryption_key_missing", "timers_disabled")


def _is_json(value: object) -> bool:
    try:
        to_json(value)
    except Exception:
        return False
    return True


def _text_of(change: dict[str, Any]) -> str:
    """It leaves out a schedule's content, whose payload may be secret."""
    if change["kind"] == "queue":
        return "created its queue again"
    if change["kind"] == "schedule":
        action = "set" if change["to"] else "deleted"
        return f"{action} the schedule {change['name']}"
    old = json.dumps(change["from"])
    new = json.dumps(change["to"])
    return f"changed {change['name']} from {old} to {new}"
