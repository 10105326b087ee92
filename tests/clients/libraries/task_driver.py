"""The twin of tests/libraries/task_driver.mjs."""
import asyncio
import json
import logging
import os
import re
import signal
import sys
import threading
from contextlib import suppress

from queen_jobs import Jobs


def say(text):
    os.write(1, f"{text}\n".encode())


async def handle(payload, job):
    say(f"start {job.id} {job.attempt}")
    if payload == "fail":
        raise ValueError("no user")
    if payload == "postpone" and job.attempt == 1:
        job.postpone(0)
    while payload == "hold" and not os.path.exists(job.id):
        await asyncio.sleep(0.05)
    while payload == "hang" and not os.path.exists(job.id):
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(0.05)
    if isinstance(payload, int) and payload > 0:
        await asyncio.sleep(payload / 1000)


async def give_up():
    sys.exit("the tracker is down")


def on_error(error, job):
    say(f"error {job.id} {job.attempt} {'timeout' if isinstance(error, TimeoutError) else error}")
    return give_up() if job.attempt == 1 else threading.Event().wait()


def in_snake_case(options):
    return {re.sub("([A-Z])", r"_\1", name).lower(): value for name, value in options.items()}


logger = logging.getLogger("shop")
logger.addFilter(lambda record: say(f"logged {record.getMessage()}"))
(tasks, options), jobs = json.loads(sys.argv[1]), Jobs()
signal.signal(signal.SIGUSR2, lambda *_: say(f"healthy {json.dumps(jobs.healthy())}"))
jobs.work([jobs.task(name, **in_snake_case(each))(handle) for name, each in tasks.items()], **in_snake_case(options),
          on_error=on_error, logger=logger)
