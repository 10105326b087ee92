"""HTTP requests to the broker.

Every call is written once, as a coroutine. With a blocking Broker it never suspends, so
`complete` runs it without an event loop.
"""

import asyncio
import copy
import json
import random
import time
from collections.abc import Coroutine
from contextlib import nullcontext
from typing import Any, Literal, cast
from urllib.error import URLError
from urllib.parse import urljoin, urlsplit

from .._errors import QueenError, log
from .credentials import (
    Token,
    bearer,
    current_token,
    drop_frames,
    split_url,
    without_secret,
)
from .encoding import to_json
from .messages import HangUp, HttpRequest, HttpResponse, Intercept, text_of
from .servers import encoded_url, origin_of
from .transport import send
from .untraced import untraced

POLL_SECONDS = 30
REQUEST_SECONDS = 40  # Longer than a poll, and than the broker's own time limit.
API = "/api/v1/"
REPEATABLE_WRITE = f"{API}definitions/create"  # It leaves an existing queue as it is.
REPEAT_WITHIN_SECONDS = 9  # A later repeat of a poll would not end within REQUEST_SECONDS.

TaskKind = Literal["plain", "encrypted"]


def complete[T](call: Coroutine[Any, Any, T]) -> T:
    try:
        call.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise RuntimeError("a blocking call needs an event loop")


def backoff_seconds(failures: int) -> float:
    """The pause after a failed request grows to five seconds.

    It is random, so that workers do not return together.
    """
    longest = min(0.2 * 2.0 ** min(failures, 5), 5)
    return longest * random.uniform(0.5, 1)


class Broker:
    def __init__(
        self,
        url: str,
        token: Token,
        *,
        blocks: bool,
        intercept: Intercept | None = None,
        share_adds: bool | None = None,
    ) -> None:
        self._url, self._basic = split_url(url.strip().rstrip("/"))
        self._token = token
        # Where an async token function runs, if not in the caller's loop.
        self.token_loop: asyncio.AbstractEventLoop | None = None
        self.blocks = blocks
        self.intercept = intercept
        # `intercept` may be a mock, or may add the tenant or token of each caller.
        self.share_adds: bool = intercept is None if share_adds is None else share_adds
        self.is_traced = True
        # Marks all requests as those of a task, so that none creates an ordered queue.
        self.task: TaskKind | None = None
        self._authorization: str | None = None
        self._knows_authorization = False  # Whether that header serves the next request.

    def with_mode(self, *, blocks: bool) -> Broker:
        other = copy.copy(self)
        other.blocks = blocks
        return other

    def in_background(self, *, blocks: bool = False) -> Broker:
        """Returns a copy whose requests have no spans."""
        other = self.with_mode(blocks=blocks)
        other.is_traced = False
        return other

    def for_task(self, task: TaskKind | None) -> Broker:
        other = copy.copy(self)
        other.task = task
        return other

    @property
    def has_token_function(self) -> bool:
        return callable(self._token)

    async def sleep(self, seconds: float) -> None:
        if self.blocks:
            time.sleep(seconds)
        else:
            await asyncio.sleep(seconds)

    @property
    def url(self) -> str:
        return self._url

    async def authorization(self, seconds: float = REQUEST_SECONDS) -> str | None:
        """Returns the header for one request. A token function is called for each."""
        if self._knows_authorization:
            self._knows_authorization = not self.has_token_function
            return self._authorization
        if self.has_token_function:
            return await self._new_authorization(seconds)
        return await self.next_authorization(seconds)

    async def next_authorization(self, seconds: float) -> str | None:
        """Returns the header that the next request will have, which tells whose call it is."""
        self._authorization = await self._new_authorization(seconds)
        self._knows_authorization = True
        return self._authorization

    async def _new_authorization(self, seconds: float) -> str | None:
        if self._basic:
            return self._basic
        token = await current_token(self._token, seconds, blocks=self.blocks, loop=self.token_loop)
        return bearer(token)

    async def request(
        self, method: str, path: str, body: object = None, seconds: float = REQUEST_SECONDS
    ) -> Any:
        """Returns None for an answer without content. Raises an OSError if there is no answer."""
        authorization = await self.authorization(seconds)
        text = None if body is None else to_json(body)
        return await self.send(self.prepare(authorization, method, path, text, seconds))

    def prepare(
        self,
        authorization: str | None,
        method: str,
        path: str,
        text: str | None,
        seconds: float = REQUEST_SECONDS,
    ) -> HttpRequest:
        headers = {"Content-Type": "application/json", "User-Agent": "queen_jobs"}
        if authorization:
            headers["Authorization"] = authorization
        if self.task:
            headers["Queen-Task"] = self.task
        content = text.encode() if text else None
        return HttpRequest(method, encoded_url(self._url) + API + path, headers, content, seconds)

    async def send(self, request: HttpRequest) -> Any:
        """Like `request`, for one that is prepared."""
        try:
            with nullcontext() if self.is_traced else untraced():
                response = await self._send_or_repeat(request)
        except TimeoutError as error:
            drop_frames(error)
            raise TimeoutError(f"Queen did not answer within {request.seconds} seconds") from error
        except OSError as error:
            drop_frames(error)
            _scheme, _, host = origin_of(request.url).partition("://")
            raise URLError(f"no answer from Queen at {host}: {error!r}") from error
        return _content_of(response, request)

    async def _send_or_repeat(self, request: HttpRequest) -> HttpResponse:
        """Repeats a harmless request once after a hang-up."""
        sent_at = time.monotonic()
        try:
            return await send(request, self.intercept, blocks=self.blocks)
        except HangUp:
            is_harmless = request.method == "GET" or request.url.endswith(REPEATABLE_WRITE)
            has_time = time.monotonic() - sent_at < REPEAT_WITHIN_SECONDS
            if not (is_harmless and has_time):
                raise
        return await send(request, self.intercept, blocks=self.blocks)


def _describe_redirect(response: HttpResponse, request: HttpRequest) -> str | None:
    """Names the new address without its user, password and query, which may be secret."""
    location = response.headers.get("location")
    if not (300 <= response.status < 400 and location):
        return None
    try:
        target = urlsplit(urljoin(request.url, location))
    except ValueError:
        return None
    host = target.netloc.rpartition("@")[2]
    prefix = target.path.partition(API)[0]
    return f"a redirect to {target.scheme}://{host}{prefix} is not followed; check the broker's URL"


def _content_of(response: HttpResponse, request: HttpRequest) -> Any:
    if warning := response.headers.get("queen-warning"):
        log.warning("Queen warns: %s", warning)
    if not 200 <= response.status < 300:
        text = without_secret(
            _describe_redirect(response, request) or text_of(response),
            request.headers.get("Authorization"),
        )
        raise QueenError(response.status, text)
    return None if response.status == 204 else json.loads(response.content)
