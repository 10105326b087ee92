"""Runs a statement in the application's own transaction."""
import sys
from typing import Any, Protocol


class Cursor(Protocol):
    def execute(self, query: Any, values: Any, /) -> object: ...


class Connection(Protocol):
    def cursor(self) -> Any: ...


def execute(target: Any, query: str, values: tuple[object, ...]) -> object:
    """The query has %s for each value. The result of an async target remains to be awaited."""
    if any(kind.__module__.startswith("sqlalchemy.") for kind in type(target).__mro__) and not _is_dbapi(target):
        named = {f"p{i}": value for i, value in enumerate(values)}
        if hasattr(target, "execute"):
            return target.execute(sys.modules["sqlalchemy"].text(query % tuple(f"(:{name})" for name in named)), named)
    if hasattr(target, "scrollable") and isinstance(getattr(target, "name", None), str):
        target = target.connection  # A named cursor would only declare the statement.
    if hasattr(target, "execute"):
        return target.execute(query, values)
    if hasattr(target, "cursor"):
        with target.cursor() as cursor:
            return cursor.execute(query, values)
    raise TypeError(f"add_in_transaction needs a connection, a cursor or a session, not {type(target).__name__}")


def _is_dbapi(target: object) -> bool:
    """SQLAlchemy also wraps the driver's connections and cursors, which take plain SQL."""
    return hasattr(target, "cursor") or hasattr(target, "fetchone")
