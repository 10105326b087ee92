"""A renamed task keeps its jobs. It is the twin of tests/libraries/former_names.test.mjs."""

import os
import tempfile
import uuid
from pathlib import Path

from case import until
from command import Command
from queen_jobs import FakeJobs, Jobs
from task_case import TaskCase, echo, http

YEARLY = {"cron": "0 0 29 2 *"}


def schedules_of(*tasks):
    return [len(http.get(f"schedules?queue={task.name}").json()["schedules"]) for task in tasks]


class FormerNames(TaskCase):
    def rename(self, **options):
        old = Jobs().task(str(uuid.uuid4()), **options)(echo)
        return old, self.task(former_names=[str(uuid.uuid4()), old.name], **options)

    def test_it_runs_the_old_jobs_and_has_each_schedule_once(self):
        old, task = self.rename(schedules={"leap": YEARLY})
        self.work(old)
        until(self.jobs.healthy)
        self.doCleanups()
        ids = old.add(1), task.add(2)
        self.assertEqual(schedules_of(old, task), [1, 0])
        self.work(task)
        self.assertEqual([self.result(task, id) for id in ids], [1, 2])
        self.assertEqual(schedules_of(old, task), [0, 1])

    def test_the_command_selects_the_old_queue_with_its_task(self):
        old, task = self.rename()
        folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(folder, "renamed.py").write_text(
            "from queen_jobs import Jobs\n"
            "jobs = Jobs()\n"
            f"jobs.task({task.name!r}, former_names=[{old.name!r}])(lambda number: 2 * number)\n"
        )
        id = old.add(21)
        arguments = "-m", "queen_jobs", "work", "renamed:jobs", "--processes=1", f"--queues={task.name}"
        worker = Command(self.addCleanup, os.path.join(folder, "log"), *arguments, cwd=folder)
        self.assertEqual(self.result(task, id), 42)
        worker.process.terminate()
        self.assertEqual(worker.status(), 0)

    def test_it_reads_and_changes_a_job_by_its_old_id(self):
        old, task = self.rename()
        id = old.add(1, delay_seconds=3600)
        self.assertEqual(task.get(id)["queue"], old.name)
        self.assertEqual([task.move(id, delay_seconds=3600), task.retry(id), task.cancel(id)], [True] * 3)
        self.assertEqual(old.get(id)["state"], "cancelled")
        self.assertEqual((task.get("unknown"), task.cancel("unknown")), (None, False))

    def test_it_cancels_one_job_at_a_time_of_an_id_that_both_names_have(self):
        old, task = self.rename()
        for each in old, task:
            each.add(1, id="order-7", delay_seconds=3600)
        for left in 1, 0:
            self.assertTrue(task.cancel("order-7"))
            self.assertEqual(task.counts()["scheduled"], left)

    def test_it_lists_counts_pauses_and_clears_all_its_queues(self):
        old, task = self.rename()
        task.add_many({"payload": payload} for payload in "12")
        old.add_many({"payload": payload} for payload in "345")
        for limit, expected in {1: "1|2|3|4|5", 2: "12|34|5", 3: "123|45", None: "12345", 0: ""}.items():
            pages = [task.list(limit=limit)]
            while after := pages[-1]["next_after"]:
                pages.append(task.list(limit=limit, after=after))
            texts = ["".join(job["payload"] for job in page["jobs"]) for page in pages]
            self.assertEqual("|".join(texts), expected)
        self.assertEqual((task.counts()["ready"], task.counts()["dead"]), (5, 0))
        task.pause()
        self.assertTrue(old.is_paused())
        self.assertEqual(task.clear(), 5)
        task.resume()
        self.assertFalse(task.is_paused())
        old.pause()
        self.assertTrue(task.is_paused())

    def test_it_replaces_and_removes_a_schedule_that_was_set_under_the_old_name(self):
        old, task = self.rename()
        for key in "replaced", "removed":
            old.schedule(key, 1, **YEARLY)
        task.schedule("replaced", 1, **YEARLY)
        self.assertEqual([task.unschedule("removed"), task.unschedule("removed")], [True, False])
        self.assertEqual(schedules_of(old, task), [0, 1])

    def test_it_works_in_a_fake_and_checks_the_option(self):
        jobs = FakeJobs()
        task = jobs.task("mail", former_names=["email"])(echo)
        id = jobs.add("email", 1)
        jobs.run()
        self.assertEqual(task.get(id)["result"], 1)
        for names in "email", [7]:
            self.assertRaisesRegex(TypeError, "must be a list", self.task, former_names=names)
