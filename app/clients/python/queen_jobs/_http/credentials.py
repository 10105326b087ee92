"""The Authorization header. No error or log may show it."""

import asyncio
import base64
import inspect
import re
from collections.abc import Awaitable, Callable
from urllib.parse import unquote_to_bytes

from .threads import in_thread, off_loop

Token = str | Callable[[], str | None | Awaitable[str | None]] | None


def split_url(url: str) -> tuple[str, str | None]:
    """Moves a user and a password into a header, because httpx logs each URL."""
    if parts := re.fullmatch(r"(\w+://)([^:/?#]*)(?::([^/?#]*))?@([^@/]*(?:/.*)?)", url):
        return parts[1] + parts[4], "Basic " + base64.b64encode(
            unquote_to_bytes(f"{parts[2]}:{parts[3] or ''}")
        ).decode()
    return url, None


async def bearer(
    token: Token, seconds: float, *, blocks: bool, loop: asyncio.AbstractEventLoop | None
) -> str | None:
    """An async function runs in `loop`, if given, because it may use that loop's connections."""
    value: object = token
    if callable(token):
        value = token() if blocks else await _within(seconds, off_loop(token))
    if inspect.isawaitable(value):
        rest = _within(seconds, value)
        if loop:
            future = asyncio.run_coroutine_threadsafe(rest, loop)
            value = (
                future.result(seconds)
                if blocks
                else await _within(seconds, asyncio.wrap_future(future))
            )
        else:
            value = in_thread(lambda: asyncio.run(rest)).result() if blocks else await rest
    text = (
        value.decode(errors="replace") if isinstance(value, bytes) else str(value or "")
    ).strip()
    if not (text.isascii() and text.isprintable()):
        raise ValueError("the token has a character that a header cannot hold")
    return f"Bearer {text}" if text else None


def without_secret(text: str, authorization: str | None) -> str:
    """A proxy's error page may repeat the header. A very short token could match ordinary words."""
    secret = (authorization or "").partition(" ")[2]
    return text.replace(secret, "[token]") if len(secret) >= 8 else text


async def _within(seconds: float, call: Awaitable[object]) -> object:
    try:
        return await asyncio.wait_for(call, seconds)
    except asyncio.TimeoutError:
        raise TimeoutError(f"the token function did not return within {seconds} seconds") from None
