"""What async hooks and background tasks share with a plain function in a child process.

library_child_hooks.test.mjs chooses the cases for each RUNTIME.
"""

import os
import tempfile
from pathlib import Path

from case import PATIENCE_SECONDS, Case, jobs
from command import Command

AROUND = "--around=child_hooks_app:around"
WAYS = ["as_completed", "wait", "queue", "thread", "own loop"]


class HookCase(Case):
    def start(self, tasks, *options):
        log = Path(self.enterContext(tempfile.TemporaryDirectory())) / "log"
        command = "-m", "queen_jobs", "work", f"child_hooks_app:{tasks}", "--processes=1"
        worker = Command(self.addCleanup, log, *command, *options, env=os.environ | {"QUEUE": self.queue})
        worker.event("Running")
        return worker

    def async_result(self, name):
        queue = f"{self.queue}-async"
        jobs.create_queue(queue, retry_limit=0)
        job = jobs.wait(queue, jobs.add(queue, name), PATIENCE_SECONDS)
        self.assertEqual(job["state"], "completed", job["lastError"])
        return job.get("result")


class Hooks(HookCase):
    def assert_hooks_work(self, tasks):
        worker = self.start(tasks, AROUND, "--on-error=child_hooks_app:on_error")
        self.assertEqual(self.results("see_tenant", "see_tenant"), [[True, "Asia/Tokyo"]] * 2)
        self.assertEqual(self.results("see_renewals", "wait_in_each_way"), ["renewed", WAYS])
        [id] = self.add("fail")
        self.assertEqual(worker.event("on_error", id), ["parsing"])
        self.assertEqual(worker.event("left", id), ["True"])

    def test_without_async_tasks(self):
        self.assert_hooks_work("plain")

    def test_with_async_tasks(self):
        self.assert_hooks_work("mixed")

    def test_around_itself_goes_on(self):
        self.start("mixed", "--around=child_hooks_app:renewing_itself")
        self.assertEqual(self.results("see_renewals"), ["renewed"])

    def test_a_fork_that_exits_does_not_return_to_around(self):
        worker = self.start("mixed", AROUND)
        self.assertEqual(self.results("fork"), [3])
        self.assertEqual(len(worker.events("left")), 1)

    def test_the_background_task_of_an_async_job_goes_on(self):
        self.start("mixed")
        self.async_result("use_own_database")
        self.async_result("start_renewals")
        self.assertEqual(self.results("see_renewals", "see_renewals"), ["renewed"] * 2)
        self.assertTrue(self.async_result("is_background_alive"))


class Stops(HookCase):
    def test_the_loop_runs_during_a_query_and_during_the_clean_up_after_a_stop(self):
        worker = self.start("mixed", AROUND, "--grace-seconds=0")
        self.assertEqual(self.results("query"), [1])
        [id] = self.add("hang")
        worker.event("hanging", id)
        worker.process.terminate()
        self.assertEqual(worker.event("cleaned", id), ["renewed"])
        self.assertEqual(worker.event("left", id), ["True"])
        self.assertEqual(worker.status(), 0)


class PinnedLoops(HookCase):
    def test_without_async_tasks_it_runs_beside_a_plain_function(self):
        self.start("plain", AROUND, "--pin-loop")
        self.assertEqual(self.results("see_renewals", "wait_in_each_way"), ["renewed", WAYS])

    def test_the_log_names_the_option_for_an_object_of_one_thread(self):
        worker = self.start("mixed")
        self.async_result("use_imported_database")
        self.results("see_background_end")
        self.assertIn("--pin-loop", worker.event("An", "asyncio", "task", "has", "failed"))
        worker.process.terminate()
        self.assertEqual(worker.status(), 0)

        self.start("mixed", "--pin-loop")
        self.async_result("use_imported_database")
        self.results("pause")
        self.assertTrue(self.async_result("is_background_alive"))
