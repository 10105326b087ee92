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

from .connections import IDLE_SECONDS, MAX_IDLE, Request, response_of, tls_context

# By process and URL, each with the time of its last answer. The newest is on the right.
_idle: dict[tuple[int, str], deque[tuple[HTTPConnection, float]]] = defaultdict(deque)


async def send(request: Request) -> httpx.Response:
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
        kind = httpx.RemoteProtocolError if isinstance(error, HTTPException) else httpx.ReadError
        raise (httpx.ReadTimeout if isinstance(error, TimeoutError) else kind)(
            str(error)
        ) from error
    if connection.sock and len(idle) < MAX_IDLE:
        idle.append((connection, time.monotonic()))
    else:
        connection.close()
    return response


def _exchange(connection: HTTPConnection, request: Request) -> httpx.Response:
    connection.sock.settimeout(request.seconds)
    with suppress(ConnectionError):  # The server may have refused the body, with an answer.
        connection.request(
            request.method,
            urlsplit(request.url).path + request.path,
            request.content,
            request.headers,
        )
    with connection.getresponse() as answer:
        return response_of(answer.status, answer.getheader, answer.read())


def _connect(request: Request) -> HTTPConnection:
    parts = urlsplit(request.url)
    connection = (
        HTTPSConnection(parts.netloc, timeout=request.seconds, context=tls_context(request.url))
        if parts.scheme == "https"
        else HTTPConnection(parts.netloc, timeout=request.seconds)
    )
    try:
        connection.connect()
    except OSError as error:
        connection.close()
        raise (httpx.ConnectTimeout if isinstance(error, TimeoutError) else httpx.ConnectError)(
            str(error)
        ) from error
    return connection


def _take(idle: deque[tuple[HTTPConnection, float]]) -> HTTPConnection | None:
    while True:
        try:
            connection, since = idle.pop()
        except IndexError:
            return None
        if time.monotonic() - since < IDLE_SECONDS and not _has_ended(connection):
            return connection
        connection.close()


def _has_ended(connection: HTTPConnection) -> bool:
    if not hasattr(select, "poll"):  # On Windows, and under eventlet.
        return bool(select.select([connection.sock], [], [], 0)[0])
    poll = select.poll()
    poll.register(connection.sock, select.POLLIN)
    return bool(poll.poll(0))


def _close(*stacks: deque[tuple[HTTPConnection, float]]) -> None:
    for idle in stacks:
        with suppress(IndexError):
            while True:
                idle.pop()[0].close()


atexit.register(lambda: _close(*_idle.values()))
