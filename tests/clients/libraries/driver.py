"""Like driver.mjs, for queen_jobs. With ASYNC set, the client and the handler are async, and each call has its own event loop."""
import asyncio
import json
import multiprocessing
import os
import re
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from contextvars import ContextVar
from datetime import datetime
from pathlib import Path

from queen_jobs import Added, AsyncFakeJobs, AsyncJobs, FakeJobs, Jobs, PermanentError

ASYNC = "ASYNC" in os.environ
tenant = ContextVar("tenant", default=None)
circular = []
circular.append(circular)


def save_coverage_and_die(*_):
    """For killDriver of coverage.mjs."""
    sys.modules["coverage"].Coverage.current().save()
    os.kill(os.getpid(), signal.SIGKILL)


def say(text):
    os.write(1, f"{text}\n".encode())


def throw(error):
    raise error


class Unreadable(Exception):
    def __str__(self):
        raise ValueError


def caught_postpone(job):
    try:
        job.postpone(3600)
    except BaseException:
        pass


def hold(job):
    while not os.path.exists(job.id) and not job.signal.wait(0.05):
        pass
    say(f"{'stopped' if job.signal.is_set() else 'released'} {job.id}")


async def async_hold(job):
    try:
        while not os.path.exists(job.id):
            await asyncio.sleep(0.05)
        say(f"released {job.id}")
    except asyncio.CancelledError:
        say(f"stopped {job.id}")


def deaf(job):
    while not os.path.exists(job.id):
        time.sleep(0.05)
    say(f"released {job.id}")


async def async_deaf(job):
    while not os.path.exists(job.id):
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(0.05)
    say(f"released {job.id}")


def clean_up(job):
    job.signal.wait()
    time.sleep(0.2)
    say(f"cleaned {job.id}")


async def async_clean_up(job):
    try:
        await asyncio.sleep(3600)
    finally:
        await asyncio.sleep(0.2)
        say(f"cleaned {job.id}")


def swap_tenant(job):
    previous = tenant.get()
    tenant.set(job.id)
    return previous


async def coroutine(job):
    await job.progress(1)
    raise ValueError("no user")


async def in_subtask(error):
    async def child():
        raise error
    await asyncio.gather(child())


async def own_executor(job):
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1, "own"))
    return await asyncio.to_thread(lambda: threading.current_thread().name)


def terminate_child(job):
    forks = multiprocessing.get_context("fork")
    started = forks.Event()
    child = forks.Process(target=lambda: started.set() or time.sleep(20))
    child.start()
    started.wait()
    child.terminate()
    child.join()
    assert child.exitcode < 0, "the child ignored SIGTERM"


BEHAVIOURS = {
    "crash": lambda job: os.kill(os.getpid(), signal.SIGKILL),
    "deaf": async_deaf if ASYNC else deaf,
    "cleanUp": async_clean_up if ASYNC else clean_up,
    "tenant": swap_tenant,
    "terminateChild": terminate_child,
    "ownExecutor": own_executor,
    "fail": lambda job: throw(ValueError("no user")),
    "permanent": lambda job: throw(PermanentError("no user")),
    "postponeThenFail": lambda job: job.postpone(0) if job.attempt == 1 else throw(ValueError("no user")),
    "caughtPostpone": caught_postpone,
    "hang": lambda job: (asyncio if ASYNC else time).sleep(3600),
    "hold": async_hold if ASYNC else hold,
    "unawaitedProgress": lambda job: job.progress(100) and None,
    "progress": lambda job: job.progress(50),
    "circularResult": lambda job: circular,
    "deepResult": lambda job: json.loads("[" * 600 + "]" * 600),
    "largeResult": lambda job: "x" * 70000,
    "oddResult": lambda job: "\0\ud800",
    "oddText": lambda job: throw(ValueError("no user \0\ud800" + "x" * 100000)),
    "generator": lambda job: (yield),
    "coroutine": coroutine,
    "future": lambda job: ThreadPoolExecutor().submit(throw, ValueError("no user")),
    "exit": lambda job: sys.exit("no user"),
    "exitInSubtask": lambda job: in_subtask(SystemExit("no user")),
    "interruptInSubtask": lambda job: in_subtask(KeyboardInterrupt("no user")),
    "exitInThread": lambda job: asyncio.to_thread(sys.exit, "no user"),
    "hangInThread": lambda job: asyncio.to_thread(lambda: say("in a thread") or time.sleep(3600)),
    "interrupt": lambda job: throw(KeyboardInterrupt("no user")),
    "cancelledError": lambda job: throw(asyncio.CancelledError("no user")),
    "nothing": lambda job: throw(StopIteration()),
    "unreadable": lambda job: throw(Unreadable()),
}


def handle(payload, job):
    say(f"start {job.id} {job.attempt} {json.dumps(job.last_attempt)}")
    return BEHAVIOURS[payload](job) if str(payload) in BEHAVIOURS else {"payload": payload, "queue": job.queue}


async def async_handle(payload, job):
    return handle(payload, job)


def snake(name):
    return re.sub("[A-Z]", lambda match: f"_{match[0].lower()}", name)


def revive(fields):
    return {snake(name): datetime.fromisoformat(value) if name == "runAt" else float(value) if value == "NaN" else value
            for name, value in fields.items()}


def plain(value):
    return [plain(each) for each in value] if isinstance(value, list) else value._asdict() if isinstance(value, Added) else value


async def commit(*args, **options):
    import psycopg
    async with await psycopg.AsyncConnection.connect(os.environ["DATABASE_URL"]) as connection:
        id = jobs.add_in_transaction(connection, *args, **options)
        return await id if ASYNC else id


def call(method, args, options):
    if method in ("run", "work"):
        args = [dict.fromkeys(args, async_handle if ASYNC else handle)]
    value = (commit if method == "commit" else getattr(jobs, snake(method)))(*args, **options or {})
    return asyncio.run(value) if asyncio.iscoroutine(value) else value


def report_health():
    said = None
    while True:
        if (healthy := jobs.healthy()) != said:
            say(f"healthy {json.dumps(said := healthy)}")
        time.sleep(0.02)


def read_token():
    return Path(os.environ["TOKEN_FILE"]).read_text()


async def async_read_token():
    return read_token()


settings = {"group": os.environ.get("GROUP"), "token": (read_token, async_read_token)[ASYNC] if "TOKEN_FILE" in os.environ else None}
jobs = (FakeJobs, AsyncFakeJobs)[ASYNC]() if "FAKE" in os.environ else (Jobs, AsyncJobs)[ASYNC](**settings)
if "COVERAGE_PROCESS_START" in os.environ:
    signal.signal(signal.SIGALRM, save_coverage_and_die)
if "HEALTH" in os.environ:
    threading.Thread(target=report_health, daemon=True).start()
if "SECOND_QUEUE" in os.environ:
    threading.Thread(target=call, args=("work", [os.environ["SECOND_QUEUE"]], {}), daemon=True).start()
if sys.argv[1:]:
    call("work", *json.loads(sys.argv[1], object_hook=revive))
else:
    for line in sys.stdin:
        try:
            say(json.dumps({"value": plain(call(*json.loads(line, object_hook=revive)))}, default=vars))
        except Exception as error:
            say(json.dumps({"error": f"{'OSError ' if isinstance(error, OSError) else ''}{error}"}))
