"""Makes the calls of tests/libraries/scenarios/fakes.mjs, one for each line of its input."""
import json
import os
import re
import sys
import threading
from contextlib import suppress
from datetime import datetime

from queen_jobs import Added, FakeJobs, Jobs, PermanentError, QueenError

jobs = FakeJobs() if os.environ.get("FAKE") else Jobs()
workers = {}


class Failure(Exception):
    pass


def handle(payload, job):
    job.progress(50)
    if payload == "fail" and job.attempt == 1:
        raise Failure("no user")
    if payload == "die":
        raise PermanentError("no user")
    if payload == "postpone":
        job.postpone(3600)
    if payload == "cancel":
        jobs.cancel(job.queue, job.id)
    return payload


def define(name, **options):
    jobs.task(name, **options)(handle)


def start(name):
    tasks = [jobs.tasks[name]]
    if isinstance(jobs, FakeJobs):
        with suppress(Failure, PermanentError):
            jobs.run(tasks)
        return
    event = threading.Event()
    thread = threading.Thread(target=jobs.work, args=[tasks], kwargs={"stop": event})
    thread.start()
    workers[name] = (event, thread)


def stop(name):
    if name in workers:
        event, thread = workers.pop(name)
        event.set()
        thread.join()


def flow(name, key, **query):
    return jobs.flow(key, **query)


def snake_case(name):
    return re.sub("[A-Z]", r"_\g<0>", name).lower()


def camel_case(name):
    return re.sub("_(.)", lambda found: found[1].upper(), name)


def from_node(fields):
    if "runAt" in fields:
        fields["runAt"] = datetime.fromisoformat(fields["runAt"])
    return {snake_case(name): value for name, value in fields.items()}


def to_node(value):
    if isinstance(value, Added):
        return value._asdict()
    if isinstance(value, list):
        return [to_node(each) for each in value]
    if isinstance(value, dict):
        return {camel_case(name): to_node(each) for name, each in value.items()}
    return value


def call(method, name, *args, **options):
    own = {"define": define, "start": start, "stop": stop, "flow": flow}
    if method in own:
        return own[method](name, *args, **options)
    return getattr(jobs.tasks[name], snake_case(method))(*args, **options)


for line in sys.stdin:
    method, args, options = json.loads(line, object_hook=from_node)
    try:
        answer = {"value": to_node(call(method, *args, **options))}
    except QueenError as error:
        answer = {"error": str(error)}
    print(json.dumps(answer), flush=True)
