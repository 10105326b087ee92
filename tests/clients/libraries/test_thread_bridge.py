"""A timeout of an async task while its plain `around` runs in a thread. No broker runs."""

import asyncio
import threading
import unittest
from unittest.mock import AsyncMock

from queen_jobs._tasks.thread_bridge import run_with_thread


class Cancelling(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.proceed = threading.Event()
        self.addCleanup(self.proceed.set)

    async def start_and_cancel(self, rest):
        def body(finish):
            self.proceed.wait(300)
            return rest(finish)

        task = asyncio.create_task(run_with_thread(body))
        await asyncio.sleep(0)
        task.cancel()
        await asyncio.sleep(0)
        self.assertFalse(task.done(), "the job must keep its slot while its thread runs")
        return task

    async def test_the_function_does_not_start_after_a_cancel(self):
        function = AsyncMock()
        task = await self.start_and_cancel(lambda finish: finish(function()))
        self.proceed.set()
        with self.assertRaises(asyncio.CancelledError):
            await task
        function.assert_not_awaited()

    async def test_a_second_cancel_does_not_wait_for_the_thread(self):
        task = await self.start_and_cancel(lambda finish: None)
        task.cancel()
        await asyncio.sleep(0)
        self.assertTrue(task.cancelled())
