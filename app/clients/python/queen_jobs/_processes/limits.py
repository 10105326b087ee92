"""Decides when a child has run enough jobs, or has grown too large."""

import os
import resource
import sys
from dataclasses import dataclass

from .._errors import log

MIB = 1 << 20


@dataclass
class Limits:
    jobs: int | None
    memory_mib: int | None

    def are_reached(self, jobs: int) -> bool:
        """Logs the limit that this process has reached after so many jobs."""
        if self.jobs and jobs >= self.jobs:
            log.info("A child process has run %d jobs, and is replaced", jobs)
            return True
        if not self.memory_mib:
            return False
        used_mib = _resident_bytes() / MIB
        if used_mib <= self.memory_mib:
            return False
        log.warning("A child process uses %.0f MiB after job %d, and is replaced", used_mib, jobs)
        return True


def warn_if_out_of_reach(memory_mib: int | None) -> None:
    """Celery's option of the same name takes KiB, so a copied value is 1,024 times too large."""
    if not memory_mib:
        return
    machine_mib = os.sysconf("SC_PHYS_PAGES") * resource.getpagesize() // MIB
    if memory_mib > machine_mib:
        log.warning(
            "--max-memory-per-child %d has no effect, because this machine has only %d MiB. "
            "The option takes MiB, whereas Celery's takes KiB",
            memory_mib,
            machine_mib,
        )


def _resident_bytes() -> int:
    """Without /proc, only the peak is known."""
    try:
        with open("/proc/self/statm", "rb", buffering=0) as sizes:
            return int(sizes.read().split()[1]) * resource.getpagesize()
    except OSError:
        unit = 1 if sys.platform == "darwin" else 1024
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * unit
