"""Finds out what the application's tracers and mocks have done to an HTTP library."""

import sys
from enum import IntEnum
from types import FunctionType
from typing import Any

Methods = dict[tuple[str, str], list[str]]  # Their names, by module and class.

# What mocks and tracers replace.
HTTPX: Methods = {
    ("httpx", "Client"): ["send", "_send_single_request", "_transport_for_url"],
    ("httpx", "HTTPTransport"): ["handle_request"],
    ("httpx", "AsyncClient"): ["send", "_send_single_request", "_transport_for_url"],
    ("httpx", "AsyncHTTPTransport"): ["handle_async_request"],
    ("httpcore", "ConnectionPool"): ["handle_request"],
    ("httpcore", "AsyncConnectionPool"): ["handle_async_request"],
}
AIOHTTP: Methods = {
    ("aiohttp", "ClientSession"): ["request", "_request"],
    ("aiohttp", "TCPConnector"): ["_resolve_host"],
}
HTTP_CLIENT: Methods = {("http.client", "HTTPConnection"): ["request", "getresponse"]}

# The methods that are known to be no patches, because every add asks. They are listed by id,
# because a proxy equals the function that it wraps.
_originals: dict[int, object] = {}


class Patch(IntEnum):
    NONE = 0
    TRACER = 1  # Requests still reach the server.
    MOCK = 2  # Any patch that is not known to be a tracer's.


def patch_of(methods: Methods) -> Patch:
    """Returns the strongest patch. A library that is not loaded has none."""
    strongest = Patch.NONE
    for (module, class_name), names in methods.items():
        owner = getattr(sys.modules.get(module), class_name, None)
        for name in names:
            method = getattr(owner, name, None)
            if id(method) not in _originals:
                patch = _judge(method, module)
                if patch is Patch.NONE:
                    _originals[id(method)] = method
                strongest = max(strongest, patch)
    return strongest


def _judge(method: Any, module: str) -> Patch:
    patch = Patch.NONE
    while _is_tracer(method):
        patch = Patch.TRACER
        method = getattr(method, "__wrapped__", None)
    is_replaced = method is not None and not f"{_module_of(method)}.".startswith(f"{module}.")
    return Patch.MOCK if is_replaced else patch


def _is_tracer(method: Any) -> bool:
    """OpenTelemetry and most other tracers patch with the package wrapt. Sentry does not."""
    is_from_wrapt = type(method).__name__.endswith("FunctionWrapper")
    return is_from_wrapt or _module_of(method).startswith("sentry_sdk.")


def _module_of(method: Any) -> str:
    """A wrapper copies the __module__ of the original, but not its globals."""
    return str(method.__globals__.get("__name__")) if type(method) is FunctionType else ""
