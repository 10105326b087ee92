"""Answers the signed requests of `queenctl work --post`."""

import base64
import hmac
import json
import math
import os
import re
import time
from urllib.parse import unquote

from .._client.callers import Callers
from .._errors import error_text
from .._http.broker import Broker
from .._types import Delivery, Endpoint, Handler, Headers, Response
from .attempt import Attempt, Outcome
from .signature import warn_of_lost_default

SIGNATURE_SECONDS = 300


def endpoint(broker: Broker, callers: Callers, work: Handler, secret: str | None) -> Endpoint:
    key = _key_of(secret or os.environ.get("QUEENCTL_WORK_SECRET", ""))
    warn_of_lost_default(work, "an endpoint")

    async def handle(request_headers: Headers, body: bytes) -> Response:
        headers = {name.lower(): value for name, value in request_headers.items()}
        if not _is_signed(headers, body, key):
            return _response(401, "bad signature")
        try:
            delivery = _delivery_of(headers, body)
        except (KeyError, ValueError) as error:
            return _response(500, error_text(error, headline=False))
        is_last = await callers.is_last_attempt(delivery)
        return _response_to(await Attempt(broker, delivery, work, is_last).run())

    return handle


def _key_of(secret: str) -> bytes:
    """During a rotation there are two secrets. The runner signs with both, so one is enough."""
    encoded = re.match(r"\s*whsec_([A-Za-z0-9+/]+=*)(\s|$)", secret)
    if not encoded:
        raise ValueError("QUEENCTL_WORK_SECRET must be the runner's secret: whsec_ and base64")
    return base64.b64decode(encoded[1])


def _response_to(outcome: Outcome) -> Response:
    error = outcome.take_error()
    if error is not None:
        status = 422 if outcome.status == "dlq" else 500
        return _response(status, error_text(error, headline=False))
    if outcome.delay_seconds is not None:
        retry_after = str(math.ceil(outcome.delay_seconds))
        return b"postponed", 429, {"Content-Type": "text/plain", "Retry-After": retry_after}
    if outcome.result_json is None:
        return _response(204, "")
    return _response(200, outcome.result_json, "application/json")


def _delivery_of(headers: dict[str, str], body: bytes) -> Delivery:
    def header(name: str) -> str:
        return unquote(headers[f"queen-job-{name}"])

    return Delivery(
        queue=header("queue"),
        transactionId=header("transaction-id"),
        deliveryAttempt=int(header("attempt")),
        leaseId=header("lease-id"),
        consumerGroup=header("group"),
        offset=int(header("offset")),
        partition=unquote(headers.get("queen-job-partition", "Default")),
        data=json.loads(body),
    )


def _response(status: int, text: str, media_type: str = "text/plain") -> Response:
    return text.encode(errors="replace"), status, {"Content-Type": f"{media_type}; charset=utf-8"}


def _is_signed(headers: dict[str, str], body: bytes, key: bytes) -> bool:
    sent = headers.get("webhook-timestamp", "")
    is_number = re.fullmatch(r"[0-9]{1,12}", sent)
    is_recent = is_number and abs(time.time() - int(sent)) <= SIGNATURE_SECONDS
    if not is_recent:
        return False
    signed = f"{headers.get('webhook-id')}.{sent}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    signatures = headers.get("webhook-signature", "").split()
    return any(hmac.compare_digest(given.encode(), expected) for given in signatures)
