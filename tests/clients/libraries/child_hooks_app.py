"""The application of test_child_hooks.py. `mixed` has an async task, and `plain` has none."""

import runtime  # noqa: F401, I001

import asyncio
import concurrent.futures
import contextvars
import logging
import os
import queue
import signal
import sqlite3
import sys
import threading
import time

import django
from django.conf import settings
from django.db import connection
from django.utils import timezone
from queen_jobs import Jobs

settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}})
django.setup()
logging.basicConfig(format="%(message)s")
local = threading.local()
variable = contextvars.ContextVar("variable")
child_loop = contextvars.ContextVar("child_loop")
imported_database = sqlite3.connect(":memory:")
renewals = []
background = []
jobs = Jobs()


@jobs.task(os.environ["QUEUE"], retry_limit=0)
def call(name, job):
    return globals()[name](job)


@jobs.task(f"{call.name}-async", retry_limit=0)
async def call_async(name, job):
    return await globals()[name](job)


plain, mixed = [call], [call, call_async]


def say(*words):
    os.write(1, f"{' '.join(map(str, words))}\n".encode())


async def renew():
    while True:
        renewals.append(None)
        await asyncio.sleep(0.01)


async def set_tenant(job):
    local.tenant = job.id


async def around(job, run):
    await asyncio.gather(set_tenant(job))
    variable.set(job.id)
    child_loop.set(asyncio.get_running_loop())
    timezone.activate("Asia/Tokyo")
    renewal = asyncio.create_task(renew())
    try:
        return await run()
    finally:
        renewal.cancel()
        say("left", job.id, vars(local).pop("tenant", None) == job.id)


async def renewing_itself(job, run):
    running = asyncio.ensure_future(run())
    while not running.done():
        renewals.append(None)
        await asyncio.wait([running], timeout=0.01)
    return running.result()


async def on_error(error, job):
    signal.signal(signal.SIGUSR1, signal.SIG_IGN)  # Only the main thread may.
    say("on_error", job.id, getattr(local, "step", None))


def see_renewals(job):
    before = len(renewals)
    while len(renewals) < before + 3:
        time.sleep(0.01)
    return "renewed"


def see_tenant(job):
    seen = getattr(local, "tenant", None), variable.get()
    return [seen == (job.id, job.id), timezone.get_current_timezone_name()]


def hand_over(value):
    return asyncio.run_coroutine_threadsafe(asyncio.sleep(0.01, value), child_loop.get())


def wait_in_each_way(job):
    loop = child_loop.get()
    [first] = concurrent.futures.as_completed([hand_over("as_completed")])
    [second], _ = concurrent.futures.wait([hand_over("wait")])
    event, answers = threading.Event(), queue.Queue()
    loop.call_soon_threadsafe(event.set)
    event.wait()
    loop.call_soon_threadsafe(answers.put, "queue")
    with concurrent.futures.ThreadPoolExecutor() as threads:
        in_thread = threads.submit(hand_over("thread").result).result()

    async def main():
        return await asyncio.wrap_future(hand_over("own loop"))

    return [first.result(), second.result(), answers.get(), in_thread, asyncio.run(main())]


def query(job):
    see_renewals(job)
    with connection.cursor() as cursor:
        return cursor.execute("select 1").fetchone()[0]


def fork(job):
    forked = os.fork()
    if not forked:
        sys.exit(3)
    return os.waitstatus_to_exitcode(os.waitpid(forked, 0)[1])


def fail(job):
    local.step = "parsing"
    raise KeyError


def hang(job):
    say("hanging", job.id)
    try:
        time.sleep(600)
    finally:
        say("cleaned", job.id, see_renewals(job))


def pause(job):
    time.sleep(0.05)


def see_background_end(job):
    while not background[0].done():
        time.sleep(0.01)


async def start_renewals(job):
    background.append(asyncio.create_task(renew()))


async def keep_using(database):
    while True:
        database.execute("select 1")
        await asyncio.sleep(0.01)


async def use_imported_database(job):
    background.append(asyncio.create_task(keep_using(imported_database)))


async def use_own_database(job):
    background.append(asyncio.create_task(keep_using(sqlite3.connect(":memory:"))))


async def is_background_alive(job):
    await asyncio.sleep(0.05)
    return not background[0].done()
