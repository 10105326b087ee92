"""The application of test_child_loops.py. `mixed` has an async task, and `plain` has none."""

import runtime  # noqa: F401, I001

import asyncio
import logging
import os
import sqlite3
import threading
import time
from asyncio import run_coroutine_threadsafe

import django
from asgiref.sync import sync_to_async
from django.conf import settings
from django.db import connection
from queen_jobs import Jobs
from queen_jobs._processes import main_thread

settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}})
django.setup()
logging.basicConfig(format="%(message)s")
main_thread.LONG_PAUSE_SECONDS = 0
background = []
ticks = []
token_loops = []


async def token():
    token_loops.append(id(asyncio.get_running_loop()))


jobs = Jobs(token=token)


@jobs.task(os.environ["QUEUE"], retry_limit=0)
def call(name, job):
    return globals()[name](job)


@jobs.task(f"{call.name}-async", retry_limit=0)
async def measure(text):
    start_ticking()
    await next_tick()
    await sync_to_async(query)(None)
    return len(text)


plain, mixed = [call], [call, measure]


async def around(job, run):
    start_ticking()
    await next_tick()
    result = await run()
    await next_tick()
    return result


def start_ticking():
    async def tick():
        database = sqlite3.connect(":memory:")
        while True:
            ticks.append(database.execute("select 1").fetchone())
            await asyncio.sleep(0.01)

    if not background:
        background.append(asyncio.create_task(tick()))


async def next_tick():
    before = len(ticks)
    while len(ticks) == before:
        await asyncio.wait(background, timeout=0.01)
        if background[0].done():
            raise background[0].exception()


def query(job):
    time.sleep(0.05)  # Lets any other thread or greenlet run the loop.
    with connection.cursor() as cursor:
        cursor.execute("select 1")
        return os.getpid()


def wait_for_tick(job):
    before = len(ticks)
    while len(ticks) == before:
        time.sleep(0.01)


def return_coroutine(job):
    return asyncio.sleep(0.01, "awaited")


def use_loop(job):
    loop = background[0].get_loop()
    run_coroutine_threadsafe(next_tick(), loop).result()
    error = run_coroutine_threadsafe(asyncio.wait([]), loop).exception()
    endless = run_coroutine_threadsafe(asyncio.Event().wait(), loop)
    try:
        endless.result(timeout=0.01)
    except TimeoutError:
        endless.cancel()
        query(job)
        return type(error).__name__


def use_loop_from_thread(job):
    loop = background[0].get_loop()
    thread = threading.Thread(target=lambda: run_coroutine_threadsafe(next_tick(), loop).result())
    thread.start()
    thread.join()


def report(job):
    job.progress("main")
    return token_loops == [id(background[0].get_loop())]


def report_from_thread(job):
    thread = threading.Thread(target=job.progress, args=["thread"])
    thread.start()
    thread.join()
    return Jobs().get(job.queue, job.id).get("progress")


def report_from_own_loop(job):
    async def main():
        job.progress("loop")

    asyncio.run(main())
    return Jobs().get(job.queue, job.id).get("progress")
