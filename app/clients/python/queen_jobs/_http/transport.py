"""Takes a request through the application's `intercept` to the client, and follows redirects."""

from collections.abc import Generator
from contextlib import closing
from dataclasses import replace
from urllib.parse import urljoin

from . import blocking_client
from .credentials import drop_frames, without_secret
from .messages import HttpRequest, HttpResponse, Intercept, Interception
from .servers import origin_of
lazy from . import async_client  # aiohttp is slow to import, and a blocking producer needs none.

REDIRECTS = (301, 302, 303, 307, 308)
MAX_REDIRECTS = 20
CREDENTIALS = ("authorization", "cookie")


async def send(request: HttpRequest, intercept: Intercept | None, *, blocks: bool) -> HttpResponse:
    """Never suspends if it `blocks`."""
    if intercept is None:
        return await _follow_redirects(request, blocks)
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
                response = await _follow_redirects(request, blocks)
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


async def _follow_redirects(request: HttpRequest, blocks: bool) -> HttpResponse:
    """Only a read follows them."""
    for _ in range(1 + MAX_REDIRECTS):
        response = blocking_client.send(request) if blocks else await async_client.send(request)
        is_redirect = response.status in REDIRECTS and "location" in response.headers
        if not (is_redirect and request.method == "GET"):
            return response
        request = _redirected(request, response.headers["location"])
    raise OSError(f"more than {MAX_REDIRECTS} redirects")


def _redirected(request: HttpRequest, location: str) -> HttpRequest:
    """The token goes only to the same server, which may have moved to HTTPS."""
    url = urljoin(request.url, location)
    if not url.startswith(("http://", "https://")):
        raise OSError("a redirect to a URL that is not HTTP")
    origin = origin_of(request.url)
    headers = dict(request.headers)
    if origin_of(url) not in (origin, origin.replace("http:", "https:", 1)):
        headers = {name: headers[name] for name in headers if name.lower() not in CREDENTIALS}
    return replace(request, url=url, headers=headers)
