"""Answers each Run of contest.mjs with a Python library's figure, as contestant.mjs does for Node."""

import asyncio
import json
import statistics
import sys
import time
from collections.abc import Callable

import uvloop
from systems import SYSTEMS, Run, execute


async def until(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(60):
        while not condition():
            await asyncio.sleep(0.01)


async def rate_of(run: Run, count: Callable[[], int]) -> float:
    async def during(seconds: float, share: float) -> float:
        began, before = time.monotonic(), count()
        while time.monotonic() < began + seconds and not 0 < share * run["backlog"] <= count():
            await asyncio.sleep(0.01)
        return (count() - before) / (time.monotonic() - began)

    await until(count)
    await during(run["warmupSeconds"], 0.2)
    return await during(run["seconds"], 0.95)


async def measure_rate(run: Run) -> float:
    added = 0
    ended: set[int] = set()

    async def handle(n: int) -> None:
        if run.get("handlerMs"):
            await asyncio.sleep(run["handlerMs"] / 1000)
        ended.add(n)

    async def call() -> None:
        nonlocal added
        while not rate.done():
            await system.add(added)
            added += 1

    async with SYSTEMS[run["system"]](run, handle) as system, asyncio.TaskGroup() as tasks:
        if "callers" in run:
            rate = tasks.create_task(rate_of(run, lambda: added))
            await asyncio.gather(*(call() for _ in range(run["callers"])))
        else:
            for first in range(0, run["backlog"], 5000):
                await system.add_many(range(first, min(first + 5000, run["backlog"])))
            await execute(system.database, "analyze")
            rate = tasks.create_task(rate_of(run, ended.__len__))
        stop = asyncio.Event()
        tasks.create_task(system.work(run.get("slots", 10), stop))
        await asyncio.gather(rate, until(ended.__len__))
        stop.set()
    return rate.result()


async def measure_wait(run: Run) -> float:
    """The median wait in ms."""
    added_at: dict[int, float] = {}
    started_at: dict[int, float] = {}

    async def handle(n: int) -> None:
        started_at[n] = time.monotonic()

    async with SYSTEMS[run["system"]](run, handle) as system, asyncio.TaskGroup() as tasks:
        stop = asyncio.Event()
        tasks.create_task(system.work(run["slots"], stop))
        await system.add_many(range(run["tasks"]))
        await until(lambda: len(started_at) == run["tasks"])
        started_at.clear()

        began = time.monotonic()
        adds = []
        for arrival in run["arrivals"]:
            due = arrival["dueMs"] / 1000
            await asyncio.sleep(began + due - time.monotonic())
            if due >= run["warmupSeconds"]:
                added_at[arrival["n"]] = time.monotonic()
            adds.append(asyncio.ensure_future(system.add(arrival["n"])))
        await asyncio.gather(*adds, until(lambda: len(started_at) == len(adds)))
        stop.set()
    return 1000 * statistics.median(started_at[n] - at for n, at in added_at.items())


async def measure(run: Run) -> float:
    return await (measure_wait(run) if "arrivals" in run else measure_rate(run))


with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
    for line in sys.stdin:
        print(runner.run(measure(json.loads(line))), flush=True)
