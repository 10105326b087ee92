"""Reaps the orphans that a worker inherits as process 1, as in a container without an init."""

import os
import sys
import time
from collections.abc import Container
from contextlib import suppress

CLAIM_SECONDS = 10


class Orphans:
    """Leaves the status of the worker's own subprocesses to whoever has started them.

    Those are its children, and what a hook or a token function starts in the worker's session.
    The kernel shows only one zombie at a time, so even these are reaped after CLAIM_SECONDS.
    """

    def __init__(self) -> None:
        self._unclaimed: int | None = None
        self._deadline = 0.0

    def reap(self, children: Container[int]) -> None:
        if sys.platform != "linux" or os.getpid() != 1:
            return
        with suppress(ChildProcessError, ProcessLookupError):  # Another thread has reaped it.
            while zombie := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                pid = zombie.si_pid
                may_have_owner = pid in children or os.getsid(pid) == os.getsid(0)
                if may_have_owner and not self._is_overdue(pid):
                    return
                os.waitpid(pid, os.WNOHANG)

    def _is_overdue(self, pid: int) -> bool:
        if pid != self._unclaimed:
            self._unclaimed = pid
            self._deadline = time.monotonic() + CLAIM_SECONDS
        return time.monotonic() > self._deadline
