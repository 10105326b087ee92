"""Reads cannot join the application's transaction."""

import functools
import inspect
from collections.abc import Callable
from typing import Any, cast

from .._errors import log


def ignoring_tx[Read: Callable[..., Any]](read: Read) -> Read:
    """Makes a plain or async method drop the option `tx`, with a warning."""

    @functools.wraps(read)
    def call(*args: object, tx: object = None, **options: object) -> Any:
        if tx is not None:
            log.warning(
                "Queen warns: %s ignores tx, so it sees only what has been committed", read.__name__
            )
        return read(*args, **options)

    @functools.wraps(read)
    async def call_async(*args: object, **options: object) -> Any:
        return await call(*args, **options)

    return cast(Read, call_async if inspect.iscoroutinefunction(read) else call)
