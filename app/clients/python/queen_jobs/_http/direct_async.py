"""Async requests over aiohttp."""

import asyncio
import socket
import time
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

import aiohttp
import httpx
from aiohttp import ClientConnectionResetError  # The import fails if aiohttp is too old.
from aiohttp.connector import Connection
from yarl import URL

from .connections import (
    IDLE_SECONDS,
    Request,
    Response,
    client_of_loop,
    note_socket,
    response_of,
    tls_context,
)

# For this long after an answer, the event loop's view of the connections is current.
FRESH_SECONDS = 0.005
# The first match counts.
ERRORS: dict[type[Exception], type[httpx.RequestError]] = {
    aiohttp.ConnectionTimeoutError: httpx.ConnectTimeout,
    aiohttp.ClientConnectorError: httpx.ConnectError,
    asyncio.TimeoutError: httpx.ReadTimeout,
    OSError: httpx.ReadError,
    aiohttp.ClientError: httpx.RemoteProtocolError,
}


class _Connector(aiohttp.TCPConnector):
    def __init__(self, url: str) -> None:
        super().__init__(
            limit=0,
            keepalive_timeout=IDLE_SECONDS,
            ssl=tls_context(url) if url.startswith("https") else True,
            resolver=aiohttp.ThreadedResolver(),
            use_dns_cache=False,
        )
        self.sockets: WeakSet[socket.socket] = WeakSet()
        self.failures = 0
        self._failures_at_opening: WeakKeyDictionary[object, int] = WeakKeyDictionary()

    def __del__(self, _warnings: Any = None) -> None:
        """aiohttp would log. In a fork, it would also take the parent's sockets out of epoll."""

    async def connect(self, *args: Any, **options: Any) -> Connection:
        """Reuses no connection from before a failure: a server closes idle ones together."""
        while True:
            connection = await super().connect(*args, **options)
            if connection.protocol not in self._failures_at_opening:
                self._failures_at_opening[connection.protocol] = self.failures
                note_socket(self.sockets, connection.transport)
            if self._failures_at_opening[connection.protocol] == self.failures:
                return connection
            connection.close()


class _Response(aiohttp.ClientResponse):
    async def start(self, connection: Connection) -> aiohttp.ClientResponse:
        """Replaces the errors after which aiohttp would repeat a DELETE or a long poll."""
        try:
            return await super().start(connection)
        except aiohttp.ClientOSError as error:
            raise ClientConnectionResetError(str(error)) from error
        except aiohttp.ServerDisconnectedError as error:
            raise aiohttp.ClientError(str(error)) from error


class _Client:
    def __init__(self, url: str) -> None:
        self._answered_at = 0.0
        self._connector = _Connector(url)
        self._session = aiohttp.ClientSession(
            connector=self._connector,
            response_class=_Response,
            cookie_jar=aiohttp.DummyCookieJar(),
            auto_decompress=False,
            skip_auto_headers=["Accept", "Accept-Encoding"],
            max_field_size=1 << 16,
        )
        self.sockets = self._connector.sockets

    def __del__(self) -> None:
        """A detached session does not log that it is unclosed.

        The client is older than its session, so the collection of a cycle finalizes it first.
        """
        self._session.detach()

    async def aclose(self) -> None:
        await self._session.close()

    async def send(self, request: Request) -> Response:
        await self._notice_closed_connections()
        try:
            response = await self._exchange(request)
        except tuple(ERRORS) as error:
            self._connector.failures += 1
            kind = next(ours for theirs, ours in ERRORS.items() if isinstance(error, theirs))
            # A ClientResponseError holds the request's headers, with the token.
            cause = None if isinstance(error, aiohttp.ClientResponseError) else error
            raise kind(str(error)) from cause
        self._answered_at = time.monotonic()
        return response

    async def _notice_closed_connections(self) -> None:
        """A loop that was blocked or stopped has not seen which ones the server has closed."""
        if time.monotonic() - self._answered_at > FRESH_SECONDS:
            for _ in range(3):
                await asyncio.sleep(0)

    async def _exchange(self, request: Request) -> Response:
        seconds = request.seconds
        # Only the total covers writing.
        timeout = aiohttp.ClientTimeout(total=3 * seconds, connect=seconds, sock_read=seconds)
        async with self._session.request(
            request.method,
            URL(request.url + request.path, encoded=True),
            data=request.content,
            headers=request.headers,
            timeout=timeout,
            allow_redirects=False,
        ) as answer:
            return response_of(answer.status, answer.headers.get, await answer.read())


async def send(request: Request) -> Response:
    client = await client_of_loop(_Client, request.url)
    return await client.send(request)
