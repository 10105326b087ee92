"""Runs a statement in the application's own transaction."""

import inspect
import sys
from collections.abc import Awaitable, Mapping
from contextlib import AbstractContextManager, nullcontext
from typing import Any


def execute(target: Any, query: str, values: tuple[object, ...]) -> object:
    """The query has %s for each value. The result of an async target remains to be awaited."""
    target = _executor_of(target)
    if _is_asyncpg(target):
        placeholders = tuple(f"${i + 1}" for i in range(len(values)))
        return target.fetchrow(query % placeholders, *values)
    if _is_sqlalchemy(target):
        named = {f"p{i}": value for i, value in enumerate(values)}
        placeholders = tuple(f"(:{name})" for name in named)
        return target.execute(sys.modules["sqlalchemy"].text(query % placeholders), named)
    if hasattr(target, "execute"):
        return target.execute(query, values)
    if hasattr(target, "cursor"):
        with target.cursor() as cursor:
            return cursor.execute(query, values)
    raise TypeError(
        "tx or add_in_transaction needs a connection, a cursor, a session "
        f"or an open transaction, not {type(target).__name__}"
    )


def first_value(target: Any, query: str, values: tuple[object, ...]) -> Any:
    """Runs a query with one row and one column. For an async target, it returns a coroutine."""
    with reader_of(target) as reader:
        result: Any = execute(reader, query, values)
        if inspect.isawaitable(result):
            return _await_value(result)
        rows = reader if result is None else result  # A cursor of psycopg 2 returns nothing.
        return _only_value(rows.fetchone())


def reader_of(target: Any) -> AbstractContextManager[Any]:
    """What runs a query, and keeps its rows until the end of the block."""
    target = _executor_of(target)
    needs_cursor = hasattr(target, "cursor") and not hasattr(target, "execute")
    reader: AbstractContextManager[Any] = target.cursor() if needs_cursor else nullcontext(target)
    return reader


async def value_of(row: Any) -> object:
    """Takes a row with one column, or a plain or async result that has one."""
    if hasattr(row, "fetchone"):
        row = row.fetchone()
    if inspect.isawaitable(row):
        row = await row
    return _only_value(row)


def _executor_of(target: Any) -> Any:
    """The connection or session of an object that cannot run a statement itself."""
    if _is_named_cursor(target):
        return target.connection  # The cursor would only declare the statement.

    if _is_transaction_of("sqlalchemy", target):
        executor = target.session if hasattr(target, "session") else target.connection
        is_open = target.is_active
    elif _is_transaction_of("psycopg", target):
        executor = target.connection
        is_open = executor.info.transaction_status.name != "IDLE"
    elif _is_transaction_of("asyncpg", target):
        executor = target._connection  # noqa: SLF001 (asyncpg has no public way to it)
        is_open = executor.is_in_transaction()
    else:
        return target

    # The statement would commit at once, or begin a transaction that nobody commits.
    if not is_open:
        raise RuntimeError("tx is a transaction that has ended or has not begun")
    return executor


async def _await_value(result: Awaitable[Any]) -> object:
    return await value_of(await result)


def _only_value(row: Any) -> object:
    """The application may have chosen dicts or bare values as rows."""
    if isinstance(row, Mapping):
        return next(iter(row.values()))
    return row[0] if hasattr(row, "__getitem__") else row


def _is_asyncpg(target: object) -> bool:
    return _is_from("asyncpg", target) and hasattr(target, "fetchrow")


def _is_sqlalchemy(target: object) -> bool:
    return _is_from("sqlalchemy", target) and not _is_dbapi(target) and hasattr(target, "execute")


def _is_transaction_of(package: str, target: object) -> bool:
    return _is_from(package, target) and type(target).__name__.endswith("Transaction")


def _is_from(package: str, target: object) -> bool:
    return any(kind.__module__.startswith(f"{package}.") for kind in type(target).__mro__)


def _is_named_cursor(target: object) -> bool:
    return hasattr(target, "scrollable") and isinstance(getattr(target, "name", None), str)


def _is_dbapi(target: object) -> bool:
    """SQLAlchemy also wraps the driver's connections and cursors, which take plain SQL."""
    return hasattr(target, "cursor") or hasattr(target, "fetchone")
