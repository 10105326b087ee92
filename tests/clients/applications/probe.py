"""Exposes queen_jobs to applications.test.mjs, beside handlers that fail in Flask's own way."""
import asyncio
import os
import re

import psycopg
from flask import Flask, abort, request

from queen_jobs import AsyncJobs, JobCancelled, Jobs, PermanentError

jobs = Jobs()
app = Flask(__name__)


def work(payload, job):
    if payload == "throw" and job.attempt == 1:
        raise ValueError("no user <7>")
    try:
        while payload == "loop":
            job.progress(1)
    except JobCancelled:
        print(f"stopped {job.id}", flush=True)
        raise
    if payload == "large progress":
        job.progress("x" * 2000)
    if payload == "permanent":
        raise PermanentError("no user")
    if payload == "postpone" and job.attempt == 1:
        job.postpone(0)
    if payload == "last":
        return [job.queue, job.last_attempt]
    if payload == "odd result":
        return object()
    return {"payload": payload, "id": job.id, "attempt": job.attempt}


handle = jobs.handler(work)


@app.post("/jobs/probe")
def probe():
    return handle(request.headers, request.get_data())


async def async_work(payload, job):
    await job.progress(1)
    return "ran"


@app.post("/jobs/Jobs")
def with_jobs():
    return jobs.handler(async_work)(request.headers, request.get_data())


@app.post("/jobs/AsyncJobs")
def with_async_jobs():
    return asyncio.run(AsyncJobs().handler(async_work)(request.headers, request.get_data()))


@app.post("/bare/<kind>")
def bare(kind):
    if kind == "json":
        return {"status": 400, "message": "no user <7>"}, 400
    if kind == "abort":
        abort(400, "no user <7>")
    raise ValueError("no user <7>")


@app.post("/call")
def call():
    body = request.get_json()
    options = {re.sub("[A-Z]", lambda m: f"_{m[0].lower()}", name): value for name, value in body.get("options", {}).items()}
    try:
        if "end" not in body:
            return {"value": getattr(Jobs(**body.get("client", {})), body["method"])(*body["args"], **options)}
        with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
            value = jobs.add_in_transaction(connection.cursor(), *body["args"], **options)
            getattr(connection, body["end"])()
        return {"value": value}
    except Exception as error:
        return {"error": str(error)}
