"""Tells the broker the outcomes of jobs."""

import asyncio
import json
from collections.abc import Callable
from typing import Any, TypedDict

from .._errors import error_text, has_status, log
from .._execution.attempt import Outcome, not_stored
from .._http.broker import Broker, backoff_seconds
from .._http.encoding import present
from .._types import Delivery

MAX_ERROR_LENGTH = 8000

Ack = dict[str, Any]


class _Redelivery(TypedDict, total=False):
    leaseExpiries: int


class Message(Delivery, _Redelivery):
    partitionId: str


def ack_of(message: Message, outcome: Outcome) -> Ack:
    ack = present(
        transactionId=message["transactionId"],
        partitionId=message["partitionId"],
        leaseId=message["leaseId"],
        status=outcome.status,
        delaySeconds=outcome.delay_seconds,
        result=outcome.result_json and json.loads(outcome.result_json),
    )
    if outcome.error is not None:
        # PostgreSQL can store neither half a surrogate pair nor NUL.
        ack["error"] = (
            error_text(outcome.error)[:MAX_ERROR_LENGTH]
            .encode(errors="replace")
            .decode()
            .replace("\0", " ")
        )
    return ack


class Acks:
    def __init__(self, broker: Broker) -> None:
        self._broker = broker
        self.repeating = 0  # Requests that have failed, and are being sent again.

    async def send(
        self,
        group: str,
        acks: list[Ack],
        messages: list[Message],
        next: object,
        may_repeat: Callable[[], bool],
    ) -> tuple[list[dict[str, Any]], list[Message]]:
        """Returns a result for each ack, and the jobs of `next`. It never raises."""
        failures = 0
        try:
            while True:
                try:
                    answer = await self._broker.request(
                        "POST",
                        "ack/batch",
                        present(consumerGroup=group, acknowledgments=acks, next=next),
                    )
                    return (
                        (answer["results"], (answer.get("next") or {}).get("messages", []))
                        if next
                        else (list(answer), [])
                    )
                except Exception as error:
                    if has_status(error, 400, 413) and any("result" in ack for ack in acks):
                        # A result is too large or too deep. Single acks find it.
                        if len(acks) == 1:
                            log.warning(not_stored("result", messages[0], error))
                            del acks[0]["result"]
                        singles = [
                            await self.send(group, [ack], [message], None, may_repeat)
                            for ack, message in zip(acks, messages)
                        ]
                        return [results[0] for results, _ in singles], []
                    if not may_repeat():
                        return [{"success": False, "error": str(error)}] * len(acks), []
                    if failures == 0:
                        self.repeating += 1
                        log.warning("The worker cannot ack, and will try again: %s", error)
                next = None  # The jobs of each lost answer have to wait for the end of their lease.
                failures += 1
                await asyncio.sleep(backoff_seconds(failures - 1))
        finally:
            self.repeating -= bool(failures)
