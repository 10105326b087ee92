"""A renamed task has a queue for each of its names. Its own comes first in `names`."""

import re
from collections import Counter
from typing import Any, cast

from .._client.callers import Caller
from .._client.queue_calls import count_jobs, list_jobs
from .._http.encoding import name_of
from .._task_types import TaskCounts

DEFAULT_PAGE_SIZE = 50  # The broker's.
# The `after` of a page in a former queue: that queue's index, and the broker's position.
FORMER_POSITION = re.compile(r"former(\d+):(.*)", re.DOTALL)


def names_of(name: str, former_names: object) -> list[str]:
    """Checks the option `former_names`, and returns all names of the task."""
    if not isinstance(former_names, list | tuple) or not all(
        isinstance(each, str) for each in former_names
    ):
        raise TypeError("former_names must be a list of strings")
    return list(dict.fromkeys([name, *map(name_of, former_names)]))


async def list_all_jobs(
    caller: Caller, names: list[str], state: str | None, limit: int | None, after: str | None
) -> tuple[list[dict[str, Any]], str | None]:
    """Lists the queues one after another. Returns the jobs, and the next page's `after`."""
    former = FORMER_POSITION.fullmatch(str(after))
    first, position = (int(former[1]), former[2] or None) if former else (0, after)
    room = limit
    jobs: list[dict[str, Any]] = []
    for index in range(first, len(names)):
        is_full = jobs and room == 0
        if is_full:
            return jobs, _after_of(index, "")

        page = await list_jobs(caller, names[index], state=state, limit=room, after=position)
        jobs += [{**job, "queue": names[index]} for job in page["jobs"]]
        if page["nextAfter"]:
            return jobs, _after_of(index, page["nextAfter"])
        position = None
        room = (DEFAULT_PAGE_SIZE if room is None else int(room)) - len(page["jobs"])
    return jobs, None


def _after_of(index: int, position: str) -> str:
    return f"former{index}:{position}" if index else position


async def count_all_jobs(caller: Caller, names: list[str]) -> TaskCounts:
    total: Counter[str] = Counter()
    for name in names:
        total.update(cast("dict[str, int]", await count_jobs(caller, name)))
    return cast(TaskCounts, dict(total))
