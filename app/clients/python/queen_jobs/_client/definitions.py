"""Sends the definitions of tasks to the broker, which merges them with what operators have set."""

from collections.abc import Mapping
from typing import Any

from .._errors import QueenError, log
from .._http.broker import REQUEST_SECONDS, Broker


async def send_definitions(
    broker: Broker, route: str, queues: Mapping[str, object], seconds: float = REQUEST_SECONDS
) -> Any:
    try:
        answer = await broker.request("POST", route, {"queues": queues}, seconds)
    except QueenError as error:
        if error.answer.get("code") == "no_such_route":
            raise RuntimeError(
                "this broker has no tasks; check its URL, and upgrade every host to 0.9.0 or later"
            ) from error
        raise
    for warning in answer["warnings"]:
        log.warning("Queen warns of the task %s: %s", warning["queue"], warning["text"])
    return answer
