"""Warns of jobs that wait in the queue of a task that was renamed or removed."""

import threading
import time
from collections.abc import Collection
from urllib.parse import urlencode

from .._client.callers import Caller
from .._client.memory import Memory
from .._client.queue_calls import count_jobs, list_workers
from .._errors import log
from .._http.broker import Broker, complete
from .._jobs import core_of
from ._queues import Queues
from ._registry import declared
from ._routes import Route

# During a deploy, the previous release still serves such a queue and adds to it. So the check is
# repeated, each time after twice the pause.
FIRST_PAUSE_SECONDS = 30
LONGEST_PAUSE_SECONDS = 3600
QUEUES_PER_PAGE = 1000


def watch_for_stranded_jobs(queues: Queues) -> None:
    """Starts a thread, so that the worker does not wait for its requests."""
    core = core_of(queues.jobs)
    caller = Caller(core.broker.in_background(blocks=True), Memory(), core.group)
    django_queues = [route.queue for route in queues.shared]
    known = {route.name for route in queues.served()}
    # Another backend may have the same broker and the same names in QUEUES.
    known |= {Route(queues.alias, name, path).name for name in django_queues for path in declared}
    threading.Thread(
        target=_watch, args=(caller, django_queues, known), name="queen_jobs", daemon=True
    ).start()


def _watch(caller: Caller, django_queues: list[str], known: Collection[str]) -> None:
    pause = FIRST_PAUSE_SECONDS
    while True:
        for django_queue in django_queues:
            try:
                complete(_check(caller, f"{django_queue}.", known))
            except Exception as error:
                log.info("The worker cannot look for stranded jobs: %s", error)
        time.sleep(pause)
        pause = min(2 * pause, LONGEST_PAUSE_SECONDS)


async def _check(caller: Caller, prefix: str, known: Collection[str]) -> None:
    for queue in await _queues_starting_with(caller.broker, prefix):
        path = queue.removeprefix(prefix)
        is_of_unknown_task = "." in path and queue not in known
        count = await _count_stranded(caller, queue) if is_of_unknown_task else 0
        if count:
            log.warning(
                "Queen warns: no worker serves the queue %r, which has %d waiting jobs; "
                "if you have renamed its task, add %r to that task's former_names",
                queue,
                count,
                path,
            )


async def _queues_starting_with(broker: Broker, prefix: str) -> list[str]:
    names: list[str] = []
    while True:
        query = urlencode({"search": prefix, "limit": QUEUES_PER_PAGE, "offset": len(names)})
        page = (await broker.request("GET", f"resources/queues?{query}"))["queues"]
        names += [queue["name"] for queue in page]
        if len(page) < QUEUES_PER_PAGE:
            return [name for name in names if name.startswith(prefix)]


async def _count_stranded(caller: Caller, queue: str) -> int:
    counts = await count_jobs(caller, queue)
    waiting = counts["scheduled"] + counts["held"] + counts["ready"] + counts["retrying"]
    workers = await list_workers(caller, queue) if waiting else []
    is_served = any(worker["state"] == "working" for worker in workers)
    return 0 if is_served else waiting
