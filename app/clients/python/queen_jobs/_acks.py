"""Tells the broker the outcomes of jobs."""
import asyncio
import json
from collections.abc import Callable
from typing import Any

from ._attempt import Delivery, Outcome, not_stored
from ._broker import Broker, backoff_seconds
from ._errors import error_text, has_status, log
from ._input import present

MAX_ERROR_LENGTH = 8000

Ack = dict[str, Any]


class Message(Delivery):
    partitionId: str


def ack_of(message: Message, outcome: Outcome) -> Ack:
    ack = present(transactionId=message["transactionId"], partitionId=message["partitionId"], leaseId=message["leaseId"],
                  status=outcome.status, delaySeconds=outcome.delay_seconds, result=json.loads(outcome.result_json or "null"))
    if outcome.error is not None:
        # PostgreSQL can store neither half a surrogate pair nor NUL.
        ack["error"] = error_text(outcome.error)[:MAX_ERROR_LENGTH].encode(errors="replace").decode().replace("\0", " ")
    return ack


async def send_acks(broker: Broker, group: str, acks: list[Ack], messages: list[Message], next: object,
                    may_repeat: Callable[[], bool]) -> dict[str, Any]:
    """Returns `results` and perhaps `next`, and never raises."""
    failures = 0
    while True:
        try:
            answer = await broker.request("POST", "ack/batch", present(consumerGroup=group, acknowledgments=acks, next=next))
            return dict(answer) if next else {"results": answer}
        except Exception as error:
            if has_status(error, 400, 413) and any("result" in ack for ack in acks):
                # A result is too large or too deep. Single acks find it.
                if len(acks) == 1:
                    log.warning(not_stored("result", messages[0], error))
                    del acks[0]["result"]
                return {"results": [(await send_acks(broker, group, [ack], [message], None, may_repeat))["results"][0]
                                    for ack, message in zip(acks, messages)]}
            if not may_repeat():
                return {"results": [{"success": False, "error": str(error)}] * len(acks)}
            if failures == 0:
                log.warning("The worker cannot ack, and will try again: %s", error)
        next = None  # The jobs of each lost answer have to wait for the end of their lease.
        await asyncio.sleep(backoff_seconds(failures))
        failures += 1
