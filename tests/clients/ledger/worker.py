"""A worker of once_ledger.test.mjs. worker.mjs does the same."""

import os
import queue
import signal

import psycopg
from queen_jobs import Jobs

jobs = Jobs()
idle = queue.SimpleQueue()


def reach(point, payload, job):
    """The test has a file for each fault. The attempt that removes it gets the signal."""
    try:
        os.unlink(f"{os.environ['FAULTS']}/{job.queue}-{job.id}-{point}")
    except FileNotFoundError:
        return
    os.write(1, f"{payload['signal']} {point} {job.id} {job.attempt}\n".encode())
    signal.raise_signal(signal.Signals[payload["signal"]])


@jobs.task("python", max_deliveries=0)
def credit(payload, job):
    try:
        tx = idle.get_nowait()
    except queue.Empty:
        tx = psycopg.connect(os.environ["DATABASE_URL"], prepare_threshold=None)
    with tx.transaction():
        reach("begun", payload, job)
        guarded = payload["amount"] if job.once(tx) else 0
        reach("receipt", payload, job)
        tx.execute("update balance set guarded = guarded + %s, unguarded = unguarded + %s where name = %s",
                   (guarded, payload["amount"], job.queue))
    idle.put(tx)
    reach("committed", payload, job)


jobs.work([credit], concurrency=4, lease_seconds=3)
