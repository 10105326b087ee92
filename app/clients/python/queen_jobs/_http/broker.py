"""HTTP requests to the broker.

Every call is written once, as a coroutine. With a blocking Broker it never suspends, so `complete` runs it without an event loop.
"""

import asyncio
import copy
import random
import time
from collections.abc import Coroutine
from typing import Any, TypeVar, cast
from urllib.error import URLError

import httpx

from .._errors import QueenError, log
from .connections import Request
from .credentials import Token, bearer, split_url, without_secret
from .encoding import to_json
from .transport import is_direct, is_hang_up, send

POLL_SECONDS = 30
REQUEST_SECONDS = 40  # Longer than a poll, and than the broker's own time limit.
REPEATABLE = "definitions/create"  # A part of a task's add, which must outlast a closed connection.

T = TypeVar("T")


def complete(call: Coroutine[Any, Any, T]) -> T:
    try:
        call.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise RuntimeError("a blocking call needs an event loop")


def backoff_seconds(failures: int) -> float:
    """The pause after a failed request grows to five seconds. It is random, so that workers do not return together."""
    return min(0.2 * (1 << min(failures, 5)), 5) * random.uniform(0.5, 1)


class Broker:
    def __init__(self, url: str, token: Token, *, blocks: bool) -> None:
        self._url, self._basic = split_url(url.strip().rstrip("/"))
        self._token = token
        self.token_loop: asyncio.AbstractEventLoop | None = (
            None  # Where an async token function runs, if not in the caller's loop.
        )
        self.blocks = blocks

    def with_mode(self, *, blocks: bool) -> "Broker":
        other = copy.copy(self)
        other.blocks = blocks
        return other

    async def sleep(self, seconds: float) -> None:
        if self.blocks:
            time.sleep(seconds)
        else:
            await asyncio.sleep(seconds)

    @property
    def url(self) -> str:
        return self._url

    def is_direct(self) -> bool:
        return is_direct(self._url)

    async def authorization(self, seconds: float = REQUEST_SECONDS) -> str | None:
        return self._basic or await bearer(
            self._token, seconds, blocks=self.blocks, loop=self.token_loop
        )

    async def request(
        self, method: str, path: str, body: object = None, seconds: float = REQUEST_SECONDS
    ) -> Any:
        """Returns None for an answer without content. Raises an OSError if there is no answer."""
        request = (
            await self.authorization(seconds),
            method,
            path,
            None if body is None else to_json(body),
            seconds,
        )
        try:
            return await self.send(*request)
        except URLError as error:
            if path != REPEATABLE or not is_hang_up(error.__cause__):
                raise
        return await self.send(*request)

    async def send(
        self,
        authorization: str | None,
        method: str,
        path: str,
        text: str | None,
        seconds: float = REQUEST_SECONDS,
    ) -> Any:
        """Like `request`, for a caller that has the header and the JSON already."""
        headers = {"Content-Type": "application/json", "User-Agent": "queen_jobs"}
        if authorization:
            headers["Authorization"] = authorization
        try:
            request = Request(
                method,
                self._url,
                f"/api/v1/{path}",
                headers,
                text.encode() if text else None,
                seconds,
            )
            response = await send(request, blocks=self.blocks)
        except httpx.InvalidURL:
            if "@" not in self._url:
                raise
            raise httpx.InvalidURL(
                "Queen's URL is not valid; percent-encode its password"
            ) from None  # httpx would quote a part of it.
        except httpx.ReadTimeout as error:
            raise TimeoutError(f"Queen did not answer within {seconds} seconds") from error
        except httpx.RequestError as error:
            raise URLError(
                f"no answer from Queen at {httpx.URL(self._url).netloc.decode()}: {error!r}"
            ) from error
        if warning := response.headers.get("Queen-Warning"):
            log.warning("Queen warns: %s", warning)
        if not response.is_success:
            raise QueenError(response.status_code, without_secret(response.text, authorization))
        return None if response.status_code == 204 else response.json()
