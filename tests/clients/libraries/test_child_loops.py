"""A child's event loop keeps a background task's objects usable.

library_children.test.mjs runs this in each RUNTIME.
"""

import os
import tempfile
import unittest
from pathlib import Path

from case import PATIENCE_SECONDS, Case, jobs
from command import Command

AROUND = "--around=child_loops_app:around"
HAS_THREADS = os.environ.get("RUNTIME") != "gevent"
PAUSE = "A", "plain", "function", "has", "paused"


class Loops(Case):
    def start(self, tasks, *options):
        log = Path(self.enterContext(tempfile.TemporaryDirectory())) / "log"
        command = "-m", "queen_jobs", "work", f"child_loops_app:{tasks}", "--processes=1"
        worker = Command(self.addCleanup, log, *command, *options, env=os.environ | {"QUEUE": self.queue})
        worker.event("Running")
        return worker

    def assert_measures(self, text):
        queue = f"{self.queue}-async"
        jobs.create_queue(queue, retry_limit=0)
        job = jobs.wait(queue, jobs.add(queue, text), PATIENCE_SECONDS)
        self.assertEqual(job.get("result"), len(text), job["lastError"])

    def assert_stops(self, worker):
        worker.process.terminate()
        self.assertEqual(worker.status(), 0)
        self.assertNotIn("Traceback", worker.output())

    def assert_both_kinds_run(self, worker):
        [child] = self.results("query")
        self.assertEqual(worker.events(*PAUSE), [])
        for text in "x" * 300_000, "y", "z" * 900_000:
            self.assert_measures(text)
            self.assertEqual(self.results("query", "query"), [child, child])
        self.assertEqual(self.results("use_loop"), ["ValueError"])
        self.assert_stops(worker)

    def test_plain_and_async_jobs_share_a_child_with_a_background_task(self):
        for options, pauses in ([], 0), (["--pin-loop"], 1):
            with self.subTest(options):
                worker = self.start("mixed", *options)
                self.assert_both_kinds_run(worker)
                self.assertEqual(len(worker.events(*PAUSE)), pauses)

    def test_a_plain_function_inside_an_async_around(self):
        for tasks in "plain", "mixed":
            with self.subTest(tasks):
                worker = self.start(tasks, AROUND)
                self.assertEqual(self.results("report"), [True], "the token function needs the child's loop")
                self.assertEqual(self.results("return_coroutine", "report_from_thread"), ["awaited", "thread"])
                if HAS_THREADS:
                    self.assertEqual(self.results("report_from_own_loop"), ["loop"])
                self.assertEqual(self.results("use_loop"), ["ValueError"])
                self.assert_stops(worker)

    def test_a_thread_that_waits_for_the_paused_loop_gets_a_warning(self):
        worker = self.start("mixed", AROUND, "--pin-loop")
        self.add("use_loop_from_thread")
        worker.event(*PAUSE)

    @unittest.skipUnless(HAS_THREADS, "gevent has only one real thread")
    def test_without_async_tasks_the_loop_runs_beside_a_plain_function(self):
        worker = self.start("mixed", AROUND, f"--queues={self.queue}")
        self.results("wait_for_tick", "wait_for_tick")
        self.assertEqual(worker.events(*PAUSE), [])
