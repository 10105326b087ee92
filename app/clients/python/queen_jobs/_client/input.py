"""Checks the caller's arguments, and gives them the broker's names."""

import math
import re
import uuid
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from .._checks import check_names
from .._http.encoding import name_of, present
from .._types import Flow

MAX_HEADERS = 64
MAX_HEADER_BYTES = 8192
HEADER_NAME = re.compile(r"(?!queen-)[a-z0-9._-]{1,64}")


def camel_case(options: Mapping[str, object]) -> dict[str, object]:
    renamed = {}
    for name, value in options.items():
        if isinstance(value, timedelta):
            raise TypeError(f"{name} must be a number, not a timedelta")
        new_name = re.sub("_([a-z])", lambda match: match[1].upper(), name)
        renamed[new_name] = camel_case(value) if isinstance(value, Mapping) else value
    return renamed


def check_new_job(job: object) -> None:
    if not isinstance(job, Mapping) or "payload" not in job:
        raise TypeError('each job must be a dict with a payload, such as {"payload": 7}')


def _is_nan_or_infinite(value: object) -> bool:
    return isinstance(value, float) and not math.isfinite(value)


def time_of(
    delay_seconds: float | None, run_at: datetime | None, *, required: bool = False
) -> dict[str, Any]:
    """Returns the field that says when a job is due, if it has a time."""
    if delay_seconds is None and run_at is None:
        if required:
            raise TypeError("delay_seconds or run_at is required")
        return {}
    if _is_nan_or_infinite(delay_seconds):
        raise ValueError("delay_seconds must be a finite number")
    if run_at is None:
        return camel_case({"delay_seconds": delay_seconds})
    if delay_seconds is not None:
        raise TypeError("give delay_seconds or run_at, not both")
    if not isinstance(run_at, datetime) or run_at.utcoffset() is None:
        raise ValueError("run_at must be a datetime with a time zone")
    return {"deliverAt": run_at.isoformat()}


def _flow_of(flow: Flow) -> dict[str, object]:
    """The broker checks the limits."""
    if not isinstance(flow, Mapping) or not isinstance(flow.get("key"), str):
        raise TypeError("flow.key must be a string")
    name_of(flow["key"])
    check_names(flow, Flow, "a flow")
    if any(_is_nan_or_infinite(value) for value in flow.values()):
        raise ValueError("flow.concurrency and flow.cooldown_seconds must be finite numbers")
    if flow.get("after") not in (None, "completed", "ended"):
        raise ValueError('flow.after must be "completed" or "ended"')
    return camel_case(present(**flow))


def item_of(
    queue: str,
    payload: object,
    id: str | None = None,
    delay_seconds: float | None = None,
    run_at: datetime | None = None,
    unique_key: str | None = None,
    flow: Flow | None = None,
) -> dict[str, Any]:
    """Returns a job as an item of a push."""
    item = {
        "queue": name_of(queue),
        "payload": payload,
        "transactionId": str(uuid.uuid4()) if id is None else name_of(id),
    }
    if flow is not None and unique_key is not None:
        raise TypeError("give flow or unique_key, not both")
    if unique_key is not None:
        item["uniqueKey"] = unique_key
    if flow is not None:
        item["flow"] = _flow_of(flow)
    return item | time_of(delay_seconds, run_at)


def timer_of(
    queue: str,
    key: str,
    payload: object,
    delay_seconds: float | None = None,
    run_at: datetime | None = None,
) -> dict[str, Any]:
    """Returns the timer that stands for a debounced job."""
    queue = name_of(queue)
    key = name_of(key)
    return {
        "op": "schedule",
        "queue": queue,
        "timerKey": key,
        "txn": key,
        "data": payload,
        **time_of(delay_seconds, run_at, required=True),
    }


def headers_of(*sources: Mapping[str, str] | None) -> dict[str, Any]:
    """Returns the field `headers`, if there are any. Later sources win.

    They are checked here, so that a bad header does not fail the adds that share its request.
    """
    headers = {}
    for source in sources:
        for name, value in dict(source or {}).items():
            _check_header(name, value)
            headers[name.lower()] = value
    size = sum(len(name) + len(value.encode()) for name, value in headers.items())
    if len(headers) > MAX_HEADERS or size > MAX_HEADER_BYTES:
        raise ValueError(
            f"a job can have {MAX_HEADERS} headers, with {MAX_HEADER_BYTES} bytes in all"
        )
    return {"headers": headers} if headers else {}


def _check_header(name: object, value: object) -> None:
    if not isinstance(name, str) or not HEADER_NAME.fullmatch(name.lower()):
        raise ValueError(
            f"the header name {name!r:.100} must have 1 to 64 of a-z0-9._- "
            "and not begin with queen-"
        )
    if not isinstance(value, str):
        raise TypeError(f"the header {name} must be a string")
