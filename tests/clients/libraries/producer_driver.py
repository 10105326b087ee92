"""The twin of tests/libraries/producer_driver.mjs. With BLOCKING, it uses Jobs in threads."""

import asyncio
import contextvars
import json
import os
import re
import sys

from queen_jobs import AsyncJobs, Jobs

IS_BLOCKING = "BLOCKING" in os.environ
token = contextvars.ContextVar("token")
jobs = (Jobs if IS_BLOCKING else AsyncJobs)(token=token.get)

CALLS = {
    "add": lambda task, id: task.add(0, id=id),
    "delayed": lambda task, id: task.add(0, id=id, delay_seconds=3600),
    "unique": lambda task, id: task.add(0, id=id, unique_key="key"),
    "flow": lambda task, id: task.add(0, id=id, flow={"key": task.name, "concurrency": 1}),
    "many": lambda task, id: task.add_many([{"payload": 0, "id": id}, {"payload": 0}]),
    "debounce": lambda task, id: task.debounce(id, 0, delay_seconds=3600),
    "schedule": lambda task, id: task.schedule(id, 0, every_seconds=3600),
    "pause": lambda task, _: task.pause(),
    "isPaused": lambda task, _: task.is_paused(),
    "counts": lambda task, _: task.counts(),
    "workers": lambda task, _: task.workers(),
    "clear": lambda task, _: task.clear(),
    "byName": lambda task, _: jobs.add(task.name, 0),
}


def handle(payload):
    return payload


def define(queue, options):
    renamed = {re.sub("([A-Z])", r"_\1", name).lower(): value for name, value in options.items()}
    return jobs.task(queue, **renamed)(handle)


async def call(task, kind, id):
    if kind == "shared":
        return await asyncio.gather(*(call(task, "add", each) for each in [*"abcd", id]))
    if IS_BLOCKING:
        return await asyncio.to_thread(CALLS[kind], task, id)
    return await CALLS[kind](task, id)


async def answer(line):
    kinds, [id], settings = json.loads(line)
    token.set(settings["token"])
    calls = [call(define(queue, settings["options"]), kind, id) for queue, kind in kinds.items()]
    try:
        return {"value": await asyncio.gather(*calls)}
    except Exception as error:
        return {"error": str(error)}


for line in sys.stdin:
    print(json.dumps(asyncio.run(answer(line)), default=str), flush=True)
