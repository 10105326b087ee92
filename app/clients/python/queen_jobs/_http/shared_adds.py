"""Sends pushes. It decides which adds may share a request, and which push may be repeated."""

import json
import time
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.error import URLError

from .._errors import is_not_found
from .broker import Broker
from .encoding import path_of, to_json
from .lanes import Add, Results, share
from .messages import HangUp

LOOKUP_SECONDS = 10
SAFE_WINDOW_SECONDS = 120  # Covers a push, the look-up and the repeat.


class Push:
    """Jobs for one queue. They are encoded at once, before the caller can change a payload."""

    def __init__(self, queue: str, items: list[dict[str, Any]]) -> None:
        self.queue = queue
        self.items = items
        self.json = to_json(items)


async def send_push(broker: Broker, push: Push) -> Results:
    """Returns the broker's result for each item."""
    if not broker.url:  # A fake.
        return list(await broker.request("POST", "push", {"items": json.loads(push.json)}))
    text = push.json[1:-1]
    authorization = await broker.authorization()
    if len(push.items) != 1 or not broker.share_adds:
        are_plain = all(_kind_of(item) == "plain" for item in push.items)
        return await _Target(broker, push.queue, authorization, are_plain).post(text)

    [item] = push.items
    kind = _kind_of(item)
    target = _Target(broker, push.queue, authorization, kind == "plain")
    names = item["transactionId"], str(item.get("uniqueKey", item["transactionId"]))
    lane = broker.url, id(broker.intercept), broker.task, authorization, push.queue, kind
    return await share(lane, Add(text, names, target.post, broker.blocks))


def _kind_of(item: dict[str, Any]) -> str:
    """The broker stores each kind in a step of its own, which can fail alone."""
    if "flow" in item:
        return "flow"
    if "deliverAt" in item:
        due_at = datetime.fromisoformat(item["deliverAt"]).timestamp()
        return "delayed" if due_at > time.time() else "due"
    delay = item.get("delaySeconds", 0)
    is_immediate = isinstance(delay, (int, float)) and delay <= 0
    return "plain" if is_immediate else "delayed"


@dataclass(slots=True, repr=False)  # A repr would show the token.
class _Target:
    """Where jobs go, and in whose name."""

    broker: Broker
    queue: str
    authorization: str | None
    is_plain: bool  # Whether the jobs have no time and no flow.

    async def post(self, text: str) -> Results:
        """After a hang-up, it repeats the push once, unless that could store a job twice."""
        body = f'{{"items":[{text}]}}'
        request = self.broker.prepare(self.authorization, "POST", "push", body)
        try:
            return list(await self.broker.send(request))
        except URLError as error:
            may_repeat = isinstance(error.__cause__, HangUp) and await self._drops_repeats()
            if not may_repeat:
                raise
        return list(await self.broker.send(request))

    async def _drops_repeats(self) -> bool:
        """Whether the queue would drop the repeat of a stored job."""
        path = f"{path_of('resources/queues', self.queue)}?limit=1"
        request = self.broker.prepare(self.authorization, "GET", path, None, LOOKUP_SECONDS)
        try:
            options = (await self.broker.send(request))["options"]
            has_window: bool = options["dedupWindowSeconds"] >= SAFE_WINDOW_SECONDS
            may_postpone = not self.is_plain and options["postponeByPush"]
        except Exception as error:  # A mock may raise anything.
            return is_not_found(error)  # A push creates a missing queue with a dedup window.
        return has_window and not may_postpone
