"""Queen's background jobs for Python 3.10 or later, without dependencies. Copy this file into your application.

It adds, reads and cancels jobs, and answers the requests of `queenctl work --post`, which does all retrying.
"""
import base64
import hmac
import json
import logging
import math
import os
import re
import time
import traceback
import uuid
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, Literal, Protocol, TypedDict
from urllib.error import HTTPError
from urllib.parse import quote, unquote
from urllib.request import Request, urlopen

REQUEST_SECONDS = 40  # Longer than a poll, and than the broker's own time limit.
POLL_SECONDS = 30
SIGNATURE_SECONDS = 300

log = logging.getLogger(__name__)

Response = tuple[bytes, int, dict[str, str]]  # The body, the status and the headers, as a Flask view returns them.


class Headers(Protocol):
    def items(self) -> Iterable[tuple[str, str]]: ...


class Cursor(Protocol):
    def execute(self, query: Any, values: Any, /) -> object: ...


class Job(TypedDict, total=False):
    """The main fields; openapi.yaml has all."""

    state: Literal["scheduled", "ready", "running", "retrying", "completed", "dead", "cancelled"]
    data: Any  # The payload; None once retention has deleted it.
    consumerGroup: str | None
    lastError: str | None
    progress: Any
    result: Any  # Needs the runner's --keep-result.


@dataclass(frozen=True)
class RunningJob:
    id: str
    attempt: int  # 1 for the first.
    progress: Callable[[object], None]  # Stores any JSON up to 1 KiB. Raises JobCancelled if the job must stop.


class QueenError(Exception):
    """The broker has refused a request."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"Queen answered {status}: {text}")
        self.status = status
        self.answer: dict[str, Any] = {}
        try:
            self.answer.update(json.loads(text))
        except (TypeError, ValueError):
            pass  # A proxy's error page has no fields.


class PermanentError(Exception):
    """Raised by a handler when a retry cannot help. With the runner's --dead-on 422, the job becomes a dead letter."""


class JobCancelled(BaseException):
    """The job was cancelled, or this attempt has lost its lease. `except Exception` lets it pass."""


