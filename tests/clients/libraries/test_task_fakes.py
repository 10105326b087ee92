"""The fakes with tasks."""
import asyncio
import copy
from unittest.mock import Mock

from queen_jobs import AsyncJobs, FakeJobs
from task_case import TaskCase, options_of


class Fakes(TaskCase):
    def test_a_real_client_is_fake_inside_the_block(self):
        task, tx = self.task(lambda payload, job: [payload, job.headers, bool(job.once(tx))]), Mock()
        for _ in range(2):
            with self.jobs.fake() as fake:
                id = task.add(1, tx=tx, headers={"a": "b"})
                self.jobs.add_in_transaction(tx, "other", 2)
                self.assertEqual([job.payload for job in fake.added()], [1, 2])
                self.assertEqual(task.wait(id, 3600)["state"], "ready")
                fake.run(around=lambda job, run: [job.id, *run()])
                self.assertEqual(self.result(task, id), [id, 1, {"a": "b"}, True])
                self.assertRaisesRegex(RuntimeError, "no worker", self.jobs.work, [task])
        self.assertEqual((tx.mock_calls, options_of(task)), ([], None))
        with self.assertRaises(KeyError), self.jobs.fake():
            raise KeyError
        task.add(1)
        self.assertEqual(options_of(task)["retryLimit"], 0)

    def test_async(self):
        jobs = AsyncJobs()

        @jobs.task("mail")
        async def send(payload, job):
            return await job.once(Mock())

        with jobs.fake() as fake:
            asyncio.run(send.add(1))
            asyncio.run(fake.run())
        self.assertIs(fake.added("mail")[0].result, True)

    def test_added_takes_a_task_or_its_name_and_nothing_else(self):
        task = self.task()
        with self.jobs.fake() as fake:
            task.add(1)
            self.jobs.add("other", 2)
        for given in task, task.name, task.name.encode():
            self.assertEqual([job.payload for job in fake.added(given)], [1])
        for given in task.function, [task], 7:
            self.assertRaisesRegex(TypeError, "takes a task or the name", fake.added, given)

    def test_added_warns_of_a_task_of_another_client(self):
        self.assertWarnsRegex(UserWarning, "belongs to another client", FakeJobs().added, self.task())

    def test_a_fake_follows_its_own_replacement(self):
        jobs = FakeJobs()
        with jobs.fake():
            jobs.add("mail", 1)
            jobs.run({"mail": lambda payload: payload + 1})
            self.assertEqual([job.result for job in jobs.added()], [2])
        self.assertEqual(jobs.added(), [])

    def test_a_change_to_what_get_returns_is_not_stored(self):
        jobs = FakeJobs()
        jobs.add("mail", [1], id="a")
        jobs.get("mail", "a")["data"].append(2)
        self.assertEqual(jobs.get("mail", "a")["data"], [1])

    def test_a_deep_copy_has_its_own_jobs(self):
        jobs = FakeJobs()
        jobs.add("mail", 1, id="a")
        self.assertTrue(copy.deepcopy(jobs).cancel("mail", "a"))
        self.assertEqual(jobs.added()[0].state, "ready")

    def test_a_paused_queue_runs_no_job(self):
        jobs = FakeJobs()
        jobs.create_queue("mail", paused=True)
        jobs.add("mail", 1)
        jobs.run({"mail": lambda payload: None})
        self.assertEqual(jobs.added()[0].state, "ready")

    def test_a_handler_learns_of_its_cancel(self):
        jobs = FakeJobs()
        signals = []

        def cancel(payload, job):
            jobs.cancel("mail", job.id)
            signals.append(job.signal.is_set())

        jobs.add("mail", 1)
        jobs.run({"mail": cancel})
        self.assertEqual(signals, [True])

    def test_options_pauses_and_pages(self):
        self.jobs, order = FakeJobs(), []
        low, high = self.task(order.append, schedules={"a": {"every_seconds": 5}}), self.task(order.append, priority=1)
        paused = self.task(lambda payload: 1 / 0)
        paused.pause()
        ids = [task.add(i) for i, task in enumerate([low, low, high, paused])]
        self.jobs.run()
        self.assertEqual(order, [2, 0, 1])
        self.assertEqual([schedule["key"] for schedule in self.jobs.schedules()], ["a"])
        last = low.list(state="completed", after=low.list(state="completed", limit=1)["next_after"])
        self.assertEqual(([job["id"] for job in last["jobs"]], last["next_after"]), ([ids[0]], None))
        paused.resume()
        self.assertRaises(ZeroDivisionError, self.jobs.run, [paused])
        self.assertEqual(paused.get(ids[3])["state"], "dead")
