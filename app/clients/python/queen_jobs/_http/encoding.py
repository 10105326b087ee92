"""How values and names are written in a request."""

import json
from typing import Any
from urllib.parse import quote

_encoder = json.JSONEncoder(allow_nan=False, separators=(",", ":"))


def to_json(value: object) -> str:
    return _encoder.encode(value)


def present(**fields: object) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}


def name_of(given: str | bytes) -> str:
    """Refuses a name that no path could hold. Stores such as Redis return a saved id as bytes."""
    name = given.decode() if isinstance(given, bytes) else given
    if not isinstance(name, str):
        raise TypeError(f"a queue, an id or a key must be a string, not {name!r:.100}")
    if name in ("", ".", ".."):
        raise ValueError('a queue, an id or a key cannot be empty, "." or ".."')
    return name


def path_of(route: str, *names: str) -> str:
    return "/".join([route, *(quote(name_of(name), safe="") for name in names)])
