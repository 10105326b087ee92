"""`job.once(tx, step)` in a worker, in a child process and in the fake."""

import logging
import os
import tempfile
from enum import Enum

import psycopg
from command import Command
from steps_app import commit_steps
from task_case import TaskCase, http


class Step(str, Enum):
    PAY = "pay"


class Steps(TaskCase):
    def warnings_of_worker(self, task):
        """Starts a worker, and returns the growing list of what it logs about once."""
        warnings = []

        def keep(record):
            if "called once" in record.getMessage():
                warnings.append(record.getMessage())

        logger = logging.Logger(task.name)
        logger.addFilter(keep)
        self.work(task, logger=logger)
        return warnings

    def test_each_step_has_a_receipt_that_outlasts_a_replay(self):
        steps = ["charge", "é'%s"]
        answers = []

        def handle(payload, job):
            answers.append(commit_steps(steps, job))
            assert "ship" in steps

        task = self.task(handle)
        warnings = self.warnings_of_worker(task)
        id = task.add(1)
        self.error(task, id)
        steps += ["ship", None]
        http.post("dlq/replay", json={"queue": task.name}).raise_for_status()
        self.result(task, id)
        self.assertEqual(answers, [[True, True], [False, False, True, True]])
        self.assertEqual(warnings, [])

    def test_a_repeat_warns(self):
        task = self.task(commit_steps)
        warnings = self.warnings_of_worker(task)
        self.assertEqual(self.result(task, task.add([None, None])), [True, False])
        self.assertRegex(warnings[0], f"{task.name} .* without a step")

    def test_a_repeat_warns_in_an_async_handler(self):
        async def handle(payload, job):
            async with await psycopg.AsyncConnection.connect() as tx:
                return [await job.once(tx, step=step) for step in "aba"]

        task = self.task(handle)
        warnings = self.warnings_of_worker(task)
        self.assertEqual(self.result(task, task.add(1)), [True, True, False])
        self.assertRegex(warnings[0], f"{task.name} .* the step 'a'")

    def test_a_repeat_warns_in_a_child_process(self):
        task = self.task()
        log = self.enterContext(tempfile.NamedTemporaryFile()).name
        arguments = "-m", "queen_jobs", "work", "steps_app:jobs", "--processes=1"
        worker = Command(self.addCleanup, log, *arguments, env={**os.environ, "QUEUE": task.name})
        self.assertEqual(self.result(task, task.add(["a", "b", "a"])), [True, True, False])
        self.assertRegex(worker.output(), f"{task.name} .* the step 'a'")

    def test_receipts_have_the_documented_form(self):
        task = self.task(lambda payload, job: commit_steps([None, Step.PAY], job))
        task.add(1, id="a")
        [message] = http.get(f"pop/queue/{task.name}").json()["messages"]
        place = message["partitionId"], message["offset"], message["consumerGroup"]
        with psycopg.connect() as tx:
            for name in "a", "a#pay":
                tx.execute("select queen.once(%s, %s, %s, %s)", [*place, name])
        http.post("ack", json={**message, "status": "retry"}).raise_for_status()
        self.work(task)
        self.assertEqual(self.result(task, "a"), [False, False])

    def run_in_fake(self, steps):
        task = self.task(lambda payload, job: [bool(job.once(None, step)) for step in steps])
        with self.jobs.fake() as fake:
            id = task.add(1)
            fake.run([task])
            return task.get(id)

    def test_the_fake_stays_true_and_warns(self):
        with self.assertLogs("queen_jobs") as logs:
            job = self.run_in_fake([None, "a", "b", "a"])
        self.assertEqual(job["result"], [True] * 4)
        [warning] = [line for line in logs.output if "called once" in line]
        self.assertRegex(warning, f"{job['queue']} .* the step 'a'")

    def test_a_step_must_be_a_name(self):
        for step, error in (1, TypeError), ("", ValueError), ("a\0", ValueError):
            self.assertRaisesRegex(error, "step must be", self.run_in_fake, [step])
