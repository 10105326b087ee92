"""What the tests of this folder share. library_python.test.mjs gives them a broker."""
import asyncio
import logging
import threading
import time
import unittest
import uuid

from queen_jobs import AsyncJobs, Jobs

PATIENCE_SECONDS = 30
jobs = Jobs()
logging.getLogger("queen_jobs").addHandler(logging.NullHandler())


def until(check):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not check():
        assert time.monotonic() < deadline, "the condition was never met"
        time.sleep(0.05)


def new_queue():
    jobs.create_queue(queue := str(uuid.uuid4()), retry_limit=0)
    return queue


def await_renewal(job):
    before = jobs.get(job.queue, job.id)["leaseExpiresAt"]
    until(lambda: jobs.get(job.queue, job.id)["leaseExpiresAt"] > before)


class Case(unittest.TestCase):
    def setUp(self):
        self.queue = new_queue()

    def add(self, *payloads):
        return [added.id for added in jobs.add_many(self.queue, [{"payload": payload} for payload in payloads])]

    def outcomes(self, id):
        return [attempt["outcome"] for attempt in jobs.get(self.queue, id).get("history") or []]

    def ended(self, *payloads):
        return [jobs.wait(self.queue, id, PATIENCE_SECONDS) for id in self.add(*payloads)]

    def results(self, *payloads):
        """Of new jobs, which must complete at their first attempt."""
        ended = self.ended(*payloads)
        for job in ended:
            self.assertEqual(self.outcomes(job["transactionId"]), ["completed"], job["lastError"])
        return [job.get("result") for job in ended]

    def work(self, handler, prepare=lambda loop: None, client=None, **options):
        """Runs a worker in a thread until the end of the test, and returns its client."""
        client, stop = client or AsyncJobs(), threading.Event()

        async def main():
            prepare(asyncio.get_running_loop())
            await client.work({self.queue: handler}, stop=stop, grace_seconds=0, **options)

        thread = threading.Thread(target=asyncio.run, args=[main()], daemon=True)
        thread.start()
        self.addCleanup(thread.join, PATIENCE_SECONDS)
        self.addCleanup(stop.set)
        return client
