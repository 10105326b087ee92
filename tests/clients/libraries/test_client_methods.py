"""Reads ignore a transaction, and a task calls the public methods of its client. No broker runs."""

import inspect
import unittest
from unittest.mock import call, patch

from queen_jobs import AsyncFakeJobs, AsyncJobs, FakeJobs, Jobs

CALLS = {
    "get": call("id"),
    "wait": call("id", 5),
    "move": call("id", delay_seconds=5),
    "cancel": call("id"),
    "retry": call("id"),
    "unschedule": call("key"),
}


async def finish(result):
    return await result if inspect.isawaitable(result) else result


def task_of(jobs):
    return jobs.task("mail")(lambda payload: None)


class Async(unittest.IsolatedAsyncioTestCase):
    client = AsyncJobs
    fake = AsyncFakeJobs

    async def test_a_read_ignores_tx_with_one_warning(self):
        jobs = self.fake()
        task = task_of(jobs)
        await finish(task.add(1, id="id", flow={"key": "key"}))
        for read, *args in (
            (task.get, "id"),
            (task.wait, "id"),
            (task.list,),
            (task.is_paused,),
            (task.counts,),
            (task.workers,),
            (jobs.get, "mail", "id"),
            (jobs.wait, "mail", "id"),
            (jobs.flow, "key"),
        ):
            with self.subTest(read), self.assertLogs("queen_jobs") as logs:
                self.assertEqual(await finish(read(*args, tx=object())), await finish(read(*args)))
                [warning] = logs.output
                self.assertIn(f"{read.__name__} ignores tx", warning)

    def test_a_write_still_refuses_tx(self):
        self.assertRaises(TypeError, task_of(self.fake()).cancel, "id", tx=object())

    async def test_a_mock_sees_the_calls_of_a_task(self):
        for name, made in CALLS.items():
            jobs = self.client("no broker")
            task = task_of(jobs)
            for owner in jobs, self.client:
                with self.subTest(name), patch.object(owner, name, return_value=None) as method:
                    await finish(getattr(task, name)(*made.args, **made.kwargs))
                    method.assert_called_once_with("mail", *made.args, **made.kwargs)

    async def test_a_subclass_sees_them(self):
        seen = []

        class Audited(self.fake):
            def cancel(self, queue, id):
                seen.append((queue, id))
                return super().cancel(queue, id)

        task = task_of(Audited())
        await finish(task.add(1, id="id"))
        self.assertIs(await finish(task.cancel("id")), True)
        self.assertEqual(seen, [("mail", "id")])


class Blocking(Async):
    client = Jobs
    fake = FakeJobs
