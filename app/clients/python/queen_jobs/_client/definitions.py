"""Sends the definitions of tasks to the broker, which merges them with what operators have set."""

from collections.abc import Mapping
from typing import Any

from .._errors import log
from .._http.broker import REQUEST_SECONDS, Broker


async def send_definitions(
    broker: Broker, route: str, queues: Mapping[str, object], seconds: float = REQUEST_SECONDS
) -> Any:
    answer = await broker.request("POST", route, {"queues": queues}, seconds)
    for warning in answer["warnings"]:
        log.warning("Queen warns of the task %s: %s", warning["queue"], warning["text"])
    return answer
