"""Finds out what the application's tracers and mocks have done to an HTTP library."""

import functools
import sys
from enum import IntEnum
from types import FunctionType
from typing import Any

Methods = list[tuple[str, str, str]]  # Each has a module, a class and a name.

# What mocks and tracers replace.
HTTPX: Methods = [
    ("httpx", "Client", "send"),
    ("httpx", "Client", "_send_single_request"),
    ("httpx", "Client", "_transport_for_url"),
    ("httpx", "HTTPTransport", "handle_request"),
    ("httpx", "AsyncClient", "send"),
    ("httpx", "AsyncClient", "_send_single_request"),
    ("httpx", "AsyncClient", "_transport_for_url"),
    ("httpx", "AsyncHTTPTransport", "handle_async_request"),
    ("httpcore", "ConnectionPool", "handle_request"),
    ("httpcore", "AsyncConnectionPool", "handle_async_request"),
]
AIOHTTP: Methods = [
    ("aiohttp", "ClientSession", "request"),
    ("aiohttp", "ClientSession", "_request"),
    ("aiohttp", "TCPConnector", "_resolve_host"),
]
HTTP_CLIENT: Methods = [
    ("http.client", "HTTPConnection", "request"),
    ("http.client", "HTTPConnection", "getresponse"),
]


class Patch(IntEnum):
    NONE = 0
    TRACER = 1  # Requests still reach the server.
    MOCK = 2  # Any patch that is not known to be a tracer's.


def patch_of(methods: Methods) -> Patch:
    """Returns the strongest patch. A library that is not loaded has none."""
    strongest = Patch.NONE
    for module, class_name, name in methods:
        owner = getattr(sys.modules.get(module), class_name, None)
        method = getattr(owner, name, None)
        if method is None:
            continue
        is_function = type(method) is FunctionType
        patch = _judge_function(method, module) if is_function else _judge(method, module)
        if patch > strongest:
            strongest = patch
    return strongest


def _judge(method: Any, module: str) -> Patch:
    patch = Patch.NONE
    while _is_tracer(method):
        patch = Patch.TRACER
        method = getattr(method, "__wrapped__", None)
    is_replaced = method is not None and not f"{_module_of(method)}.".startswith(f"{module}.")
    return Patch.MOCK if is_replaced else patch


# Every add asks. Only a function can be a key, because a proxy equals the function that it wraps.
_judge_function = functools.lru_cache(_judge)


def _is_tracer(method: Any) -> bool:
    """OpenTelemetry and most other tracers patch with the package wrapt. Sentry does not."""
    is_from_wrapt = type(method).__name__.endswith("FunctionWrapper")
    return is_from_wrapt or _module_of(method).startswith("sentry_sdk.")


def _module_of(method: Any) -> str:
    """A wrapper copies the __module__ of the original, but not its globals."""
    return str(method.__globals__.get("__name__")) if type(method) is FunctionType else ""
