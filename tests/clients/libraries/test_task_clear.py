"""What a task's clear() logs. scenarios/queue_calls.mjs has the cases that Node shares."""

import os

import httpx
from case import PATIENCE_SECONDS, Case
from queen_jobs import Jobs


class Clear(Case):
    def test_warns_of_the_jobs_that_it_cannot_cancel(self):
        task = Jobs().task(self.queue)(lambda payload: payload)
        self.add(1)
        ordered = {"queue": self.queue, "partition": "p", "payload": 2}
        url = f"{os.environ['QUEEN_URL']}/api/v1/push"
        httpx.post(url, json={"items": [ordered]}, timeout=PATIENCE_SECONDS).raise_for_status()
        with self.assertLogs("queen_jobs", "WARNING") as logs:
            self.assertEqual(task.clear(), 1)
        self.assertRegex(logs.output[-1], "1 ready jobs of the queue .* cannot be cancelled")
