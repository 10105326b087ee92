"""The application that test_children.py runs. Each payload names one of its functions, and events go to standard output."""
import runtime  # noqa: F401, I001

import asyncio
import ctypes
import os
import signal
import subprocess
import time
from pathlib import Path

from queen_jobs import Jobs, PermanentError

FOLDER = Path(os.environ["FOLDER"])
if (FOLDER / "broken").exists():
    raise RuntimeError("a broken release")

jobs, without_tasks = Jobs(), Jobs()
imported_in = os.getpid()


def say(*words):
    os.write(1, f"{' '.join(map(str, words))}\n".encode())


def around(job, run):
    say("around", job.id)
    return run()


def on_error(error, job):
    say("on_error", job.id, type(error).__name__)


@jobs.task(os.environ["QUEUE"], retry_limit=0)
def call(name, job):
    return globals()[name](job)


@jobs.task(f"{call.name}-timed", retry_limit=0, timeout_seconds=1)
async def timed(name, job):
    await asyncio.to_thread(globals()[name], job)


@jobs.task(f"{call.name}-async", retry_limit=5)
async def measure(text, job):
    await job.progress(1)
    if not text:
        raise PermanentError("no text")
    return [len(text), id(asyncio.get_running_loop())]


def pid(job):
    assert imported_in == os.getpid(), "a fork shares its parent's connections"
    return imported_in


def fail(job):
    raise KeyError(job.last_attempt)


def postpone(job):
    return job.attempt if job.attempt > 1 else job.postpone(0)


def crash(job):
    if not os.fork():
        signal.pause()
    os._exit(7)


def gated(job):
    say("started", job.id, os.getpid())
    while not (FOLDER / "gate").exists():
        time.sleep(0.05)


def report(job):
    try:
        while True:
            job.progress("half")
            time.sleep(0.1)
    finally:
        say("cleaned", job.id)


def hold_gil(job):
    say("started", job.id, os.getpid(), subprocess.Popen(["sleep", "600"]).pid)
    while True:
        ctypes.PyDLL(None).pause()
