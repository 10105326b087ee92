"""Chooses how a request is sent.

Anything unusual goes through httpx, which costs several times the CPU time.
"""

import functools
import logging
import re
from collections.abc import Awaitable, Callable

import httpx

from . import direct_blocking
from .connections import Request, Response, async_client, blocking_client, proxy_for, settings_for
from .patches import AIOHTTP, HTTP_CLIENT, HTTPX, Patch, patch_of

MAX_DIRECT_BYTES = 1 << 20  # httpx gives each part of a long upload its own timeout.
PLAIN_URL = re.compile(r"https?://([\w.-]+|\[[\da-f:]+\])(:\d+)?(/[\w-][\w.-]*)*", re.ASCII)
PLAIN_PATH = re.compile(r"[\w%/?&=+.~-]{1,8000}", re.ASCII)

Sender = Callable[[Request], Awaitable[Response]]

_httpx_log = logging.getLogger("httpx")


def is_hang_up(error: BaseException | None) -> bool:
    """Whether the connection ended without an answer. The server may have read the request."""
    return isinstance(error, (httpx.RemoteProtocolError, httpx.ReadError, httpx.WriteError))


async def send(request: Request, *, blocks: bool) -> Response:
    """Raises the exceptions of httpx, whichever way it takes."""
    direct = _direct_sender(blocks=blocks) if _may_bypass_httpx(request) else None
    if direct:
        response = await direct(request)
        must_follow = request.is_read and httpx.codes.is_redirect(response.status)
        if not must_follow:
            return response
    answer = _send_by_blocking_httpx(request) if blocks else await _send_by_async_httpx(request)
    return Response(
        answer.status_code,
        answer.content,
        answer.headers.get("Content-Type", ""),
        answer.headers.get("Queen-Warning"),
    )


def _may_bypass_httpx(request: Request) -> bool:
    is_small = len(request.content or b"") <= MAX_DIRECT_BYTES
    is_plain = _is_plain(request.url) and PLAIN_PATH.fullmatch(request.path) is not None
    is_logged = logging.NOTSET < _httpx_log.level <= logging.INFO
    return is_small and is_plain and not is_logged and patch_of(HTTPX) is Patch.NONE


@functools.cache
def _is_plain(url: str) -> bool:
    if not PLAIN_URL.fullmatch(url):
        return False
    try:
        port = httpx.URL(url).port or 80
    except httpx.InvalidURL:
        return False
    return port < 1 << 16 and not proxy_for(url)


def _direct_sender(*, blocks: bool) -> Sender | None:
    """A mock of http.client or aiohttp is meant for the application's own requests."""
    if patch_of(HTTP_CLIENT if blocks else AIOHTTP) is Patch.MOCK:
        return None
    return direct_blocking.send if blocks else _aiohttp_sender()


@functools.cache
def _aiohttp_sender() -> Sender | None:
    """aiohttp is slow to import. Beside a checkout, it may also be missing or too old."""
    try:
        from . import direct_async
    except ImportError:
        return None
    return direct_async.send


def _send_by_blocking_httpx(request: Request) -> httpx.Response:
    outgoing = _for_httpx(request)
    if request.is_repeat:
        with httpx.Client(**settings_for(request.url)) as fresh:
            return fresh.send(outgoing, follow_redirects=request.is_read)
    return blocking_client(request.url).send(outgoing, follow_redirects=request.is_read)


async def _send_by_async_httpx(request: Request) -> httpx.Response:
    outgoing = _for_httpx(request)
    if request.is_repeat:
        async with httpx.AsyncClient(**settings_for(request.url)) as fresh:
            return await fresh.send(outgoing, follow_redirects=request.is_read)
    client = await async_client(request.url)
    return await client.send(outgoing, follow_redirects=request.is_read)


def _for_httpx(request: Request) -> httpx.Request:
    return httpx.Request(
        request.method,
        request.url + request.path,
        content=request.content,
        headers=request.headers,
        extensions={"timeout": httpx.Timeout(request.seconds).as_dict()},
    )
