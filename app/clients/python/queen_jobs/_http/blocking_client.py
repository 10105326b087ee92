"""Blocking requests over http.client, with kept connections that all threads share."""

import atexit
import os
import select
import time
from collections import defaultdict, deque
from contextlib import suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from urllib.parse import urlsplit

from .messages import HangUp, HttpRequest, HttpResponse, NoConnection, response_of, upload_seconds
from .servers import IDLE_SECONDS, origin_of, proxy_for, tls_context

MAX_IDLE = 20

# By process and origin, each with the time of its last answer. The newest is on the right.
_idle: dict[tuple[int, str], deque[tuple[HTTPConnection, float]]] = defaultdict(deque)


def send(request: HttpRequest) -> HttpResponse:
    origin = origin_of(request.url)
    idle = _idle[os.getpid(), origin]
    connection = _take(idle) or _connect(origin, request.seconds)
    try:
        response = _exchange(connection, origin, request)
    except BaseException as error:
        connection.close()
        if not isinstance(error, (OSError, HTTPException)):
            raise
        _close(idle)  # A server closes its idle connections together.
        if isinstance(error, TimeoutError):
            raise
        raise HangUp(str(error)) from error
    is_worth_keeping = connection.sock is not None and len(idle) < MAX_IDLE
    if is_worth_keeping:
        idle.append((connection, time.monotonic()))
    else:
        connection.close()
    return response


def _exchange(connection: HTTPConnection, origin: str, request: HttpRequest) -> HttpResponse:
    proxy = proxy_for(origin)
    if proxy and origin.startswith("http:"):
        target, headers = request.url, request.headers | proxy.headers
    else:
        target, headers = request.url.removeprefix(origin), request.headers
    connection.sock.settimeout(upload_seconds(request))
    with suppress(ConnectionError):  # The server may have refused the body, with an answer.
        connection.request(request.method, target, request.content, headers)
    connection.sock.settimeout(request.seconds)
    with connection.getresponse() as answer:
        return response_of(answer.status, answer.headers.raw_items(), answer.read())


def _connect(origin: str, seconds: float) -> HTTPConnection:
    server = urlsplit(origin)
    proxy = proxy_for(origin)
    peer = urlsplit(proxy.url) if proxy else server
    connection: HTTPConnection
    if "https" in (server.scheme, peer.scheme):
        address = peer.netloc if peer.port or peer.scheme == "https" else f"{peer.netloc}:80"
        connection = HTTPSConnection(address, timeout=seconds, context=tls_context(origin))
    else:
        connection = HTTPConnection(peer.netloc, timeout=seconds)
    if proxy and server.scheme == "https":
        connection.set_tunnel(server.netloc, headers=proxy.headers)
    try:
        connection.connect()
    except (OSError, HTTPException) as error:
        connection.close()
        raise NoConnection(str(error)) from error
    return connection


def _take(idle: deque[tuple[HTTPConnection, float]]) -> HTTPConnection | None:
    while True:
        try:
            connection, since = idle.pop()
        except IndexError:
            return None
        is_usable = time.monotonic() - since < IDLE_SECONDS and not _has_ended(connection)
        if is_usable:
            return connection
        connection.close()


def _has_ended(connection: HTTPConnection) -> bool:
    if not hasattr(select, "poll"):  # On Windows, and under eventlet.
        readable, _, _ = select.select([connection.sock], [], [], 0)
        return bool(readable)
    poll = select.poll()
    poll.register(connection.sock, select.POLLIN)
    return bool(poll.poll(0))


def _close(*stacks: deque[tuple[HTTPConnection, float]]) -> None:
    for idle in stacks:
        with suppress(IndexError):
            while True:
                connection, _ = idle.pop()
                connection.close()


atexit.register(lambda: _close(*_idle.values()))
