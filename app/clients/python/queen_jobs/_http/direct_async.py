"""Async requests over aiohttp."""

import asyncio
import socket
import time
import weakref
from typing import Any

import aiohttp
import httpx
from aiohttp import AddrInfoType  # Fails before 3.12, which has no socket_factory.
from yarl import URL

from .connections import IDLE_SECONDS, Request, client_of_loop, response_of, tls_context

FRESH_SECONDS = 0.005  # After an answer, the event loop's view of the connections counts as current for this long.
ERRORS: dict[type[Exception], type[httpx.RequestError]] = {
    aiohttp.ConnectionTimeoutError: httpx.ConnectTimeout,
    aiohttp.ClientConnectorError: httpx.ConnectError,
    asyncio.TimeoutError: httpx.ReadTimeout,
    OSError: httpx.ReadError,
    aiohttp.ClientError: httpx.RemoteProtocolError,
}


class _Connector(aiohttp.TCPConnector):
    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self.failures = 0
        self._failures_at_opening: weakref.WeakKeyDictionary[object, int] = (
            weakref.WeakKeyDictionary()
        )

    def __del__(self, _warnings: Any = None) -> None:
        """aiohttp would log, and in a forked child it would remove the parent's sockets from the epoll that they share."""

    async def connect(self, *args: Any, **options: Any) -> aiohttp.connector.Connection:
        """Reuses no connection from before a failure, because a server closes its idle connections together."""
        while True:
            connection = await super().connect(*args, **options)
            if (
                self._failures_at_opening.setdefault(connection.protocol, self.failures)
                == self.failures
            ):
                return connection
            connection.close()


async def _without_repeat(
    request: aiohttp.ClientRequest, handler: aiohttp.ClientHandlerType
) -> aiohttp.ClientResponse:
    """Hides the errors after which aiohttp would repeat a DELETE or a long poll. It never repeats a POST."""
    try:
        return await handler(request)
    except aiohttp.ClientConnectorError:
        raise
    except (aiohttp.ClientOSError, aiohttp.ServerDisconnectedError) as error:
        raise (
            aiohttp.ClientConnectionResetError
            if isinstance(error, OSError)
            else aiohttp.ClientError
        )(str(error)) from error


class _Client:
    def __init__(self, url: str) -> None:
        sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()

        def new_socket(address: AddrInfoType) -> socket.socket:
            sockets.add(new := socket.socket(*address[:3]))
            return new

        self.sockets = sockets
        self.answered_at = 0.0
        self.connector = _Connector(
            limit=0,
            keepalive_timeout=IDLE_SECONDS,
            ssl=tls_context(url) if url.startswith("https") else True,
            resolver=aiohttp.ThreadedResolver(),
            use_dns_cache=False,
            socket_factory=new_socket,
        )
        self.session = aiohttp.ClientSession(
            connector=self.connector,
            cookie_jar=aiohttp.DummyCookieJar(),
            auto_decompress=False,
            skip_auto_headers=["Accept", "Accept-Encoding"],
            max_field_size=1 << 16,
        )

    def __del__(self) -> None:
        """A detached session does not log that it is unclosed. The client is older, so a cycle's collection finalizes it first."""
        self.session.detach()

    async def aclose(self) -> None:
        await self.session.close()


async def send(request: Request) -> httpx.Response:
    method, url, path, headers, content, seconds = request
    client = await client_of_loop(_Client, url)
    if time.monotonic() - client.answered_at > FRESH_SECONDS:
        for _ in range(
            3
        ):  # A loop that was blocked or stopped has not seen which connections the server has closed.
            await asyncio.sleep(0)
    timeout = aiohttp.ClientTimeout(
        total=3 * seconds, connect=seconds, sock_read=seconds
    )  # Only the total covers writing.
    try:
        async with client.session.request(
            method,
            URL(url + path, encoded=True),
            data=content,
            headers=headers,
            timeout=timeout,
            allow_redirects=False,
            middlewares=() if method == "POST" else (_without_repeat,),
        ) as answer:
            body = await answer.read()
    except tuple(ERRORS) as error:
        client.connector.failures += 1
        # A ClientResponseError holds the request's headers, with the token.
        cause = None if isinstance(error, aiohttp.ClientResponseError) else error
        raise next(ours for theirs, ours in ERRORS.items() if isinstance(error, theirs))(
            str(error)
        ) from cause
    client.answered_at = time.monotonic()
    return response_of(answer.status, answer.headers.get, body)
