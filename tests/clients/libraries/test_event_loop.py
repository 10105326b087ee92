"""A worker shares the application's event loop, depends on it as little as it can, and leaves it as it was."""
import asyncio
import contextvars
import gc
import os
import threading
import weakref
from concurrent.futures import ThreadPoolExecutor

from case import PATIENCE_SECONDS, Case, await_renewal, jobs, new_queue, until
from queen_jobs import AsyncFakeJobs, AsyncJobs


class BusyLoop(Case):
    def test_acks_and_renews_while_a_handler_blocks_the_loop(self):
        ids = []

        async def block(payload, job):
            await asyncio.sleep(0)
            if ids:
                until(lambda: self.outcomes(ids[0]) == ["completed"])
                await_renewal(job)
            ids.append(job.id)

        self.work(block, lease_seconds=6)
        self.results(1, 2)

    def test_gives_back_unstarted_jobs_while_the_loop_is_stuck(self):
        free, started = threading.Event(), []

        async def block(payload):
            started.append(payload)
            free.wait(PATIENCE_SECONDS)

        _, waiting = self.add(1, 2)
        client = self.work(block, lease_seconds=3, timeout_seconds=1, concurrency=2)
        until(lambda: started and jobs.get(self.queue, waiting)["state"] != "running")
        self.assertFalse(client.healthy())
        free.set()
        self.assertEqual(jobs.wait(self.queue, waiting)["state"], "completed")
        self.assertEqual((started, self.outcomes(waiting)), ([1, 2], ["completed"]))

    def test_needs_no_thread_of_the_default_executor(self):
        free = threading.Event()

        def fill(loop):
            loop.set_default_executor(ThreadPoolExecutor(1))
            loop.run_in_executor(None, free.wait)

        async def report(payload, job):
            await job.progress(7)
            await_renewal(job)
            return jobs.get(job.queue, job.id)["progress"]

        self.work(report, fill, AsyncJobs(os.environ["QUEEN_URL"].replace("127.0.0.1", "localhost")), lease_seconds=6)
        self.addCleanup(free.set)
        self.assertEqual(self.results(1), [7])


class Isolation(Case):
    def test_each_job_gets_a_copy_of_the_callers_context(self):
        tenant = contextvars.ContextVar("tenant")

        async def swap(payload):
            return tenant.set(payload).old_value

        for handler in swap, lambda payload: tenant.set(payload).old_value:
            self.queue = new_queue()
            self.work(handler, lambda loop: tenant.set("caller"), concurrency=1)
            self.assertEqual(self.results(1, 2), ["caller", "caller"])

    def test_frees_the_locals_of_failed_handlers_without_a_collection(self):
        alive = weakref.WeakSet()

        def fail(payload):
            alive.add(local := threading.Event())
            raise ValueError(id(local))

        async def async_fail(payload):
            alive.add(local := threading.Event())
            await asyncio.sleep(payload)
            raise ValueError(id(local))

        gc.disable()
        self.addCleanup(gc.enable)
        for handler in async_fail, fail:
            self.queue = new_queue()
            self.work(handler, timeout_seconds=0.2)
            self.assertEqual([job["state"] for job in self.ended(0, 3600)], ["dead", "dead"])
            until(lambda: not alive)


class Patches(Case):
    def test_the_last_worker_restores_the_task_factory(self):
        def own(loop, call, **options):
            return asyncio.Task(call, loop=loop, **options)

        async def main():
            loop, client, workers = asyncio.get_running_loop(), AsyncJobs(), []
            loop.set_task_factory(own)
            for queue in self.queue, new_queue():
                workers.append(asyncio.create_task(client.work({queue: lambda payload: asyncio.sleep(0)})))
                await client.wait(queue, await client.add(queue, 1))
            for worker in workers:
                self.assertIsNot(loop.get_task_factory(), own)
                worker.cancel()
                await asyncio.wait([worker])
            self.assertIs(loop.get_task_factory(), own)
            self.assertFalse(client.healthy())

            await (fake := AsyncFakeJobs()).add("q", 1)
            await fake.run({"q": lambda payload: asyncio.sleep(0)})
            self.assertIs(loop.get_task_factory(), own)

        asyncio.run(main())

    def test_patches_nothing_without_contain(self):
        async def look(payload):
            stop.set()
            loop = asyncio.get_running_loop()
            return [loop.get_task_factory() is not None, "run_in_executor" in vars(loop)]

        for contain in True, False:
            [id], stop = self.add(1), threading.Event()
            jobs.work({self.queue: look}, stop=stop, contain=contain, concurrency=1)
            self.assertEqual(jobs.get(self.queue, id)["result"], [contain, contain])

    def test_refuses_a_switch_that_is_no_boolean(self):
        for name in "contain", "hold_slots":
            self.assertRaisesRegex(TypeError, f"{name} must be true or false", jobs.work, {"q": print}, **{name: "no"})


class Shutdown(Case):
    def test_leaves_a_job_to_its_lease_when_the_loop_shuts_down(self):
        [id], started = self.add(1), asyncio.Event()

        async def hang(payload):
            started.set()
            await asyncio.sleep(3600)

        async def main():
            self.worker = asyncio.create_task(AsyncJobs().work({self.queue: hang}, concurrency=1))
            await started.wait()

        asyncio.run(main())
        self.assertEqual(jobs.get(self.queue, id)["state"], "running")
