"""A worker takes a job only for a child process that can run it."""

import os
import signal
import tempfile
import uuid
from pathlib import Path

from case import PATIENCE_SECONDS, Case, jobs, until
from command import Command
from task_case import http

LACKS = "A", "new", "child", "process", "has", "loaded", "code", "without", "the", "task"


class SlotsCase(Case):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.held = self.folder / "held"

    def start(self, *options):
        command = "-m", "queen_jobs", "work", "child_slots_app:jobs", "--processes=1"
        env = os.environ | {"QUEUE": self.queue, "FOLDER": str(self.folder)}
        return Command(self.addCleanup, self.folder / str(uuid.uuid4()), *command, *options, env=env)

    def ready(self, *options):
        worker = self.start(*options)
        worker.event("Running")
        return worker

    def delivered(self, worker):
        return {id for [id] in worker.events("delivered")}

    def result(self, queue, id):
        job = jobs.wait(queue, id, PATIENCE_SECONDS)
        self.assertEqual([attempt["outcome"] for attempt in job["history"]], ["completed"], job["lastError"])
        return job["result"]


class ReadyChildren(SlotsCase):
    def assert_takes_only(self, worker, queue, taken, left):
        """The worker's child is held up once it has run the jobs `taken`."""
        worker.event("held")
        jobs.wait(queue, taken[-1], PATIENCE_SECONDS)
        self.assertEqual(jobs.get(self.queue, left[0])["state"], "ready")
        self.assertEqual(self.delivered(worker), set(taken))
        self.held.unlink()
        self.result(self.queue, left[0])

    def check(self, name, *options, count=1, left=1):
        worker = self.ready(*options)
        self.held.touch()
        ids = self.add(*[name] * count, *["pid"] * left)
        self.assert_takes_only(worker, self.queue, ids[:count], ids[count:])

    def test_at_the_start(self):
        [id] = self.add("pid")
        self.held.touch()
        worker = self.start()
        worker.event("held")
        self.assertEqual(self.delivered(worker), set())
        self.held.unlink()
        self.result(self.queue, id)

    def test_after_the_limit_of_jobs(self):
        self.check("pid", "--max-jobs-per-child=1")

    def test_prefetch_ends_at_the_limit_of_jobs(self):
        self.check("pid", "--max-jobs-per-child=100", count=100, left=50)

    def test_after_the_limit_of_memory(self):
        self.check("pid", "--max-memory-per-child=1")

    def test_after_a_crash(self):
        self.check("crash")

    def test_during_on_error(self):
        self.check("fail", "--on-error=child_slots_app:on_error")

    def test_after_a_timeout(self):
        worker = self.ready()
        self.results("pid")
        self.held.touch()
        hung = jobs.add(f"{self.queue}-timed", "hang")
        worker.event("delivered", hung)
        taken = [id for [id] in worker.events("delivered")]
        self.assert_takes_only(worker, f"{self.queue}-timed", taken, self.add("pid"))

    def test_the_other_child_goes_on(self):
        worker = self.ready("--processes=2")
        self.held.touch()
        self.ended("crash")
        worker.event("held")
        self.assertEqual(len({pid for pid, _ in self.results(*["pid"] * 5)}), 1)


class NewerCode(SlotsCase):
    def remove_task(self, worker):
        """Replaces one child, and returns the queue that the new one lacks."""
        [[pid, _]] = self.results("pid")
        (self.folder / "removed").touch()
        os.kill(pid, signal.SIGKILL)
        self.assertEqual(worker.event(*LACKS)[0], f"{self.queue}-old,")
        return f"{self.queue}-old"

    def test_the_job_is_left_to_another_worker(self):
        worker = self.ready()
        old = self.remove_task(worker)
        id = jobs.add(old, "pid")
        until(lambda: [old] in [each["stuckQueues"] for each in http.get("workers").json()["workers"]])
        self.assertIn("newer code lacks the task", http.get(f"resources/queues/{old}/why").text)
        for _ in range(5):
            self.results("pid")
        until(lambda: jobs.get(old, id)["state"] == "ready")
        self.assertLessEqual(len(worker.events("delivered", id)), 1, "only a poll that was open may bring it")
        self.assertEqual(len(worker.events(*LACKS)), 1)

        (self.folder / "removed").unlink()
        self.start()
        self.assertEqual(self.result(old, id)[1], 1)

    def test_an_older_child_still_runs_the_task(self):
        old = self.remove_task(self.ready("--processes=2"))
        added = jobs.add_many(old, [{"payload": "pid"}] * 20)
        self.assertEqual(len({tuple(self.result(old, each.id)) for each in added}), 1)


class MemoryLimit(SlotsCase):
    def test_a_value_above_the_memory_of_the_machine_gets_one_warning(self):
        machine_mib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE") >> 20
        for mib, warnings in (machine_mib, 0), (machine_mib + 1, 1):
            worker = self.ready(f"--max-memory-per-child={mib}")
            self.assertEqual(len(worker.events("--max-memory-per-child", str(mib), "has", "no", "effect,")), warnings)
