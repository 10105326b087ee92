"""How a server is reached: its address, its proxy and the trusted certificates."""

import functools
import ipaddress
import os
import socket
import ssl
from contextlib import suppress
from dataclasses import dataclass, field
from urllib.parse import quote, urlsplit
from urllib.request import getproxies, proxy_bypass

from .credentials import Secret, split_url

IDLE_SECONDS = 4  # Less than most servers keep an idle connection.


@dataclass(frozen=True, slots=True)
class Proxy:
    url: str
    headers: dict[str, str] = field(repr=False)


@functools.cache
def encoded_url(url: str) -> str:
    """Returns the broker's URL as a request holds it. No error quotes it: it may hold a secret."""
    with suppress(ValueError):
        parts = urlsplit(url)
        is_http = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
        if is_http and "@" not in parts.netloc and " " not in parts.netloc:
            name, colon, rest = parts.netloc.partition(":")
            host = name.encode("idna").decode() + colon + rest
            return f"{parts.scheme}://{host}{quote(parts.path, safe="%/:@!$&'()*+,;=")}"
    raise ValueError(
        "Queen's URL is not valid; write it as http://host:port, and percent-encode any password"
    )


def origin_of(url: str) -> str:
    """Returns the scheme, host and port of a request's URL."""
    return "/".join(url.split("/", 3)[:3])


def tls_context(origin: str) -> ssl.SSLContext:
    """Reads SSL_CERT_FILE at the first request to each server."""
    return _tls_context_of_process(os.getpid(), origin)


@functools.cache
def _tls_context_of_process(pid: int, origin: str) -> ssl.SSLContext:
    """gevent may patch ssl after a fork, and its sockets do not work with an older context."""
    return ssl.create_default_context()


@functools.cache
def proxy_for(origin: str) -> Proxy | None:
    """Reads http_proxy, https_proxy and no_proxy at the first request to each server."""
    parts = urlsplit(origin)
    is_exempt = _is_this_host(parts.hostname or "") or proxy_bypass(parts.netloc)
    given = Secret("" if is_exempt else getproxies().get(parts.scheme, ""))
    if not given:
        return None
    # http.client cannot put TLS inside TLS.
    proxy = _read_proxy(given, ["http"] if parts.scheme == "https" else ["http", "https"])
    if proxy is None:
        raise ValueError(
            f"{parts.scheme}_proxy is not valid; write it as http://host:port and percent-encode "
            "any password, or name Queen's host in no_proxy"
        )
    return proxy


def _read_proxy(given: str, schemes: list[str]) -> Proxy | None:
    """Raises no error, whose text or local variables would show the password."""
    url, authorization = split_url(given if "://" in given else f"http://{given}")
    with suppress(ValueError):
        parts = urlsplit(url)
        if parts.scheme in schemes and parts.hostname and parts.port != 0 and "@" not in url:
            return Proxy(url, {"Proxy-Authorization": authorization} if authorization else {})
    return None


def _is_this_host(host: str) -> bool:
    with suppress(OSError):  # Expands forms such as 127.1.
        host = socket.inet_ntoa(socket.inet_aton(host.removeprefix("::ffff:")))
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return f".{host}".rstrip(".").endswith(".localhost")
    return address.is_loopback or address.is_unspecified
