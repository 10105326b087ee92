"""The Authorization header. No error or log may show it."""

import asyncio
import base64
import inspect
import re
from collections.abc import Awaitable, Callable
from urllib.parse import unquote_to_bytes

from .threads import in_thread, off_loop

Token = str | Callable[[], str | None | Awaitable[str | None]] | None

MIN_SECRET_LENGTH = 8  # A shorter token, such as "x", also occurs in an answer's own words.
URL_WITH_USER = re.compile(
    r"(?P<scheme>\w+://)(?P<user>[^:/?#]*)(?::(?P<password>[^/?#]*))?@(?P<rest>[^@/]*(?:/.*)?)"
)


class Secret(str):
    """Error trackers and debug pages show the repr of each local variable."""

    def __repr__(self) -> str:
        return "[token]"


def split_url(url: str) -> tuple[str, str | None]:
    """Moves a user and a password into a header, because tracers record each URL."""
    parts = URL_WITH_USER.fullmatch(url)
    if not parts:
        return url, None
    credentials = unquote_to_bytes(f"{parts['user']}:{parts['password'] or ''}")
    authorization = Secret(f"Basic {base64.b64encode(credentials).decode()}")
    return parts["scheme"] + parts["rest"], authorization


async def current_token(
    token: Token, seconds: float, *, blocks: bool, loop: asyncio.AbstractEventLoop | None
) -> Secret:
    """An async function runs in `loop`, if given, because it may use that loop's connections."""
    value: object = token
    if callable(token):
        value = token() if blocks else await _within(seconds, off_loop(token))
    if inspect.isawaitable(value):
        value = await _await_token(value, seconds, blocks=blocks, loop=loop)
    if isinstance(value, bytes):
        value = value.decode(errors="replace")
    return Secret(str(value or "").strip())


def bearer(token: Secret) -> Secret | None:
    fits_header = token.isascii() and token.isprintable()
    if not fits_header:
        raise ValueError("the token has a character that a header cannot hold")
    return Secret(f"Bearer {token}") if token else None


def without_secret(text: str, authorization: str | None) -> str:
    """A proxy's error page may repeat the request's headers."""
    _scheme, _, secret = (authorization or "").partition(" ")
    return text.replace(secret, "[token]") if len(secret) >= MIN_SECRET_LENGTH else text


def drop_frames(error: BaseException | None) -> None:
    """The frames of an HTTP library hold the request's bytes, and so its token."""
    while error and error.__traceback__:
        error.__traceback__ = None
        error = error.__cause__


async def _await_token(
    pending: Awaitable[object],
    seconds: float,
    *,
    blocks: bool,
    loop: asyncio.AbstractEventLoop | None,
) -> object:
    limited = _within(seconds, pending)
    if loop is None:
        return in_thread(lambda: asyncio.run(limited)).result() if blocks else await limited
    future = asyncio.run_coroutine_threadsafe(limited, loop)
    return future.result(seconds) if blocks else await _within(seconds, asyncio.wrap_future(future))


async def _within(seconds: float, call: Awaitable[object]) -> object:
    try:
        return await asyncio.wait_for(call, seconds)
    except TimeoutError:
        raise TimeoutError(f"the token function did not return within {seconds} seconds") from None
