"""The mistakes that a fake refuses as the broker does. The client checks the rest."""

from .._errors import QueenError
from .._http.encoding import to_json
from .fake_store import Fields

MAX_SECONDS = 315_360_000  # Of a delay or a period.
MAX_CONCURRENCY = 10_000


def bad_request(text: str) -> QueenError:
    return QueenError(400, to_json({"error": text}))


def check_delay(time: Fields) -> None:
    if float(time.get("delaySeconds", 0)) > MAX_SECONDS:
        raise bad_request(f"delaySeconds: the limit is {MAX_SECONDS} s from now")


def check_flow(flow: Fields) -> None:
    if flow.get("concurrency") is None:
        if flow.get("cooldownSeconds"):
            raise bad_request("flow.cooldownSeconds needs flow.concurrency")
        return
    if flow["concurrency"] not in range(1, MAX_CONCURRENCY + 1):
        raise bad_request(f"flow.concurrency must be a whole number from 1 to {MAX_CONCURRENCY}")
    if flow.get("after"):
        raise bad_request("give flow.concurrency or flow.after, not both")


def check_schedule(schedule: Fields) -> None:
    seconds = schedule.get("everySeconds")
    if (schedule.get("cron") is None) == (seconds is None):
        raise bad_request("cron or everySeconds is required, but not both")
    if seconds is not None and not 1 <= float(seconds) <= MAX_SECONDS:
        raise bad_request(f"everySeconds must be from 1 to {MAX_SECONDS}")
