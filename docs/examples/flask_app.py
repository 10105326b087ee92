"""A Flask application with background jobs: exports with progress, and a receipt for each order.

Install queen_jobs, flask and psycopg[binary]. Run `flask --app flask_app work`, and beside it `flask --app flask_app run`.
Orders need a DATABASE_URL; see ../recipes/sql-outbox.md.
It has no login, so add yours before you publish it.
"""
import os
import time
from typing import Any
from urllib.parse import quote

import psycopg
from flask import Flask, abort, request
from flask.typing import ResponseReturnValue

from queen_jobs import Jobs, PermanentError, RunningJob

jobs = Jobs()
app = Flask(__name__)


def export_orders(payload: dict[str, Any], job: RunningJob) -> dict[str, str]:
    pages = payload["pages"]
    if not isinstance(pages, int):
        raise PermanentError("pages must be a whole number")
    for page in range(pages):
        job.progress(100 * page // pages)  # Also ends the function after a cancel.
        time.sleep(0.1)  # Your work.
    return {"link": f"/downloads/{quote(job.id, safe='')}.csv"}


def send_receipt(payload: dict[str, Any]) -> None:
    print(f"Sent the receipt for order {payload['order']}", flush=True)  # Your work.


@app.cli.command()
def work() -> None:
    """Runs the jobs until SIGTERM."""
    jobs.create_queue("receipts")
    jobs.create_queue("exports")
    jobs.work({"receipts": send_receipt, "exports": export_orders})


@app.post("/exports")
def start_export() -> ResponseReturnValue:
    return {"id": jobs.add("exports", {"pages": request.get_json().get("pages")}, id=request.headers.get("Idempotency-Key"))}, 202


@app.get("/exports/<path:id>")
def show_export(id: str) -> ResponseReturnValue:
    job = jobs.wait("exports", id) if "wait" in request.args else jobs.get("exports", id)
    if job is None:
        abort(404)
    return {"state": job["state"], "progress": job.get("progress"), "result": job.get("result")}


@app.delete("/exports/<path:id>")
def cancel_export(id: str) -> ResponseReturnValue:
    return {"cancelled": jobs.cancel("exports", id)}


@app.post("/orders")
def place_order() -> ResponseReturnValue:
    """The order and its job are committed together, or not at all."""
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        [(id,)] = connection.execute("insert into orders (total) values (%s) returning id", [request.get_json().get("total")])
        jobs.add_in_transaction(connection, "receipts", {"order": id}, id=f"receipt-{id}")
    return {"id": id}, 201
