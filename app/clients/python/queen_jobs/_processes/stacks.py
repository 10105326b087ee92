"""Describes where a running job is, for the error of its timeout."""

import asyncio
import sys
import traceback
from itertools import dropwhile, takewhile
from types import FrameType
from typing import Any

MAX_STACK_LENGTH = 3500  # The rest of the error must also fit into what the broker stores.


def stack_of_thread(ident: int) -> str:
    innermost = sys._current_frames().get(ident)  # noqa: SLF001
    return stack_of_frame(innermost) if innermost else ""  # gevent's threads are not listed.


def stack_of_frame(innermost: FrameType) -> str:
    frames = [frame for frame, _ in traceback.walk_stack(innermost)]
    inside_attempt = takewhile(lambda frame: not _is_in(frame, "queen_jobs._execution."), frames)
    return _format(list(inside_attempt)[::-1])


def stack_of_task(task: asyncio.Task[Any]) -> str:
    """Task.get_stack would return only the outermost coroutine."""
    frames = []
    awaited: Any = task.get_coro()
    while frame := getattr(awaited, "cr_frame", None):
        frames.append(frame)
        awaited = awaited.cr_await
    return _format(frames)


def _is_in(frame: FrameType, module: str) -> bool:
    return str(frame.f_globals.get("__name__")).startswith(module)


def _format(frames: list[FrameType]) -> str:
    """Leaves out the package's frames before the job's, and its signal handler after them."""
    from_job = dropwhile(lambda frame: _is_in(frame, "queen_jobs."), frames)
    shown = takewhile(lambda frame: not _is_in(frame, f"{__package__}.interrupts"), from_job)
    entries = traceback.StackSummary.extract((frame, frame.f_lineno) for frame in shown).format()
    if not entries:
        return ""
    text = "".join(entries)
    if len(text) > MAX_STACK_LENGTH:
        start, _, _ = text[: MAX_STACK_LENGTH // 2].rpartition("\n")
        _, _, end = text[-MAX_STACK_LENGTH // 2 :].partition("\n")
        text = f"{start}\n  ...\n{end}"
    return f"Stack (most recent call last):\n{text}"
