"""The httpx clients, which all instances share. Connections survive neither a fork nor their event loop."""
import asyncio
import functools
import ipaddress
import os
import socket
import ssl
from collections.abc import AsyncIterator
from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass
from weakref import WeakSet

import httpx


class _LoopClient(httpx.AsyncClient):
    def __init__(self, url: str, lifetime: AsyncIterator[None]) -> None:
        super().__init__(**_settings(url), event_hooks={"response": [self._note_socket]})
        self.lifetime = lifetime
        self.sockets: WeakSet[socket.socket] = WeakSet()

    async def _note_socket(self, response: httpx.Response) -> None:
        with suppress(KeyError, AttributeError):  # uvloop closes its sockets itself, and a mock has none.
            self.sockets.add(response.extensions["network_stream"].get_extra_info("socket")._sock)


_async_clients: dict[tuple[asyncio.AbstractEventLoop, str], _LoopClient] = {}


def blocking_client(url: str) -> httpx.Client:
    return _client_of_process(os.getpid(), url)


async def async_client(url: str) -> httpx.AsyncClient:
    key = asyncio.get_running_loop(), url

    async def lifetime() -> AsyncIterator[None]:
        """An event loop closes its suspended generators when it shuts down."""
        try:
            yield
        finally:
            if client := _async_clients.pop(key, None):
                await client.aclose()

    if key not in _async_clients:
        _drop_clients_of_closed_loops()
        _async_clients[key] = _LoopClient(url, lifetime())
        await anext(_async_clients[key].lifetime)
    return _async_clients[key]


def _drop_clients_of_closed_loops() -> None:
    """A bare loop.close() ends no generator, and after it asyncio has no way to close a connection."""
    for key in list(_async_clients):
        if key[0].is_closed() and (client := _async_clients.pop(key, None)):
            for each in client.sockets:
                each.close()


@functools.cache
def _client_of_process(pid: int, url: str) -> httpx.Client:
    return httpx.Client(**_settings(url))


@functools.cache
def _settings(url: str) -> dict[str, Any]:
    parts = urlsplit(url)
    proxy = None if _is_this_host(parts.hostname or "") or proxy_bypass(parts.netloc) else getproxies().get(parts.scheme)
    return {"proxy": f"http://{proxy}" if proxy and "://" not in proxy else proxy, "trust_env": False,
            "verify": ssl.create_default_context(), "limits": httpx.Limits(max_connections=None, max_keepalive_connections=20)}


def _is_this_host(host: str) -> bool:
    with suppress(OSError):
        host = socket.inet_ntoa(socket.inet_aton(host.removeprefix("::ffff:")))  # Expands forms such as 127.1.
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return f".{host}".rstrip(".").endswith(".localhost")
    return address.is_loopback or address.is_unspecified