class Jobs:
    def __init__(self, url: str | None = None, token: str | None = None) -> None:
        self._url = (url or os.environ.get("QUEEN_URL") or "http://127.0.0.1:6632").rstrip("/")
        self._token = token or os.environ.get("QUEEN_TOKEN")

    def add(self, queue: str, payload: object, *,
            id: str | None = None, delay_seconds: float | None = None, unique_key: str | None = None) -> str:
        """Returns the id of the new job, or of the one that has this id or key already.

        An id makes the call safe to repeat within the dedup window; with a delay, the queue needs postponeByPush=false.
        With a key, nothing is added while a job with that key waits.
        """
        item = {"queue": queue, "payload": payload, "transactionId": _job_id(queue, id),
                "delaySeconds": delay_seconds, "uniqueKey": unique_key}
        [result] = self._request("push", {"items": [item]})
        if result["status"] == "failed":
            raise RuntimeError(f"Queen did not store the job: {result.get('error')}")
        return str(result["transaction_id"])

    def add_in_transaction(self, cursor: Cursor, queue: str, payload: object, *,
                           id: str | None = None, delay_seconds: float | None = None, unique_key: str | None = None) -> str:
        """Adds the job when the transaction commits. Takes a psycopg cursor or connection to Queen's database.

        Returns the id, which finds no job if another one with the key was waiting.
        """
        id = _job_id(queue, id)
        function = "push" if unique_key is None else "push_unique"  # The second argument is the key, or else a null partition.
        cursor.execute(f"select queen.{function}(%s::text, %s::text, %s::text, %s::text, %s::float8)",
                       (queue, unique_key, _json(payload), id, delay_seconds))
        return id

    def get(self, queue: str, id: str) -> Job | None:
        return self._find(_job_path(queue, id))

    def wait(self, queue: str, id: str, seconds: float = 30) -> Job | None:
        """Waits until the job is completed, dead or cancelled. After the seconds, returns it as it is, or None if it has not appeared."""
        deadline = time.monotonic() + seconds
        group = ""
        while True:
            timeout = max(1, math.ceil(min(deadline - time.monotonic(), POLL_SECONDS) * 1000))
            job = self._find(f"{_job_path(queue, id)}?wait=true&timeout={timeout}&consumerGroup={quote(group, safe='')}")
            group = (job["consumerGroup"] if job else None) or group  # The queue may get a second group.
            if time.monotonic() >= deadline or (job and job["state"] in ("completed", "dead", "cancelled")):
                return job

    def cancel(self, queue: str, id: str) -> bool:
        """Cancels the job, even if it is running. Returns False if it is completed, dead or unknown."""
        try:
            return self._find(f"{_job_path(queue, id)}/cancel", {"running": True}) is not None
        except QueenError as error:
            if error.answer.get("state") in ("completed", "dead"):
                return False
            raise

    def handler(self, work: Callable[[Any, RunningJob], object], secret: str | None = None) -> Callable[[Headers, bytes], Response]:
        """Turns a function into one that takes a request's headers and body, and returns the response.

        What `work` returns is the job's result, and what it raises is the job's error.
        The secret is the runner's, and keeps others from calling the function.
        """
        # During a rotation there are two secrets, and the runner signs with both.
        encoded = re.match(r"\s*whsec_([A-Za-z0-9+/]+=*)(\s|$)", secret or os.environ.get("QUEENCTL_WORK_SECRET", ""))
        if not encoded:
            raise ValueError("QUEENCTL_WORK_SECRET must be the runner's secret: whsec_ and base64")
        key = base64.b64decode(encoded[1])

        def handle(request_headers: Headers, body: bytes) -> Response:
            headers = {name.lower(): value for name, value in request_headers.items()}
            if not _is_signed(headers, body, key):
                return _response(401, "bad signature")
            try:
                result = work(json.loads(body), self._running(headers))
            except JobCancelled as error:
                return _response(500, str(error))
            except Exception as error:
                return _response(422 if isinstance(error, PermanentError) else 500, traceback.format_exc())
            try:
                return _response(204, "") if result is None else _response(200, _json(result), "application/json")
            except (TypeError, ValueError) as error:
                log.warning("The result of a job was not stored: %s", error)  # The work is done, so it must not run again.
                return _response(204, "")

        return handle

    def _running(self, headers: dict[str, str]) -> RunningJob:
        queue, id, attempt, lease, group, offset = (
            unquote(headers[f"queen-job-{name}"]) for name in ("queue", "transaction-id", "attempt", "lease-id", "group", "offset"))

        def progress(value: object) -> None:
            report = {"leaseId": lease, "consumerGroup": group, "offset": int(offset), "progress": value}
            try:
                self._request(f"{_job_path(queue, id)}/progress", report)
            except Exception as error:
                if isinstance(error, QueenError) and error.status == 409:
                    raise JobCancelled("the job was cancelled, or its lease has expired") from None
                log.warning("The progress of a job was not stored: %s", error)  # A lost report must not fail the job.

        return RunningJob(id, int(attempt), progress)

    def _find(self, path: str, body: object = None) -> Job | None:
        try:
            job: Job = self._request(path, body)
            return job
        except QueenError as error:
            # A wrong URL gives 404 too.
            if error.status == 404 and "error" in error.answer and error.answer.get("code") != "no_such_route":
                return None
            raise

    def _request(self, path: str, body: object = None) -> Any:
        data = None if body is None else _json(body).encode()
        request = Request(f"{self._url}/api/v1/{path}", data, {"Content-Type": "application/json"})
        if self._token:
            request.add_unredirected_header("Authorization", f"Bearer {self._token}")
        try:
            with urlopen(request, timeout=REQUEST_SECONDS) as response:
                if warning := response.headers["Queen-Warning"]:
                    log.warning("Queen warns: %s", warning)
                return json.load(response)
        except HTTPError as error:
            with error:
                raise QueenError(error.code, error.read().decode(errors="replace")) from None


def _json(value: object) -> str:
    return json.dumps(value, allow_nan=False, separators=(",", ":"))


def _job_path(queue: str, id: str) -> str:
    if {queue, id} & {"", ".", ".."}:
        raise ValueError('a queue or an id cannot be empty, "." or ".."')
    return f"jobs/{quote(queue, safe='')}/{quote(id, safe='')}"


def _job_id(queue: str, given: str | None) -> str:
    id = str(uuid.uuid4()) if given is None else given
    _job_path(queue, id)  # Refuses a job that could not be read later.
    return id


def _response(status: int, text: str, media_type: str = "text/plain") -> Response:
    return text.encode(errors="replace"), status, {"Content-Type": f"{media_type}; charset=utf-8"}


def _is_signed(headers: dict[str, str], body: bytes, key: bytes) -> bool:
    sent = headers.get("webhook-timestamp", "")
    if not re.fullmatch(r"[0-9]{1,12}", sent) or abs(time.time() - int(sent)) > SIGNATURE_SECONDS:
        return False
    expected = b"v1," + base64.b64encode(hmac.digest(key, f"{headers.get('webhook-id')}.{sent}.".encode() + body, "sha256"))
    return any(hmac.compare_digest(given.encode(), expected) for given in headers.get("webhook-signature", "").split())
