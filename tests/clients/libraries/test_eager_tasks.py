"""A worker in a loop that starts its tasks eagerly."""
import asyncio
import sys

from case import Case


def make_eager(loop):
    loop.set_task_factory(asyncio.eager_task_factory)


class EagerTasks(Case):
    def test_plain_handler(self):
        self.work(lambda payload: payload, make_eager)
        self.assertEqual(self.results(1) + self.results(2, 3), [1, 2, 3])

    def test_async_handler(self):
        async def leave():
            sys.exit("no user")

        async def handle(payload, job):
            if payload == "exit":
                await asyncio.create_task(leave())
            if payload == "progress":
                await job.progress(1)
            return payload

        self.work(handle, make_eager)
        self.assertEqual(self.results(1), [1])
        self.assertIn("no user", self.ended("exit")[0]["lastError"])
        self.assertEqual(self.results("progress", 2), ["progress", 2])
