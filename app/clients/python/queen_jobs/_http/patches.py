"""Finds out what the application's tracers, wrappers and mocks have done to an HTTP library."""

import sys
from enum import IntEnum
from functools import partial
from types import FunctionType
from typing import Any

Methods = dict[tuple[str, str], list[str]]  # Their names, by module and class.

# A patch of __init__ can give a client its event hooks, auth or transport.
HTTPX_CLIENT = [
    "__init__",
    "send",
    "_send_handling_auth",
    "_send_handling_redirects",
    "_send_single_request",
    "_transport_for_url",
]

# What mocks and tracers replace.
HTTPX: Methods = {
    ("httpx", "Request"): ["__init__"],
    ("httpx", "Client"): HTTPX_CLIENT,
    ("httpx", "HTTPTransport"): ["handle_request"],
    ("httpx", "AsyncClient"): HTTPX_CLIENT,
    ("httpx", "AsyncHTTPTransport"): ["handle_async_request"],
    ("httpcore", "ConnectionPool"): ["handle_request"],
    ("httpcore", "AsyncConnectionPool"): ["handle_async_request"],
}
AIOHTTP: Methods = {
    ("aiohttp", "ClientSession"): ["request", "_request"],
    ("aiohttp", "TCPConnector"): ["_resolve_host"],
}
HTTP_CLIENT: Methods = {("http.client", "HTTPConnection"): ["request", "getresponse"]}

# Where else a patch can give a request its caller's headers.
AIOHTTP_HEADERS: Methods = {
    ("aiohttp", "ClientSession"): ["__init__", "_prepare_headers"],
    ("aiohttp", "ClientRequest"): ["__init__", "update_headers", "send"],
}
HTTP_CLIENT_HEADERS: Methods = {
    ("http.client", kind): ["request", "_send_request", "putrequest", "putheader", "endheaders"]
    for kind in ("HTTPConnection", "HTTPSConnection")
}

TRACERS = ("sentry_sdk.", "opentelemetry.")

# The methods that are known to be no patches, because every request asks. They are listed by
# id, because a proxy equals the function that it wraps.
_originals: dict[int, object] = {}


class Patch(IntEnum):
    NONE = 0
    TRACER = 1  # Sentry's or OpenTelemetry's.
    WRAPPER = 2  # Another one that is made with wrapt. Requests still reach the server.
    MOCK = 3  # Any other patch.


def may_change_requests(*, blocks: bool) -> bool:
    """Whether code of the application sees each request, and so can give it a caller's headers."""
    if patch_of(HTTPX) > Patch.TRACER:
        return True
    direct = patch_of(HTTP_CLIENT if blocks else AIOHTTP)
    if direct is Patch.MOCK:  # Requests go around it.
        return False
    return max(direct, patch_of(HTTP_CLIENT_HEADERS if blocks else AIOHTTP_HEADERS)) > Patch.TRACER


def patch_of(methods: Methods) -> Patch:
    """Returns the strongest patch. A library that is not loaded has none."""
    strongest = Patch.NONE
    for (module, class_name), names in methods.items():
        owner = getattr(sys.modules.get(module), class_name, None)
        if owner is None:
            continue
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
    while wrapper := _wrapper_of(method):
        is_tracer = _module_of(wrapper).startswith(TRACERS)
        patch = max(patch, Patch.TRACER if is_tracer else Patch.WRAPPER)
        method = _wrapped_by(method)
    is_replaced = method is not None and not f"{_module_of(method)}.".startswith(f"{module}.")
    return Patch.MOCK if is_replaced else patch


def _wrapper_of(method: Any) -> object:
    """Returns the function that wraps the method, if wrapt or Sentry has put it there."""
    is_from_wrapt = type(method).__name__.endswith("FunctionWrapper")
    if not is_from_wrapt:
        return method if _module_of(method).startswith("sentry_sdk.") else None
    wrapper = getattr(method, "_self_wrapper", method)
    while isinstance(wrapper, partial):
        wrapper = wrapper.func
    return getattr(wrapper, "__func__", wrapper)


def _wrapped_by(method: Any) -> object:
    """Some of Sentry's wrappers have the original only in their closure."""
    if hasattr(method, "__wrapped__"):
        return method.__wrapped__
    for name, cell in zip(method.__code__.co_freevars, method.__closure__ or (), strict=True):
        if name.startswith(("real_", "old_")):
            return cell.cell_contents
    return None


def _module_of(method: Any) -> str:
    """A wrapper copies the __module__ of the original, but not its globals."""
    return str(method.__globals__.get("__name__")) if type(method) is FunctionType else ""
