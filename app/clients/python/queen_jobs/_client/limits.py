"""The broker's limits, for callers that cannot wait for its answer."""

from collections.abc import Mapping
from typing import Any

from .._checks import check_range

MAX_KEY_BYTES = 512
MAX_CONCURRENCY = 10_000
MAX_COOLDOWN_SECONDS = 86_400


def check_key(name: str, key: str) -> None:
    if not 1 <= len(key.encode()) <= MAX_KEY_BYTES or "\0" in key:
        raise ValueError(f"{name} must be a string of 1 to {MAX_KEY_BYTES} bytes, without NUL")


def check_flow_limits(flow: Mapping[str, Any]) -> None:
    """The flow has the broker's field names."""
    if flow.get("concurrency") is None:
        if "cooldownSeconds" in flow:
            raise ValueError("flow.cooldownSeconds needs flow.concurrency")
        return
    if flow["concurrency"] not in range(1, MAX_CONCURRENCY + 1):
        raise ValueError(f"flow.concurrency must be a whole number from 1 to {MAX_CONCURRENCY}")
    if flow.get("after"):
        raise ValueError("give flow.concurrency or flow.after, not both")
    cooldown_seconds = float(flow.get("cooldownSeconds", 0))
    check_range("flow.cooldownSeconds", cooldown_seconds, 0, MAX_COOLDOWN_SECONDS)
