"""The mistakes that a fake refuses as the broker does. The client checks the rest."""

from .._client.limits import check_flow_limits
from .._errors import QueenError
from .._http.encoding import to_json
from .fake_store import Fields

MAX_SECONDS = 315_360_000  # Of a delay or a period.


def bad_request(text: str) -> QueenError:
    return QueenError(400, to_json({"error": text}))


def check_delay(time: Fields) -> None:
    if float(time.get("delaySeconds", 0)) > MAX_SECONDS:
        raise bad_request(f"delaySeconds: the limit is {MAX_SECONDS} s from now")


def check_flow(flow: Fields) -> None:
    try:
        check_flow_limits(flow)
    except ValueError as error:
        raise bad_request(str(error)) from None


def check_schedule(schedule: Fields) -> None:
    seconds = schedule.get("everySeconds")
    if (schedule.get("cron") is None) == (seconds is None):
        raise bad_request("cron or everySeconds is required, but not both")
    if seconds is not None and not 1 <= float(seconds) <= MAX_SECONDS:
        raise bad_request(f"everySeconds must be from 1 to {MAX_SECONDS}")
