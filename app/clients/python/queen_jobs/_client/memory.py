"""What a client remembers. Anything in it can be learned again from the broker."""

import base64
import hashlib
import json
from collections import OrderedDict
from collections.abc import Hashable
from contextlib import suppress
from typing import Any

MAX_ENTRIES = 10_000
RENEWED_CLAIMS = ("iat", "nbf", "exp", "jti")  # These change when a JWT is renewed.


class Memory[V]:
    """A map of bounded size. When it is full, it drops the entry that was set longest ago.

    Threads share it without a lock, which a fork could leave locked.
    """

    def __init__(
        self, entries: OrderedDict[Hashable, Any] | None = None, path: tuple[str, ...] = ()
    ) -> None:
        self._entries = OrderedDict() if entries is None else entries
        self._path = path

    def __reduce__(self) -> tuple[object, ...]:
        """Threads, tasks and readings of the clock mean nothing in another process."""
        return Memory, ()

    def section(self, name: str) -> Memory[Any]:
        """A section has keys of its own, but shares the bound."""
        return Memory(self._entries, (*self._path, name))

    def section_of_token(self, token: str) -> Memory[Any]:
        """It stays the same when a JWT is renewed."""
        identity = _lasting_claims_of(token) or token
        return self.section(hashlib.sha256(identity.encode()).hexdigest())

    def get(self, key: Hashable) -> V | None:
        return self._entries.get((self._path, key))

    def __setitem__(self, key: Hashable, value: V) -> None:
        self._entries[self._path, key] = value
        with suppress(KeyError):  # Another thread has removed it.
            self._entries.move_to_end((self._path, key))
        if len(self._entries) > MAX_ENTRIES:
            self._entries.popitem(last=False)

    def discard(self, key: Hashable) -> None:
        self._entries.pop((self._path, key), None)


def _lasting_claims_of(token: str) -> str | None:
    """Returns None unless it is a JWT."""
    try:
        _header, encoded, _signature = token.split(".")
        claims = json.loads(base64.urlsafe_b64decode(encoded + "=="))
    except ValueError:
        return None
    if not isinstance(claims, dict):
        return None
    return json.dumps({name: claims[name] for name in claims if name not in RENEWED_CLAIMS})
