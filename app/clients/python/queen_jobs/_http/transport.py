"""Takes a request through the application's `intercept` to the client."""

from collections.abc import Generator
from contextlib import closing
from dataclasses import replace

from . import blocking_client
from .credentials import drop_frames, without_secret
from .messages import HttpRequest, HttpResponse, Intercept, Interception
lazy from . import async_client  # aiohttp is slow to import, and a blocking producer needs none.


async def send(request: HttpRequest, intercept: Intercept | None, *, blocks: bool) -> HttpResponse:
    """Never suspends if it `blocks`."""
    if intercept is None:
        return await _exchange(request, blocks)
    # A repeat must not see the changes to the first request.
    outcome = intercept(replace(request, headers=dict(request.headers)))
    if isinstance(outcome, Generator):
        with closing(outcome):
            response = await _serve(outcome, blocks)
    else:
        response = outcome
    if not isinstance(response, HttpResponse):
        raise TypeError("intercept must yield the request, or return an HttpResponse")
    return response


async def _serve(interception: Interception, blocks: bool) -> HttpResponse | None:
    """Sends each request that it yields. Returns what it returns, or else the last answer."""
    response = None
    try:
        request = next(interception)
        while True:
            if not isinstance(request, HttpRequest):
                raise TypeError("intercept must yield an HttpRequest")
            try:
                response = await _exchange(request, blocks)
            except OSError as error:
                response = None
                drop_frames(error)
                request = interception.throw(error)
            else:
                _hide_token(response, request)
                request = interception.send(response)
    except StopIteration as end:
        returned: HttpResponse | None = end.value
        return returned or response


def _hide_token(response: HttpResponse, request: HttpRequest) -> None:
    """An error page may repeat a token that `intercept` has set, which the caller does not know."""
    for name, value in request.headers.items():
        if name.lower() == "authorization" and response.status >= 300:
            text = response.content.decode("latin-1")  # Any bytes survive this.
            response.content = without_secret(text, value).encode("latin-1")


async def _exchange(request: HttpRequest, blocks: bool) -> HttpResponse:
    return blocking_client.send(request) if blocks else await async_client.send(request)
