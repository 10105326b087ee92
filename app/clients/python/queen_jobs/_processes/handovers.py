"""Notices the calls of asyncio.run_coroutine_threadsafe, for which asyncio has no hook.

A patch of that function would miss the modules that have imported it by name.
"""

import asyncio
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

CALLBACK = "run_coroutine_threadsafe.<locals>.callback"  # Its closure has the future.


def watch_handovers(
    loop: asyncio.AbstractEventLoop, on_handover: Callable[[Future[Any]], None]
) -> None:
    """`on_handover` gets the call's future, in the caller's thread and before the caller does."""
    schedule = loop.call_soon_threadsafe

    def watched(callback: Any, *args: Any, **options: Any) -> asyncio.Handle:
        if getattr(callback, "__qualname__", None) == CALLBACK:
            for cell in callback.__closure__:
                if isinstance(cell.cell_contents, Future):
                    on_handover(cell.cell_contents)
        return schedule(callback, *args, **options)

    loop.call_soon_threadsafe = watched  # type: ignore[assignment]
