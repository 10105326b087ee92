"""The clients and settings that all instances share.

Connections survive neither a fork nor their event loop.
"""

import asyncio
import functools
import ipaddress
import os
import socket
import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol, TypeVar
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass
from weakref import WeakSet

import httpx

IDLE_SECONDS = 4  # Less than most servers keep an idle connection.
MAX_IDLE = 20


class Request(NamedTuple):
    method: str
    url: str  # The broker's.
    path: str
    headers: dict[str, str]
    content: bytes | None
    seconds: float
    is_repeat: bool = False  # If so, it avoids the idle connections, which may all be closed.

    @property
    def is_read(self) -> bool:
        return self.method == "GET"

    def repeated(self) -> "Request":
        return self._replace(is_repeat=True)


@dataclass(repr=False)  # A proxy's error page may repeat the token.
class Response:
    status: int
    content: bytes  # Decompressed.
    content_type: str
    warning: str | None

    def text(self) -> str:
        return _read_by_httpx(self.content, b"Content-Type", self.content_type).text


class _Closable(Protocol):
    sockets: WeakSet[socket.socket]

    async def aclose(self) -> None: ...


Client = TypeVar("Client", bound=_Closable)


class _LoopClient(httpx.AsyncClient):
    def __init__(self, url: str) -> None:
        super().__init__(**settings_for(url), event_hooks={"response": [self._note_socket]})
        self.sockets: WeakSet[socket.socket] = WeakSet()

    async def _note_socket(self, response: httpx.Response) -> None:
        note_socket(self.sockets, response.extensions.get("network_stream"))


class _OpenClient(NamedTuple):
    client: Any
    lifetime: AsyncIterator[None]  # The event loop holds only a weak reference to it.


# By event loop, URL and class.
_async_clients: dict[tuple[asyncio.AbstractEventLoop, str, object], _OpenClient] = {}


def note_socket(sockets: WeakSet[socket.socket], transport: Any) -> None:
    """Keeps the socket itself, because asyncio's public wrapper has no close()."""
    with suppress(AttributeError):  # uvloop closes its sockets itself, and a mock has none.
        sockets.add(transport.get_extra_info("socket")._sock)  # noqa: SLF001


def response_of(status: int, header: Callable[[str], str | None], content: bytes) -> Response:
    """`content` is as it has arrived."""
    encoding = header("Content-Encoding")
    if encoding:
        content = _read_by_httpx(content, b"Content-Encoding", encoding).content
    return Response(status, content, header("Content-Type") or "", header("Queen-Warning"))


def _read_by_httpx(content: bytes, header: bytes, value: str) -> httpx.Response:
    """httpx knows the compressions and character sets, but is too slow for every answer."""
    return httpx.Response(200, headers={header: value.encode(errors="replace")}, content=content)


def blocking_client(url: str) -> httpx.Client:
    return _client_of_process(os.getpid(), url)


async def async_client(url: str) -> httpx.AsyncClient:
    return await client_of_loop(_LoopClient, url)


async def client_of_loop(kind: Callable[[str], Client], url: str) -> Client:
    key = asyncio.get_running_loop(), url, kind

    async def lifetime() -> AsyncIterator[None]:
        """An event loop closes its suspended generators when it shuts down."""
        try:
            yield
        finally:
            entry = _async_clients.pop(key, None)
            if entry:
                await entry.client.aclose()

    if key not in _async_clients:
        _drop_clients_of_closed_loops()
        _async_clients[key] = _OpenClient(kind(url), lifetime())
        await anext(_async_clients[key].lifetime)
    client: Client = _async_clients[key].client
    return client


def _drop_clients_of_closed_loops() -> None:
    """A bare loop.close() ends no generator, and after it asyncio cannot close a connection."""
    for key in list(_async_clients):
        loop, *_ = key
        entry = _async_clients.pop(key, None) if loop.is_closed() else None
        if entry:
            for each in entry.client.sockets:
                each.close()


@functools.cache
def _client_of_process(pid: int, url: str) -> httpx.Client:
    return httpx.Client(**settings_for(url))


def settings_for(url: str) -> dict[str, Any]:
    return {
        "proxy": proxy_for(url),
        "trust_env": False,
        "verify": tls_context(url),
        "limits": httpx.Limits(max_connections=None, max_keepalive_connections=MAX_IDLE),
    }


def tls_context(url: str) -> ssl.SSLContext:
    """Reads SSL_CERT_FILE at the first request to each URL."""
    return _tls_context_of_process(os.getpid(), url)


@functools.cache
def _tls_context_of_process(pid: int, url: str) -> ssl.SSLContext:
    """gevent may patch ssl after a fork, and its sockets do not work with an older context."""
    return ssl.create_default_context()


@functools.cache
def proxy_for(url: str) -> str | None:
    parts = urlsplit(url)
    is_exempt = _is_this_host(parts.hostname or "") or proxy_bypass(parts.netloc)
    proxy = None if is_exempt else getproxies().get(parts.scheme)
    if not proxy:
        return None
    return proxy if "://" in proxy else f"http://{proxy}"


def _is_this_host(host: str) -> bool:
    with suppress(OSError):  # Expands forms such as 127.1.
        host = socket.inet_ntoa(socket.inet_aton(host.removeprefix("::ffff:")))
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return f".{host}".rstrip(".").endswith(".localhost")
    return address.is_loopback or address.is_unspecified
