"""One run of libraries.mjs with a Python worker. The argument is the load as JSON; it prints the jobs per second."""

import json
import logging
import os
import signal
import sys
import threading
import time

import procrastinate
import psycopg
from queen_jobs import Jobs

load = json.loads(sys.argv[1])
payloads = [{"n": n} for n in range(load["jobs"])]
started = set()
first_started, all_started = threading.Event(), threading.Event()


def handle(n):
    first = n not in started
    started.add(n)
    first_started.set()
    if len(started) == len(payloads):
        all_started.set()
    if load["mixed"]:
        time.sleep(load["slowMs" if n % 100 == 50 else "quickMs"] / 1000)
        if first and n % 20 == 7:
            raise RuntimeError("the first try fails")


def measure():
    if not first_started.wait(120):
        print("no job has started", file=sys.stderr, flush=True)
        os._exit(1)
    began = time.monotonic()
    all_started.wait(load["seconds"])
    print(len(started) / (time.monotonic() - began), flush=True)
    os.kill(os.getpid(), signal.SIGTERM)


def execute(statement):
    with psycopg.connect(load["database"], autocommit=True) as connection:
        connection.execute(statement)


def with_queen():
    jobs = Jobs(url=load["url"])
    jobs.create_queue(load["name"])
    jobs.add_many(load["name"], [{"payload": payload} for payload in payloads])
    execute("analyze")
    jobs.work({load["name"]: lambda payload: handle(**payload)}, concurrency=load["concurrency"])


def with_procrastinate():
    execute(f"create schema {load['name']}")
    options = {"options": f"-c search_path={load['name']}"}
    app = procrastinate.App(connector=procrastinate.PsycopgConnector(conninfo=load["database"], kwargs=options))
    task = app.task(name="handle", retry=procrastinate.RetryStrategy(max_attempts=3, wait=1))(handle)
    with app.open():
        app.schema_manager.apply_schema()
        task.batch_defer(*payloads)
    execute("analyze")
    app.run_worker(concurrency=load["concurrency"])


logging.disable()
threading.Thread(target=measure, daemon=True).start()
{"queen": with_queen, "procrastinate": with_procrastinate}[load["system"]]()
