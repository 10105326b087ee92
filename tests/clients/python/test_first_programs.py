"""First programs: consume() with its default settings, and handlers that are slow or fail."""
import asyncio
from collections import Counter

from scenario import Scenario, data, items, patiently, until


class Consuming(Scenario):
    async def consume(self, builder, handler):
        """Runs the consumers until the queue is drained. Each run of the handler renews the patience."""
        async def drained():
            return (await self.client.admin.get_queue_depth(self.name, "g"))["pending"] == 0 and self.runs

        async def has_moved():
            return len(self.runs) > runs or await drained()

        stop = asyncio.Event()
        consumers = asyncio.ensure_future(builder.timeout_millis(500).consume(handler, signal=stop))
        try:
            while not await drained():
                runs = len(self.runs)
                await asyncio.sleep(0.05)
                await until(has_moved)
        finally:
            stop.set()
        await patiently(consumers)

    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.runs = []

    async def dead_letters(self):
        return data((await self.queue().dlq().get())["messages"])


class FirstPrograms(Consuming):
    async def test_consumers_of_single_messages_get_them_in_order(self):
        async def handle(message):
            self.runs.append(message["data"])

        await self.queue().push(items(range(100)))
        await self.consume(self.group("g").batch(1).concurrency(4).each(), handle)
        self.assertEqual(self.runs, list(range(100)))

    async def test_ten_consumers_do_slow_jobs_ten_at_a_time(self):
        for job in range(50):
            await self.queue().partition(f"p{job}").push({"data": job})
        running, simultaneous = set(), []

        async def handle(message):
            self.runs.append(message["data"])
            running.add(message["data"])
            round_end = -(-len(self.runs) // 10) * 10
            await until(lambda: len(self.runs) >= round_end)
            simultaneous.append(len(running))
            await asyncio.sleep(1.1)
            running.remove(message["data"])

        await self.consume(self.queue().group("g").concurrency(10).each(), handle)
        self.assertEqual(sorted(self.runs), list(range(50)))
        self.assertEqual(max(simultaneous), 10)

    async def test_jobs_that_together_outlast_the_lease_run_once_and_in_order(self):
        await self.queue().config({"lease_time": 3}).create()
        await self.queue().push(items(range(20)))

        async def handle(message):
            self.runs.append(message["data"])
            await asyncio.sleep(0.2)

        await self.consume(self.queue().group("g").concurrency(2).each(), handle)
        self.assertEqual(self.runs, list(range(20)))

    async def test_a_batch_handler_loses_only_the_mail_that_always_fails(self):
        await self.queue().push(items(range(1, 21)))

        async def send(messages):
            for mail in data(messages):
                if mail == 11:
                    raise ValueError("no such address")
                self.runs.append(mail)

        await self.consume(self.queue().group("g").concurrency(2), send)
        self.assertEqual(await self.dead_letters(), [11])
        self.assertEqual(Counter(self.runs), {mail: 2 if mail < 11 else 1 for mail in range(1, 21) if mail != 11})

    async def test_jobs_that_each_fail_once_all_succeed(self):
        await self.queue().push(items(range(10)))

        async def handle(message):
            self.runs.append(message["data"])
            if self.runs.count(message["data"]) == 1:
                raise ValueError("try again")

        await self.consume(self.queue().group("g").concurrency(2).each(), handle)
        self.assertEqual(await self.dead_letters(), [])
        self.assertEqual(self.runs, sorted(2 * list(range(10))))
