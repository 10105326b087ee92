"""What the tests of tasks share. library_python.test.mjs gives them a broker."""
import os
import threading
import unittest
import uuid

import httpx
from case import PATIENCE_SECONDS
from queen_jobs import Jobs

http = httpx.Client(base_url=f"{os.environ['QUEEN_URL']}/api/v1/", timeout=PATIENCE_SECONDS, trust_env=False)


def echo(payload):
    return payload


def options_of(task):
    """None if it has no queue."""
    return http.get(f"resources/queues/{task.name}").json().get("options")


class TaskCase(unittest.TestCase):
    def setUp(self):
        self.jobs = Jobs()

    def task(self, function=echo, **options):
        return self.jobs.task(str(uuid.uuid4()), **{"retry_limit": 0, **options})(function)

    def work(self, *tasks, **options):
        """Runs a worker until the end of the test."""
        stop = threading.Event()
        thread = threading.Thread(target=self.jobs.work, args=[tasks], kwargs={"stop": stop, "grace_seconds": 0, **options}, daemon=True)
        thread.start()
        self.addCleanup(thread.join, PATIENCE_SECONDS)
        self.addCleanup(stop.set)

    def result(self, task, id):
        job = task.wait(id, PATIENCE_SECONDS)
        self.assertEqual(job["state"], "completed", job["last_error"])
        return job["result"]

    def error(self, task, id):
        job = task.wait(id, PATIENCE_SECONDS)
        self.assertEqual(job["state"], "dead")
        return job["last_error"]
