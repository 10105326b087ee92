"""Frees the jobs that wait for the handlers' event loop, once it has been blocked for a lease."""

import asyncio
import time
from typing import Any

from .._errors import log
from .._execution.attempt import Attempt, Outcome
from .slot import Slot
from .state import State

REASON = "the worker's event loop is blocked"


class BlockedLoop:
    def __init__(self, state: State) -> None:
        self._state = state
        self._task_id = id(None)  # Of what the loop was running at the latest check.
        self._task_since = time.monotonic()

    def check(self) -> None:
        """Must be called regularly, in the request loop."""
        now = time.monotonic()
        task = asyncio.current_task(self._state.handler_loop.loop)
        if id(task) != self._task_id:
            self._task_id = id(task)
            self._task_since = now
        if not self._state.loop_is_stuck():
            return
        # Handlers that block the loop in turn still make progress, so started jobs then stay.
        hangs = now - self._task_since > self._state.lease_seconds
        for slot in self._state.slots:
            if slot.attempt is None or slot.started_at is None:
                slot.interrupt(Outcome("retry"), REASON)
            elif hangs and slot.attempt.uses_handler_loop:
                _free_started(slot, slot.attempt, task)


def _free_started(slot: Slot, attempt: Attempt, blocker: asyncio.Task[Any] | None) -> None:
    if blocker and attempt.owns(blocker):
        slot.has_blocked_loop = True
    if attempt.outcome:  # Only the clean-up after the handler waits for the loop.
        slot.end_with_handler(attempt.outcome)
    elif slot.is_unfinished and not slot.has_blocked_loop:
        log.warning("The job %s is given back, because %s", slot.name, REASON)
        slot.interrupt(Outcome("retry"), REASON)
