"""The fakes with tasks."""
import asyncio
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

    def test_options_pauses_and_pages(self):
        self.jobs, order = FakeJobs(), []
        low, high = self.task(order.append, schedules={"a": {"every_seconds": 5}}), self.task(order.append, priority=1)
        paused = self.task(lambda payload: 1 / 0)
        paused.pause()
        ids = [task.add(i) for i, task in enumerate([low, low, high, paused])]
        self.jobs.run()
        self.assertEqual(order, [2, 0, 1])
        self.assertEqual([schedule["key"] for schedule in self.jobs.schedules()], ["a"])
        last = low.list(state="completed", after=low.list(limit=1)["next_after"])
        self.assertEqual(([job["id"] for job in last["jobs"]], last["next_after"]), ([ids[1]], None))
        paused.resume()
        self.assertRaises(ZeroDivisionError, self.jobs.run, [paused])
        self.assertEqual(paused.get(ids[3])["state"], "dead")
