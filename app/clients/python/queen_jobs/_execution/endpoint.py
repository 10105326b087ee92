"""Answers the signed requests of `queenctl work --post`."""

import base64
import hmac
import json
import math
import os
import re
import time
from urllib.parse import unquote

from .._client.queues import Queues
from .._errors import error_text
from .._http.broker import Broker
from .._types import Delivery, Endpoint, Handler, Headers, Response
from .attempt import Attempt
from .signature import warn_of_lost_default

SIGNATURE_SECONDS = 300


def endpoint(broker: Broker, queues: Queues, work: Handler, secret: str | None) -> Endpoint:
    # During a rotation there are two secrets, and the runner signs with both.
    encoded = re.match(
        r"\s*whsec_([A-Za-z0-9+/]+=*)(\s|$)", secret or os.environ.get("QUEENCTL_WORK_SECRET", "")
    )
    if not encoded:
        raise ValueError("QUEENCTL_WORK_SECRET must be the runner's secret: whsec_ and base64")
    key = base64.b64decode(encoded[1])
    warn_of_lost_default(work, "an endpoint")

    async def handle(request_headers: Headers, body: bytes) -> Response:
        headers = {name.lower(): value for name, value in request_headers.items()}
        if not _is_signed(headers, body, key):
            return _response(401, "bad signature")
        try:
            delivery = _delivery_of(headers, body)
        except (KeyError, ValueError) as error:
            return _response(500, error_text(error, headline=False))
        outcome = await Attempt(
            broker, delivery, work, await queues.is_last_attempt(delivery)
        ).run()
        if (failure := outcome.take_error()) is not None:
            return _response(
                422 if outcome.status == "dlq" else 500, error_text(failure, headline=False)
            )
        if outcome.delay_seconds is not None:
            return (
                b"postponed",
                429,
                {
                    "Content-Type": "text/plain",
                    "Retry-After": str(math.ceil(outcome.delay_seconds)),
                },
            )
        return (
            _response(204, "")
            if outcome.result_json is None
            else _response(200, outcome.result_json, "application/json")
        )

    return handle


def _delivery_of(headers: dict[str, str], body: bytes) -> Delivery:
    queue, id, attempt, lease, group, offset = (
        unquote(headers[f"queen-job-{name}"])
        for name in ("queue", "transaction-id", "attempt", "lease-id", "group", "offset")
    )
    return Delivery(
        queue=queue,
        transactionId=id,
        deliveryAttempt=int(attempt),
        leaseId=lease,
        consumerGroup=group,
        offset=int(offset),
        partition=unquote(headers.get("queen-job-partition", "Default")),
        data=json.loads(body),
    )


def _response(status: int, text: str, media_type: str = "text/plain") -> Response:
    return text.encode(errors="replace"), status, {"Content-Type": f"{media_type}; charset=utf-8"}


def _is_signed(headers: dict[str, str], body: bytes, key: bytes) -> bool:
    sent = headers.get("webhook-timestamp", "")
    if not re.fullmatch(r"[0-9]{1,12}", sent) or abs(time.time() - int(sent)) > SIGNATURE_SECONDS:
        return False
    expected = b"v1," + base64.b64encode(
        hmac.digest(key, f"{headers.get('webhook-id')}.{sent}.".encode() + body, "sha256")
    )
    return any(
        hmac.compare_digest(given.encode(), expected)
        for given in headers.get("webhook-signature", "").split()
    )
