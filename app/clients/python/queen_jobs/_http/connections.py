"""The clients and settings that all instances share. Connections survive neither a fork nor their event loop."""

import asyncio
import functools
import ipaddress
import os
import socket
import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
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


class _Closable(Protocol):
    sockets: WeakSet[socket.socket]

    async def aclose(self) -> None: ...


Client = TypeVar("Client", bound=_Closable)


class _LoopClient(httpx.AsyncClient):
    def __init__(self, url: str) -> None:
        super().__init__(**_settings(url), event_hooks={"response": [self._note_socket]})
        self.sockets: WeakSet[socket.socket] = WeakSet()

    async def _note_socket(self, response: httpx.Response) -> None:
        with suppress(
            KeyError, AttributeError
        ):  # uvloop closes its sockets itself, and a mock has none.
            self.sockets.add(response.extensions["network_stream"].get_extra_info("socket")._sock)


_async_clients: dict[
    tuple[asyncio.AbstractEventLoop, str, object], tuple[Any, AsyncIterator[None]]
] = {}


def response_of(status: int, header: Callable[[str], str | None], content: bytes) -> httpx.Response:
    """httpx decompresses and decodes the content."""
    names = "Content-Encoding", "Content-Type", "Queen-Warning"
    return httpx.Response(
        status,
        headers=[
            (name.encode(), value.encode(errors="replace"))
            for name in names
            if (value := header(name))
        ],
        content=content,
    )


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
            if entry := _async_clients.pop(key, None):
                await entry[0].aclose()

    if key not in _async_clients:
        _drop_clients_of_closed_loops()
        _async_clients[key] = kind(url), lifetime()
        await anext(_async_clients[key][1])
    client: Client = _async_clients[key][0]
    return client


def _drop_clients_of_closed_loops() -> None:
    """A bare loop.close() ends no generator, and after it asyncio has no way to close a connection."""
    for key in list(_async_clients):
        if key[0].is_closed() and (entry := _async_clients.pop(key, None)):
            for each in entry[0].sockets:
                each.close()


@functools.cache
def _client_of_process(pid: int, url: str) -> httpx.Client:
    return httpx.Client(**_settings(url))


def _settings(url: str) -> dict[str, Any]:
    return {
        "proxy": proxy_for(url),
        "trust_env": False,
        "verify": tls_context(url),
        "limits": httpx.Limits(max_connections=None, max_keepalive_connections=MAX_IDLE),
    }


@functools.cache
def tls_context(url: str) -> ssl.SSLContext:
    """Reads SSL_CERT_FILE at the first request to each URL."""
    return ssl.create_default_context()


@functools.cache
def proxy_for(url: str) -> str | None:
    parts = urlsplit(url)
    proxy = (
        None
        if _is_this_host(parts.hostname or "") or proxy_bypass(parts.netloc)
        else getproxies().get(parts.scheme)
    )
    return f"http://{proxy}" if proxy and "://" not in proxy else proxy


def _is_this_host(host: str) -> bool:
    with suppress(OSError):
        host = socket.inet_ntoa(
            socket.inet_aton(host.removeprefix("::ffff:"))
        )  # Expands forms such as 127.1.
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return f".{host}".rstrip(".").endswith(".localhost")
    return address.is_loopback or address.is_unspecified
