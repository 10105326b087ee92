"""Lets an SQLite connection follow the event loop that opened it from thread to thread.

sqlite3 refuses any other thread, to prevent concurrent use. A loop runs in one thread at a time.
"""

import asyncio
import functools
from typing import Any

CHECK_POSITION = 4  # Of check_same_thread among the arguments of `connect`.


def let_connections_follow(loop: asyncio.AbstractEventLoop) -> None:
    """Connections that are opened outside the loop keep their check."""
    try:
        import sqlite3
    except ImportError:  # Python can be built without it.
        return

    def following(connect: Any) -> Any:
        @functools.wraps(connect)
        def call(*args: object, **options: object) -> object:
            if asyncio._get_running_loop() is loop and len(args) <= CHECK_POSITION:  # noqa: SLF001
                options.setdefault("check_same_thread", False)
            return connect(*args, **options)

        return call

    sqlite3.connect = following(sqlite3.connect)
    sqlite3.dbapi2.connect = following(sqlite3.dbapi2.connect)
