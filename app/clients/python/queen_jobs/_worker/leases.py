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
        self._broker, self._seconds, self._slots, self._spawn = broker, seconds, slots, spawn
        self.unlogged_losses = 0

    def are_sound(self) -> bool:
        return not any(slot.lease.failing for slot in self._slots.copy())

    async def renew_for_ever(self) -> None:
        while True:
            await asyncio.sleep(self._seconds / RENEWALS_PER_LEASE)
            for lease in {slot.lease for slot in self._slots}:
                self._spawn(self._renew(lease))

    def check(self, slot: Slot) -> None:
        """Notices a progress report that the broker has refused, and a deadline that has passed without a word from it."""
        if slot.lost:
            return
        if slot.attempt and slot.attempt.stop_reason == LEASE_LOST:
            self._lose(slot, refused=True)
        elif time.monotonic() >= slot.lease.deadline:
            slot.lease.failing = True
            if slot.is_unfinished:
                self._lose(slot, refused=False)

    async def _renew(self, lease: Lease) -> None:
        sent_at = time.monotonic()
        try:
            answer = await self._broker.request(
                "POST", f"{path_of('lease', lease.id)}/extend", {"seconds": self._seconds}
            )
            renewed = answer["success"]
        except Exception as error:
            lease.failing |= (
                lease.deadline <= sent_at + self._seconds
            )  # A later renewal may have overtaken it.
            return log.warning("The worker cannot renew a lease, and will try again: %s", error)
        lease.failing = False
        if renewed:
            lease.deadline = max(lease.deadline, sent_at + self._seconds)
        for slot in self._slots:
            if slot.lease is lease and slot.is_unfinished and not slot.lost:
                is_job = "jobs" in answer and slot.message["partition"] == "Default"
                if not renewed or (is_job and slot.message["partitionId"] not in answer["jobs"]):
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
        with suppress(Exception):
            cancelled = (
                refused and (await read_job(self._broker, slot.message))["state"] == "cancelled"
            )
        self.unlogged_losses -= 1
        if not cancelled:
            log.warning(
                "The job %s of %s has lost its lease, and may run again elsewhere",
                slot.message["transactionId"],
                slot.message["queue"],
            )
