"""Tells the broker the outcomes of jobs."""

import asyncio
import json
from collections.abc import Callable
from typing import Any, NamedTuple, TypedDict

from .._errors import error_text, has_status, log
from .._execution.attempt import Outcome, not_stored
from .._http.broker import Broker, backoff_seconds
from .._http.encoding import present
from .._types import Delivery

MAX_ERROR_LENGTH = 8000
# The errors of an ack that the broker had not finished at its request's deadline.
UNFINISHED = ("timeout:", "outcome_unknown:")
REPEAT_WARNING = "The worker cannot ack, and will try again: %s"

Ack = dict[str, Any]
AckResult = dict[str, Any]


class _Redelivery(TypedDict, total=False):
    leaseExpiries: int


class Message(Delivery, _Redelivery):
    partitionId: str


class AckAnswer(NamedTuple):
    results: list[AckResult]  # One for each ack.
    jobs: list[Message]  # The next ones.


def ack_of(message: Message, outcome: Outcome) -> Ack:
    ack: Ack = {
        "transactionId": message["transactionId"],
        "partitionId": message["partitionId"],
        "offset": message["offset"],
        "leaseId": message["leaseId"],
        "status": outcome.status,
    }
    if outcome.delay_seconds is not None:
        ack["delaySeconds"] = outcome.delay_seconds
    if outcome.result_json:
        ack["result"] = json.loads(outcome.result_json)
    if outcome.error is not None:
        ack["error"] = _storable_text(outcome.error)
    return ack


def _storable_text(error: BaseException) -> str:
    """PostgreSQL can store neither half a surrogate pair nor NUL."""
    text = error_text(error)[:MAX_ERROR_LENGTH]
    return text.encode(errors="replace").decode().replace("\0", " ")


def _is_unfinished(result: AckResult) -> bool:
    return str(result.get("error")).startswith(UNFINISHED)


class Acks:
    def __init__(self, broker: Broker) -> None:
        self._broker = broker
        self.repeating = 0  # Requests that have failed, and are being sent again.

    async def send(
        self,
        group: str,
        acks: list[Ack],
        messages: list[Message],
        poll: object,
        may_repeat: Callable[[], bool],
    ) -> AckAnswer:
        """Never raises. There is a message for each ack. `poll` asks for the next jobs."""
        answer = await self._send_until_answered(group, acks, messages, poll, may_repeat)
        results = answer.results
        failures = 0
        try:
            while True:
                rest = [i for i, result in enumerate(results) if _is_unfinished(result)]
                if not rest or not may_repeat():
                    return answer
                if failures == 0:
                    self.repeating += 1
                    log.warning(REPEAT_WARNING, results[rest[0]]["error"])
                pause = backoff_seconds(failures)
                failures += 1
                await asyncio.sleep(pause)
                again = await self._send_until_answered(
                    group, [acks[i] for i in rest], [messages[i] for i in rest], None, may_repeat
                )
                for i, result in zip(rest, again.results, strict=False):
                    results[i] = result
        finally:
            if failures:
                self.repeating -= 1

    async def _send_until_answered(
        self,
        group: str,
        acks: list[Ack],
        messages: list[Message],
        poll: object,
        may_repeat: Callable[[], bool],
    ) -> AckAnswer:
        failures = 0
        try:
            while True:
                try:
                    return await self._request(group, acks, poll)
                except Exception as error:
                    has_results = any("result" in ack for ack in acks)
                    if has_results and has_status(error, 400, 413):
                        return await self._drop_bad_results(
                            group, acks, messages, error, may_repeat
                        )
                    if not may_repeat():
                        return AckAnswer([{"success": False, "error": str(error)}] * len(acks), [])
                    if failures == 0:
                        self.repeating += 1
                        log.warning(REPEAT_WARNING, error)
                poll = None  # The jobs in each lost answer have to wait for the end of their lease.
                pause = backoff_seconds(failures)
                failures += 1
                await asyncio.sleep(pause)
        finally:
            if failures:
                self.repeating -= 1

    async def _request(self, group: str, acks: list[Ack], poll: object) -> AckAnswer:
        body = present(consumerGroup=group, acknowledgments=acks, next=poll)
        answer = await self._broker.request("POST", "ack/batch", body)
        if not poll:
            return AckAnswer(list(answer), [])
        polled = answer.get("next") or {}
        return AckAnswer(answer["results"], polled.get("messages", []))

    async def _drop_bad_results(
        self,
        group: str,
        acks: list[Ack],
        messages: list[Message],
        refusal: Exception,
        may_repeat: Callable[[], bool],
    ) -> AckAnswer:
        """A result was too large or too deep. Single acks find it, and its ack goes without it."""
        if len(acks) == 1:
            log.warning(not_stored("result", messages[0], refusal))
            del acks[0]["result"]
        results = []
        for ack, message in zip(acks, messages, strict=True):
            answer = await self._send_until_answered(group, [ack], [message], None, may_repeat)
            results.append(answer.results[0])
        return AckAnswer(results, [])
