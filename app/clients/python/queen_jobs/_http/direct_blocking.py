"""Blocking requests over http.client, with kept connections that all threads share."""

import atexit
import os
import select
import time
from collections import defaultdict, deque
from contextlib import suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from urllib.parse import urlsplit

import httpx

from .connections import IDLE_SECONDS, MAX_IDLE, Request, Response, response_of, tls_context

# By process and URL, each with the time of its last answer. The newest is on the right.
_idle: dict[tuple[int, str], deque[tuple[HTTPConnection, float]]] = defaultdict(deque)


async def send(request: Request) -> Response:
    """Never suspends."""
    idle = _idle[os.getpid(), request.url]
    connection = _take(idle) or _connect(request)
    try:
        response = _exchange(connection, request)
    except BaseException as error:
        connection.close()
        if not isinstance(error, (OSError, HTTPException)):
            raise
        _close(idle)  # A server closes its idle connections together.
        raise _error_of(error) from error
    is_worth_keeping = connection.sock is not None and len(idle) < MAX_IDLE
    if is_worth_keeping:
        idle.append((connection, time.monotonic()))
    else:
        connection.close()
    return response


def _error_of(error: Exception) -> httpx.RequestError:
    if isinstance(error, TimeoutError):
        return httpx.ReadTimeout(str(error))
    if isinstance(error, HTTPException):
        return httpx.RemoteProtocolError(str(error))
    return httpx.ReadError(str(error))


def _exchange(connection: HTTPConnection, request: Request) -> Response:
    path = urlsplit(request.url).path + request.path
    connection.sock.settimeout(request.seconds)
    with suppress(ConnectionError):  # The server may have refused the body, with an answer.
        connection.request(request.method, path, request.content, request.headers)
    with connection.getresponse() as answer:
        return response_of(answer.status, answer.getheader, answer.read())


def _connect(request: Request) -> HTTPConnection:
    parts = urlsplit(request.url)
    connection: HTTPConnection
    if parts.scheme == "https":
        tls = tls_context(request.url)
        connection = HTTPSConnection(parts.netloc, timeout=request.seconds, context=tls)
    else:
        connection = HTTPConnection(parts.netloc, timeout=request.seconds)
    try:
        connection.connect()
    except OSError as error:
        connection.close()
        kind = httpx.ConnectTimeout if isinstance(error, TimeoutError) else httpx.ConnectError
        raise kind(str(error)) from error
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
