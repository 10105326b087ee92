"""Rules of the worker that the shared scenarios do not reach."""
import os
import threading

import httpx
from case import PATIENCE_SECONDS, Case, jobs, until


def post(path, body):
    return httpx.post(f"{os.environ['QUEEN_URL']}/api/v1/{path}", json=body, trust_env=False, timeout=PATIENCE_SECONDS).raise_for_status()


class Worker(Case):
    def test_the_next_job_of_a_partition_inherits_the_slot(self):
        started, free = [], threading.Event()

        def handle(payload, job):
            started.append(payload)
            (free if payload == "first" else job.signal).wait()

        post("push", {"items": [{"queue": self.queue, "partition": "p", "payload": payload} for payload in ("first", "second")]})
        self.work(handle, concurrency=2)
        until(lambda: started)
        _, waiting = self.add("other", "waiting")
        until(lambda: "other" in started)
        free.set()
        until(lambda: "second" in started)
        self.assertEqual(jobs.get(self.queue, waiting)["state"], "ready")

    def test_logs_a_lost_lease_that_a_progress_report_reveals(self):
        def lose(payload, job):
            if job.attempt == 1:
                delivery = job.progress.__self__._delivery
                post("ack", {name: delivery[name] for name in ("transactionId", "partitionId", "leaseId")} | {"status": "retry"})
                job.progress(1)

        [id] = self.add(1)
        with self.assertLogs("queen_jobs") as logs:
            self.work(lose, concurrency=1, lease_seconds=3600)
            until(lambda: logs.output)
        self.assertIn(f"The job {id} of {self.queue} has lost its lease", logs.output[0])
