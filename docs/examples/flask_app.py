"""A Flask application with background jobs: exports with progress, and a receipt for each order.

Install queen_jobs, flask and psycopg[binary]. Run `flask --app flask_app work`, and beside it `flask --app flask_app run`.
Orders need a DATABASE_URL; see ../recipes/sql-outbox.md.
It has no login, so add yours before you publish it.
"""
import os
import time
from typing import TypedDict
from urllib.parse import quote

import psycopg
from flask import Flask, abort, request
from flask.typing import ResponseReturnValue

from queen_jobs import Jobs, PermanentError, RunningJob

jobs = Jobs()
app = Flask(__name__)


class Export(TypedDict):
    pages: int


class Receipt(TypedDict):
    order: int


@jobs.task("exports", concurrency=4)
def export_orders(payload: Export, job: RunningJob) -> dict[str, str]:
    pages = payload["pages"]
    if not isinstance(pages, int):
        raise PermanentError("pages must be a whole number")
    for page in range(pages):
        job.progress(100 * page // pages)  # Also ends the function after a cancel.
        time.sleep(0.1)  # Your work.
    return {"link": f"/downloads/{quote(job.id, safe='')}.csv"}


@jobs.task("receipts", timeout_seconds=30)
def send_receipt(payload: Receipt) -> None:
    print(f"Sent the receipt for order {payload['order']}", flush=True)  # Your work.


@app.cli.command()
def work() -> None:
    """Runs the jobs until SIGTERM."""
    jobs.work([send_receipt, export_orders])


@app.post("/exports")
def start_export() -> ResponseReturnValue:
    return {"id": export_orders.add({"pages": request.get_json().get("pages")}, id=request.headers.get("Idempotency-Key"))}, 202


@app.get("/exports/<path:id>")
def show_export(id: str) -> ResponseReturnValue:
    job = export_orders.wait(id) if "wait" in request.args else export_orders.get(id)
    if job is None:
        abort(404)
    return {"state": job["state"], "progress": job["progress"], "result": job["result"]}


@app.delete("/exports/<path:id>")
def cancel_export(id: str) -> ResponseReturnValue:
    return {"cancelled": export_orders.cancel(id)}


@app.post("/orders")
def place_order() -> ResponseReturnValue:
    """The order and its job are committed together, or not at all."""
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        [(id,)] = connection.execute("insert into orders (total) values (%s) returning id", [request.get_json().get("total")])
        send_receipt.add({"order": id}, id=f"receipt-{id}", tx=connection)
    return {"id": id}, 201
