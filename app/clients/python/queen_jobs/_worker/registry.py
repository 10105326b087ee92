"""The workers that run in this process, so that a client can report their health."""

import os
from collections.abc import Callable

from .._client.core import Core
from .work_options import QueueWork, WorkOptions
from .worker import Worker

# The process id and client of each worker. A copy or a fork of a client has no workers.
_owners: dict[Worker, tuple[int, object]] = {}


async def run_worker(
    client: object,
    core: Core,
    records: list[QueueWork],
    options: WorkOptions,
    stop_requests: Callable[[], int],
) -> None:
    if core.is_fake:
        raise RuntimeError("FakeJobs has no worker; call run(handlers)")
    worker = Worker(core.broker, core.group, records, options, stop_requests)
    _owners[worker] = os.getpid(), client
    try:
        await worker.work()
    finally:
        del _owners[worker]


def has_healthy_workers(client: object) -> bool:
    """Whether the client has workers, and all are healthy."""
    owners = _owners.copy()  # Another thread may start or end a worker.
    workers = [worker for worker, owner in owners.items() if owner == (os.getpid(), client)]
    return bool(workers) and all(worker.healthy() for worker in workers)
