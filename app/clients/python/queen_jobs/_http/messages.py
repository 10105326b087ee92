"""A request, its answer, and the ways in which there may be none."""

import gzip
import zlib
from collections.abc import Callable, Generator, Iterable
from dataclasses import dataclass, field
from email.message import Message

SLOWEST_UPLOAD_BYTES = 1 << 20  # A request may take its time limit again for each such part.


@dataclass(slots=True, repr=False)  # The headers hold the token.
class HttpRequest:
    """A request to the broker. The function `intercept` may change it.

    Attributes:
        url: The whole URL, percent-encoded.
        seconds: The time limit.
    """

    method: str
    url: str
    headers: dict[str, str]
    content: bytes | None
    seconds: float


@dataclass(slots=True, repr=False)  # A proxy's error page may repeat the token.
class HttpResponse:
    """The broker's answer, or one that the function `intercept` gives in its place.

    Attributes:
        headers: Their names are in lower case.
    """

    status: int
    content: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


type Interception = Generator[HttpRequest, HttpResponse, HttpResponse | None]
type Intercept = Callable[[HttpRequest], HttpResponse | Interception]


class NoConnection(ConnectionError):
    """The request was not sent."""


class HangUp(ConnectionError):
    """The connection ended without an answer. The server may have read the request."""


def upload_seconds(request: HttpRequest) -> float:
    return request.seconds * (1 + len(request.content or b"") // SLOWEST_UPLOAD_BYTES)


def response_of(status: int, fields: Iterable[tuple[str, str]], content: bytes) -> HttpResponse:
    """`content` is as it has arrived. A gateway may compress it without being asked."""
    headers: dict[str, str] = {}
    for name, value in fields:
        key = name.lower()
        headers[key] = f"{headers[key]}, {value}" if key in headers else value
    if content and headers.get("content-encoding") == "gzip":
        try:
            content = gzip.decompress(content)
        except (EOFError, zlib.error) as error:
            raise OSError(f"the compressed answer is damaged: {error}") from None
    return HttpResponse(status, content, headers)


def text_of(response: HttpResponse) -> str:
    """A proxy's error page may have any character set."""
    message = Message()
    message["Content-Type"] = response.headers.get("content-type", "")
    try:
        return response.content.decode(message.get_content_charset("utf-8"), errors="replace")
    except LookupError:
        return response.content.decode(errors="replace")
