"""The application of test_child_programs.py. Each payload names one of its functions."""

import runtime  # noqa: F401, I001

import asyncio
import contextvars
import ctypes
import json
import logging
import os
import pkgutil
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from contextlib import contextmanager
from pathlib import Path

from queen_jobs import JobCancelled, Jobs
from queen_jobs._processes.channel import BlockingChannel

FOR_EVER = 600
GATE = Path(os.environ["GATE"])

for target, seconds in json.loads(os.environ["TIMES"]).items():
    module, _, constant = target.rpartition(".")
    setattr(pkgutil.resolve_name(f"queen_jobs.{module}"), constant, seconds)


def say(*words):
    os.write(1, f"{' '.join(map(str, words))}\n".encode())


def show_event(event, hint):
    error = event["exception"]["values"][-1]
    frames = error.get("stacktrace", {}).get("frames", [])
    say("sentry", os.getpid(), error["type"], *(frame["function"] for frame in frames[-1:]))


if os.environ.get("WITH_SENTRY"):
    import sentry_sdk
    from sentry_sdk.integrations.logging import LoggingIntegration

    # show_event drops each event, so nothing is sent.
    sentry_sdk.init(
        "http://key@127.0.0.1:1/1",
        integrations=[LoggingIntegration(event_level=logging.ERROR)],
        before_send=show_event,
        send_client_reports=False,
        auto_enabling_integrations=False,
    )


async def token():
    """Makes each progress report need the event loop."""


logging.basicConfig(format="%(message)s")
jobs = Jobs(token=token)
variable = contextvars.ContextVar("variable", default=None)
leaked = []


@contextmanager
def announcing(job):
    try:
        say("started", job.id, os.getpid())
        yield
    except JobCancelled:
        say("raised", job.id, "JobCancelled")
        raise
    except BaseException as error:
        say("raised", job.id, type(error).__name__)
        raise


def call(name, job):
    with announcing(job):
        return globals()[name](job)


async def call_async(name, job):
    with announcing(job):
        result = globals()[name](job)
        return await result if asyncio.iscoroutine(result) else result


for suffix, function in ("", call), ("-async", call_async):
    queue = os.environ["QUEUE"] + suffix
    jobs.task(queue, retry_limit=0)(function)
    jobs.task(f"{queue}-timed", retry_limit=0, timeout_seconds=1)(function)


async def around(job, run):
    result = await run()
    assert threading.current_thread() is threading.main_thread()
    return result


async def on_error(error, job):
    say("on_error", job.id, type(error).__name__)


def pid(job):
    return os.getpid()


def handle_signal(job):
    received = []
    signal.signal(signal.SIGUSR1, lambda number, frame: received.append(number))
    signal.raise_signal(signal.SIGUSR1)
    return received


def run_loop(job):
    job.progress("begun")
    return asyncio.run(asyncio.sleep(0, "slept"))


def start_background_task(job):
    async def watch_gate():
        while not GATE.exists():
            await asyncio.sleep(0.05)
        GATE.unlink()

    leaked.append(asyncio.create_task(watch_gate()))


def leave_traps(job):
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.alarm(FOR_EVER)
    variable.set("left")


def meet_traps(job):
    signal.raise_signal(signal.SIGTERM)
    return [signal.alarm(0), variable.get()]


def fork(job):
    forked = os.fork()
    if not forked:
        sys.exit(3)
    return os.waitstatus_to_exitcode(os.waitpid(forked, 0)[1])


def fail(job):
    raise KeyError("absent")


def press_ctrl_c(job):
    raise KeyboardInterrupt


def leak(job):
    leaked.append(b"x" * (100 << 20))
    return os.getpid()


def leave_orphan(job):
    return int(subprocess.check_output("true & echo $!", shell=True))


def sleep(job):
    time.sleep(FOR_EVER)


def descend(job, depth=100):
    return descend(job, depth - 1) if depth else sleep(job)


def query(job):
    import psycopg

    with psycopg.connect(autocommit=True) as connection:
        try:
            connection.execute("select pg_sleep(%s)", [FOR_EVER])
        finally:
            say("cleaned", job.id, *connection.execute("select 1").fetchone())


def read(job):
    ends = socket.socketpair()
    ends[0].recv(1)


def backtrack(job):
    re.match("(a+)+$", "a" * 100 + "b")


def sleep_in_loop(job):
    asyncio.run(asyncio.sleep(FOR_EVER))


def run_subprocess(job):
    subprocess.run(["sleep", str(FOR_EVER)])


def run_shell(job):
    os.system(f"sleep {FOR_EVER}")


def hang_in_c(job):
    mutex = ctypes.create_string_buffer(64)
    for _ in range(2):
        ctypes.PyDLL(None).pthread_mutex_lock(mutex)


async def await_sleep(job):
    await asyncio.sleep(FOR_EVER)


def watch_signal(job):
    job.signal.wait()
    time.sleep(0.1)  # A clean-up that takes time.
    say("cleaned", job.id)


def end_before_stop(job):
    """Ends at once, but its outcome leaves the child only when a stop has been read."""
    send = BlockingChannel.send
    has_read_stop = threading.Event()

    def send_late(channel, **message):
        if "outcome" in message:
            has_read_stop.wait()
        send(channel, **message)
        if "flushed" in message:
            has_read_stop.set()

    BlockingChannel.send = send_late


def wait_at_gate(job):
    while not GATE.exists():
        time.sleep(0.05)
    return os.getpid()


async def clean_up_slowly(job):
    try:
        await asyncio.sleep(FOR_EVER)
    finally:
        say("cleaning", job.id, os.getpid())
        wait_at_gate(job)
