"""Async requests over aiohttp. Connections survive neither a fork nor their event loop."""

import asyncio
import socket
import time
from collections.abc import AsyncIterator
from contextlib import suppress
from io import BytesIO
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary, WeakSet

import aiohttp
from aiohttp.connector import Connection
from yarl import URL

from .messages import HangUp, HttpRequest, HttpResponse, NoConnection, response_of, upload_seconds
from .servers import IDLE_SECONDS, origin_of, proxy_for, tls_context

# For this long after an answer, the event loop's view of the connections is current.
FRESH_SECONDS = 0.005
MAX_RAW_BYTES = 1 << 20  # aiohttp warns of a larger body, unless it is a stream.
# The first match counts.
ERRORS: dict[type[Exception], type[OSError]] = {
    aiohttp.ConnectionTimeoutError: NoConnection,
    aiohttp.ClientConnectorError: NoConnection,
    aiohttp.ClientHttpProxyError: NoConnection,
    TimeoutError: TimeoutError,
    OSError: HangUp,
    aiohttp.ClientError: HangUp,
}


class _Connector(aiohttp.TCPConnector):
    def __init__(self, origin: str) -> None:
        super().__init__(
            limit=0,
            keepalive_timeout=IDLE_SECONDS,
            ssl=tls_context(origin) if origin.startswith("https") or proxy_for(origin) else True,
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
                self._note_socket(connection.transport)
            if self._failures_at_opening[connection.protocol] == self.failures:
                return connection
            connection.close()

    def _note_socket(self, transport: Any) -> None:
        """Keeps the socket itself, because asyncio's public wrapper has no close()."""
        with suppress(AttributeError):  # uvloop closes its sockets itself.
            self.sockets.add(transport.get_extra_info("socket")._sock)  # noqa: SLF001


class _Response(aiohttp.ClientResponse):
    async def start(self, connection: Connection) -> aiohttp.ClientResponse:
        """Replaces the errors after which aiohttp would repeat a DELETE or a long poll."""
        try:
            return await super().start(connection)
        except aiohttp.ClientOSError as error:
            raise aiohttp.ClientConnectionResetError(str(error)) from error
        except aiohttp.ServerDisconnectedError as error:
            raise aiohttp.ClientError(str(error)) from error


class _Client:
    def __init__(self, origin: str) -> None:
        self._answered_at = 0.0
        self._proxy = proxy_for(origin)
        self._connector = _Connector(origin)
        self._session = aiohttp.ClientSession(
            connector=self._connector,
            response_class=_Response,
            cookie_jar=aiohttp.DummyCookieJar(),
            auto_decompress=False,
            skip_auto_headers=["Accept", "Accept-Encoding"],
            max_field_size=1 << 16,
        )

    def __del__(self) -> None:
        """A detached session does not log that it is unclosed.

        The client is older than its session, so the collection of a cycle finalizes it first.
        """
        with suppress(AttributeError):  # The proxy's URL was refused, so there is no session.
            self._session.detach()

    async def close(self) -> None:
        await self._session.close()

    def close_sockets(self) -> None:
        for each in self._connector.sockets:
            each.close()

    async def send(self, request: HttpRequest) -> HttpResponse:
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

    async def _exchange(self, request: HttpRequest) -> HttpResponse:
        seconds, content, proxy = request.seconds, request.content, self._proxy
        # Only the total covers writing.
        total = 2 * seconds + upload_seconds(request)
        # aiohttp sends proxy_headers only when it opens a tunnel.
        is_forwarded = request.url.startswith("http:")
        async with self._session.request(
            request.method,
            URL(request.url, encoded=True),
            data=BytesIO(content) if content and len(content) > MAX_RAW_BYTES else content,
            headers=request.headers | proxy.headers if proxy and is_forwarded else request.headers,
            timeout=aiohttp.ClientTimeout(total=total, connect=seconds, sock_read=seconds),
            allow_redirects=False,
            proxy=proxy.url if proxy else None,
            proxy_headers=proxy.headers if proxy else None,
        ) as answer:
            return response_of(answer.status, answer.headers.items(), await answer.read())


class _OpenClient(NamedTuple):
    client: _Client
    lifetime: AsyncIterator[None]  # The event loop holds only a weak reference to it.


# By event loop and origin.
_clients: dict[tuple[asyncio.AbstractEventLoop, str], _OpenClient] = {}


async def send(request: HttpRequest) -> HttpResponse:
    origin = origin_of(request.url)
    key = asyncio.get_running_loop(), origin
    if key not in _clients:
        _drop_clients_of_closed_loops()
        _clients[key] = _OpenClient(_Client(origin), _lifetime(key))
        await anext(_clients[key].lifetime)
    return await _clients[key].client.send(request)


async def _lifetime(key: tuple[asyncio.AbstractEventLoop, str]) -> AsyncIterator[None]:
    """An event loop closes its suspended generators when it shuts down."""
    try:
        yield
    finally:
        entry = _clients.pop(key, None)
        if entry:
            await entry.client.close()


def _drop_clients_of_closed_loops() -> None:
    """A bare loop.close() ends no generator, and after it asyncio cannot close a connection."""
    for key in list(_clients):
        loop, _origin = key
        entry = _clients.pop(key, None) if loop.is_closed() else None
        if entry:
            entry.client.close_sockets()
