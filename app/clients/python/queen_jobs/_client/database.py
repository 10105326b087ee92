"""Runs a statement in the application's own transaction."""

import inspect
import sys
from collections.abc import Mapping
from typing import Any


def execute(target: Any, query: str, values: tuple[object, ...]) -> object:
    """The query has %s for each value. The result of an async target remains to be awaited."""
    if _is_from("asyncpg", target) and hasattr(target, "fetchrow"):
        return target.fetchrow(query % tuple(f"${i + 1}" for i in range(len(values))), *values)
    if _is_from("sqlalchemy", target) and not _is_dbapi(target):
        named = {f"p{i}": value for i, value in enumerate(values)}
        if hasattr(target, "execute"):
            return target.execute(
                sys.modules["sqlalchemy"].text(query % tuple(f"(:{name})" for name in named)), named
            )
    if _is_named_cursor(target):
        target = target.connection  # A named cursor would only declare the statement.
    if hasattr(target, "execute"):
        return target.execute(query, values)
    if hasattr(target, "cursor"):
        with target.cursor() as cursor:
            return cursor.execute(query, values)
    raise TypeError(
        f"tx or add_in_transaction needs a connection, a cursor or a session, not {type(target).__name__}"
    )


def first_value(target: Any, query: str, values: tuple[object, ...]) -> Any:
    """Like `execute`, for a query with one row and one column. For an async target, it returns a coroutine."""
    if _is_named_cursor(target):
        target = target.connection
    if hasattr(target, "cursor") and not hasattr(target, "execute"):
        with target.cursor() as cursor:
            return first_value(cursor, query, values)
    result: Any = execute(target, query, values)

    async def fetch() -> object:
        row = await result
        if hasattr(row, "fetchone"):
            row = row.fetchone()
        return _only_value(await row if inspect.isawaitable(row) else row)

    return (
        fetch()
        if inspect.isawaitable(result)
        else _only_value((target if result is None else result).fetchone())
    )


def _only_value(row: Any) -> object:
    """The application may have chosen dicts or bare values as rows."""
    return (
        next(iter(row.values()))
        if isinstance(row, Mapping)
        else row[0]
        if hasattr(row, "__getitem__")
        else row
    )


def _is_from(package: str, target: object) -> bool:
    return any(kind.__module__.startswith(f"{package}.") for kind in type(target).__mro__)


def _is_named_cursor(target: object) -> bool:
    return hasattr(target, "scrollable") and isinstance(getattr(target, "name", None), str)


def _is_dbapi(target: object) -> bool:
    """SQLAlchemy also wraps the driver's connections and cursors, which take plain SQL."""
    return hasattr(target, "cursor") or hasattr(target, "fetchone")
