"""Which jobs a worker gives back when the event loop of its handlers hangs."""
import asyncio
import threading
import time
from contextlib import asynccontextmanager
from types import SimpleNamespace
from unittest import mock

from case import PATIENCE_SECONDS, Case, jobs, until


class BlockedLoop(Case):
    def setUp(self):
        super().setUp()
        self.free = threading.Event()
        self.blocks = threading.Semaphore(0)
        self.started = []
        self.skipped_seconds = 0
        # Only the watch of the loop sees the skipped time, so no real lease can run out.
        clock = SimpleNamespace(monotonic=lambda: time.monotonic() + self.skipped_seconds, perf_counter=time.perf_counter)
        for module in "_worker.blocked_loop", "_worker.state", "_execution.loops":
            self.replace(f"queen_jobs.{module}.time", clock)

    def tearDown(self):
        self.free.set()

    def replace(self, target, replacement):
        patch = mock.patch(target, replacement)
        patch.start()
        self.addCleanup(patch.stop)

    async def block(self):
        self.blocks.release()
        self.free.wait(2 * PATIENCE_SECONDS)

    async def handle(self, payload):
        self.started.append(payload)
        if payload == "block":
            await self.block()
        if payload == "block in a task":
            await asyncio.gather(self.block())
        while not self.free.is_set():
            await asyncio.sleep(0.05)

    def skip_leases_until(self, id, outcome):
        def has_outcome():
            self.skipped_seconds += 61
            return self.outcomes(id)[:1] == [outcome]

        self.assertTrue(self.blocks.acquire(timeout=PATIENCE_SECONDS))
        until(has_outcome)

    def assert_gives_back_only(self, waiting, *, kept):
        self.skip_leases_until(waiting, "postponed")
        self.assertFalse(self.client.healthy())
        self.free.set()
        for id in waiting, kept:
            self.assertEqual(jobs.wait(self.queue, id, PATIENCE_SECONDS)["state"], "completed")
        self.assertEqual(self.outcomes(kept), ["completed"])
        until(self.client.healthy)

    def test_a_handler_that_blocks_keeps_its_job(self):
        waiting, blocking = self.add("wait", "block")
        self.client = self.work(self.handle, concurrency=2)
        self.assert_gives_back_only(waiting, kept=blocking)

    def test_a_handler_whose_task_blocks_keeps_its_job(self):
        waiting, blocking = self.add("wait", "block in a task")
        self.client = self.work(self.handle, concurrency=2, contain=False)
        self.assert_gives_back_only(waiting, kept=blocking)

    def test_a_job_in_a_thread_stays_when_the_application_blocks(self):
        def handle(payload):
            if payload == "wait":
                return self.handle(payload)
            self.started.append(payload)
            return self.free.wait(2 * PATIENCE_SECONDS)

        loops = []
        waiting, in_thread = self.add("wait", "thread")
        self.client = self.work(handle, loops.append, concurrency=2)
        until(lambda: len(self.started) == 2)
        asyncio.run_coroutine_threadsafe(self.block(), loops[0])
        self.assert_gives_back_only(waiting, kept=in_thread)

    def test_a_job_that_only_waits_for_its_clean_up_is_completed(self):
        @asynccontextmanager
        async def blocked_clean_up():
            yield
            await self.block()

        self.replace("queen_jobs._execution.attempt.fresh_shared_connections", blocked_clean_up)
        [id] = self.add(0)
        self.work(lambda payload: asyncio.sleep(0), concurrency=1)
        self.skip_leases_until(id, "completed")

    def test_handlers_that_block_in_turn_keep_their_jobs(self):
        checks = mock.Mock(side_effect=lambda: time.monotonic() + self.skipped_seconds)
        self.replace("queen_jobs._worker.blocked_loop.time", SimpleNamespace(monotonic=checks))

        def block_for_a_check():
            before = checks.call_count
            until(lambda: checks.call_count >= before + 2)

        async def block_briefly(payload):
            self.started.append(payload)
            while len(self.started) < 3:
                await asyncio.sleep(0)
            await asyncio.sleep(0)
            block_for_a_check()
            self.skipped_seconds += 35
            block_for_a_check()
            await asyncio.sleep(0)

        self.work(block_briefly, concurrency=3)
        self.results(1, 2, 3)
