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
from typing import Any, Literal, TypeVar, cast
from urllib.error import URLError

import httpx

from .._errors import QueenError, log
from .connections import Request, Response
from .credentials import (
    Token,
    bearer,
    current_token,
    drop_frames,
    split_url,
    without_secret,
)
from .encoding import to_json
from .patches import may_change_requests
from .transport import is_hang_up, send
from .untraced import untraced

POLL_SECONDS = 30
REQUEST_SECONDS = 40  # Longer than a poll, and than the broker's own time limit.
API = "/api/v1/"
REPEATABLE_WRITE = f"{API}definitions/create"  # It leaves an existing queue as it is.
REPEAT_WITHIN_SECONDS = 9  # A later repeat of a poll would not end within REQUEST_SECONDS.
# Older hosts say this of a worker's acks and polls. The application cannot act on it.
OLD_HOST_WARNINGS = (
    'field "offset" is not used here and was ignored',
    'field "unstarted" is not used here and was ignored',
    'query parameter "workerId" is not used here and was ignored',
)

T = TypeVar("T")
TaskKind = Literal["plain", "encrypted"]


def complete(call: Coroutine[Any, Any, T]) -> T:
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
        self, url: str, token: Token, *, blocks: bool, share_adds: bool | None = None
    ) -> None:
        self._url, self._basic = split_url(url.strip().rstrip("/"))
        self._token = token
        # Where an async token function runs, if not in the caller's loop.
        self.token_loop: asyncio.AbstractEventLoop | None = None
        self.blocks = blocks
        self.share_adds = share_adds  # The application's own decision.
        self.is_traced = True
        # Marks all requests as those of a task, so that none creates an ordered queue.
        self.task: TaskKind | None = None
        self._authorization: str | None = None
        self._knows_authorization = False  # Whether that header serves the next request.

    def with_mode(self, *, blocks: bool) -> "Broker":
        other = copy.copy(self)
        other.blocks = blocks
        return other

    def in_background(self, *, blocks: bool = False) -> "Broker":
        """Returns a copy whose requests have no spans."""
        other = self.with_mode(blocks=blocks)
        other.is_traced = False
        return other

    def for_task(self, task: TaskKind | None) -> "Broker":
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

    def may_share_adds(self) -> bool:
        """The application's code may be a mock, or may add the tenant or token of each caller."""
        if self.share_adds is None:
            return not may_change_requests(blocks=self.blocks)
        return self.share_adds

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
    ) -> Request:
        headers = {"Content-Type": "application/json", "User-Agent": "queen_jobs"}
        if authorization:
            headers["Authorization"] = authorization
        if self.task:
            headers["Queen-Task"] = self.task
        content = text.encode() if text else None
        return Request(method, self._url, API + path, headers, content, seconds)

    async def send(self, request: Request) -> Any:
        """Like `request`, for one that is prepared."""
        try:
            with nullcontext() if self.is_traced else untraced():
                response = await self._send_or_repeat(request)
        except httpx.InvalidURL:
            if "@" not in self._url:
                raise
            # httpx would quote a part of the password.
            raise httpx.InvalidURL(
                "Queen's URL is not valid; percent-encode its password"
            ) from None
        except httpx.ReadTimeout as error:
            drop_frames(error)
            raise TimeoutError(f"Queen did not answer within {request.seconds} seconds") from error
        except httpx.RequestError as error:
            drop_frames(error)
            host = httpx.URL(self._url).netloc.decode()
            raise URLError(f"no answer from Queen at {host}: {error!r}") from error
        return _content_of(response, request)

    async def _send_or_repeat(self, request: Request) -> Response:
        """Repeats a harmless request once after a hang-up."""
        sent_at = time.monotonic()
        try:
            return await send(request, blocks=self.blocks)
        except httpx.RequestError as error:
            is_harmless = request.is_read or request.path == REPEATABLE_WRITE
            has_time = time.monotonic() - sent_at < REPEAT_WITHIN_SECONDS
            may_repeat = is_hang_up(error) and is_harmless and has_time
            if not may_repeat:
                raise
        return await send(request.repeated(), blocks=self.blocks)


def _content_of(response: Response, request: Request) -> Any:
    if response.warning:
        _log_warnings(response.warning)
    if not httpx.codes.is_success(response.status):
        text = without_secret(response.text(), request.headers.get("Authorization"))
        raise QueenError(response.status, text)
    return None if response.status == 204 else json.loads(response.content)


def _log_warnings(header: str) -> None:
    warnings = [text for text in header.split(", ") if text not in OLD_HOST_WARNINGS]
    if warnings:
        log.warning("Queen warns: %s", ", ".join(warnings))
