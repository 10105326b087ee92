"""Renews a worker's leases, and stops the jobs that have lost theirs."""

import asyncio
import time
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Any

from .._client.queues import read_job
from .._errors import log
from .._execution.attempt import LEASE_LOST
from .._http.broker import Broker
from .._http.encoding import path_of
from .slot import Lease, Slot

RENEWALS_PER_LEASE = 6  # A renewal also finds cancelled jobs.


class Leases:
    def __init__(
        self,
        broker: Broker,
        seconds: int,
        slots: set[Slot],
        spawn: Callable[[Coroutine[Any, Any, None]], object],
    ) -> None:
        self._broker = broker
        self._seconds = seconds
        self._slots = slots
        self._spawn = spawn
        self.unlogged_losses = 0

    def are_sound(self) -> bool:
        return not any(slot.lease.failing for slot in self._slots.copy())

    async def renew_for_ever(self) -> None:
        while True:
            await asyncio.sleep(self._seconds / RENEWALS_PER_LEASE)
            for lease in {slot.lease for slot in self._slots}:
                self._spawn(self._renew(lease))

    def check(self, slot: Slot) -> None:
        """Notices a refused progress report, and a deadline that has passed without a renewal."""
        if slot.lost:
            return
        if slot.attempt and slot.attempt.stop_reason == LEASE_LOST:
            self._lose(slot, refused=True)
        elif time.monotonic() >= slot.lease.deadline:
            slot.lease.failing = True
            if slot.is_unfinished:
                self._lose(slot, refused=False)

    async def _renew(self, lease: Lease) -> None:
        new_deadline = time.monotonic() + self._seconds
        try:
            path = f"{path_of('lease', lease.id)}/extend"
            answer = await self._broker.request("POST", path, {"seconds": self._seconds})
            renewed = answer["success"]
        except Exception as error:
            was_overtaken = lease.deadline > new_deadline  # By a later renewal.
            if not was_overtaken:
                lease.failing = True
            log.warning("The worker cannot renew a lease, and will try again: %s", error)
            return
        lease.failing = False
        if renewed:
            lease.deadline = max(lease.deadline, new_deadline)
        for slot in self._slots:
            needs_lease = slot.lease is lease and slot.is_unfinished and not slot.lost
            if needs_lease and not _is_renewed(slot, answer):
                self._lose(slot, refused=True)

    def _lose(self, slot: Slot, *, refused: bool) -> None:
        slot.lost = True
        if slot.attempt:
            slot.attempt.stop(LEASE_LOST)
        else:
            slot.give_back()
        self.unlogged_losses += 1
        self._spawn(self._log_loss(slot, refused))

    async def _log_loss(self, slot: Slot, refused: bool) -> None:
        """The broker also refuses the lease of a cancelled job, which is no trouble."""
        cancelled = False
        if refused:
            with suppress(Exception):
                job = await read_job(self._broker, slot.message)
                cancelled = job["state"] == "cancelled"
        self.unlogged_losses -= 1
        if not cancelled:
            log.warning("The job %s has lost its lease, and may run again elsewhere", slot.name)


def _is_renewed(slot: Slot, answer: dict[str, Any]) -> bool:
    """The answer lists the jobs that the lease still has, but no messages of named partitions."""
    if not answer["success"]:
        return False
    would_be_listed = "jobs" in answer and slot.message["partition"] == "Default"
    return not would_be_listed or slot.message["partitionId"] in answer["jobs"]
