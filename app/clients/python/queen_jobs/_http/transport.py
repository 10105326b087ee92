"""Chooses how a request is sent. Anything unusual goes through httpx, which costs several times the CPU time."""

import functools
import logging
import re
import sys
from collections.abc import Awaitable, Callable
from types import FunctionType

import httpx

from . import direct_blocking
from .connections import Request, async_client, blocking_client, proxy_for

MAX_DIRECT_BYTES = 1 << 20  # httpx gives each part of a long upload its own timeout.
PLAIN_URL = re.compile(r"https?://([\w.-]+|\[[\da-f:]+\])(:\d+)?(/[\w-][\w.-]*)*", re.ASCII)
PLAIN_PATH = re.compile(r"[\w%/?&=+.~-]{1,8000}", re.ASCII)
OWN_PACKAGES = {"httpx", "httpx._transports", "httpcore._sync", "httpcore._async"}
# What mocks and tracers replace.
HOOKS = [
    ("httpx", "Client", "send"),
    ("httpx", "AsyncClient", "send"),
    ("httpx", "Client", "_send_single_request"),
    ("httpx", "AsyncClient", "_send_single_request"),
    ("httpx", "Client", "_transport_for_url"),
    ("httpx", "AsyncClient", "_transport_for_url"),
    ("httpx", "HTTPTransport", "handle_request"),
    ("httpx", "AsyncHTTPTransport", "handle_async_request"),
    ("httpcore", "ConnectionPool", "handle_request"),
    ("httpcore", "AsyncConnectionPool", "handle_async_request"),
]

_httpx_log = logging.getLogger("httpx")


def is_direct(url: str) -> bool:
    """False with a proxy, or if the application has patched httpx or asked for its log by name."""
    if not _is_plain(url) or logging.NOTSET < _httpx_log.level <= logging.INFO:
        return False
    for package, owner, name in HOOKS:
        method = getattr(getattr(sys.modules.get(package), owner, None), name, None)
        if method is not None and (
            type(method) is not FunctionType
            or method.__globals__.get("__package__") not in OWN_PACKAGES
        ):
            return False
    return True


def is_hang_up(error: BaseException | None) -> bool:
    """Whether the connection ended without an answer. The server may have read the request."""
    return isinstance(error, (httpx.RemoteProtocolError, httpx.ReadError, httpx.WriteError))


async def send(request: Request, *, blocks: bool) -> httpx.Response:
    """Raises the exceptions of httpx, whichever way it takes."""
    method, url, path, headers, content, seconds = request
    follows = method == "GET"
    if (
        len(content or b"") <= MAX_DIRECT_BYTES
        and PLAIN_PATH.fullmatch(path)
        and is_direct(url)
        and (direct := direct_blocking.send if blocks else _async_sender())
    ):
        response = await direct(request)
        if not (follows and response.is_redirect):
            return response
    full = httpx.Request(
        method,
        url + path,
        content=content,
        headers=headers,
        extensions={"timeout": httpx.Timeout(seconds).as_dict()},
    )
    if blocks:
        return blocking_client(url).send(full, follow_redirects=follows)
    return await (await async_client(url)).send(full, follow_redirects=follows)


@functools.cache
def _is_plain(url: str) -> bool:
    try:
        return (
            bool(PLAIN_URL.fullmatch(url))
            and 0 < (httpx.URL(url).port or 80) < 1 << 16
            and not proxy_for(url)
        )
    except httpx.InvalidURL:
        return False


@functools.cache
def _async_sender() -> Callable[[Request], Awaitable[httpx.Response]] | None:
    """aiohttp is slow to import, and a program that runs from a checkout may lack it, or have an old one."""
    try:
        from . import direct_async
    except ImportError:
        return None
    return direct_async.send
