"""The application of test_child_slots.py. Files in FOLDER hold up its import, or remove a task."""

import logging
import os
import time
from pathlib import Path

from queen_jobs import Jobs
from queen_jobs._http.broker import Broker
from queen_jobs._processes.channel import VARIABLE

FOLDER = Path(os.environ["FOLDER"])
request = Broker.request


def say(*words):
    os.write(1, f"{' '.join(map(str, words))}\n".encode())


def wait_while_held(*words):
    if (FOLDER / "held").exists():
        say(*words)
    while (FOLDER / "held").exists():
        time.sleep(0.02)


async def show_deliveries(*args, **options):
    answer = await request(*args, **options)
    if isinstance(answer, dict):
        for message in (answer.get("next") or answer).get("messages", []):
            say("delivered", message["transactionId"])
    return answer


def on_error(error, job):
    wait_while_held("held")


def call(name, job):
    if name == "crash":
        os._exit(7)
    if name == "fail":
        raise KeyError(name)
    if name == "hang":
        job.signal.wait()
    return [os.getpid(), job.attempt]


Broker.request = show_deliveries
logging.basicConfig(format="%(message)s")
jobs = Jobs()
kept = jobs.task(os.environ["QUEUE"], retry_limit=0)(call)
jobs.task(f"{kept.name}-timed", retry_limit=0, timeout_seconds=0.1, priority=1)(call)
if not (FOLDER / "removed").exists():
    jobs.task(f"{kept.name}-old", retry_limit=0, max_deliveries=1)(call)
if VARIABLE in os.environ:
    wait_while_held("held")
