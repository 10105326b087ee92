"""A job queue through the unchanged client, with its default consumers."""
import asyncio
from collections import Counter

from scenario import data, items, until
from test_first_programs import Consuming


class Jobs(Consuming):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.expected_warnings.add("completedRetentionSeconds stays 604800: with a profile, the default that create() of a client "
                                   "sends does not change it; send it alone")
        await self.queue().config({"profile": "jobs", "retryDelay": 20, "retryBackoff": 2}).create()
        await self.queue().create()

    async def test_jobs_without_a_partition_run_side_by_side(self):
        await self.queue().push(items(range(50)))

        async def handle(message):
            self.runs.append(message["data"])
            await until(lambda: len(self.runs) >= 10)

        await self.consume(self.group("g").concurrency(10).each(), handle)
        self.assertEqual(sorted(self.runs), list(range(50)))

    async def test_a_job_that_always_fails_holds_up_no_other(self):
        await self.queue().partition("p").push(items(range(10)))

        async def handle(message):
            self.runs.append((message["data"], message["deliveryAttempt"], message.get("lastError")))
            if message["data"] == 3:
                await until(lambda: message["deliveryAttempt"] == 1 or len(self.runs) > 10)
                raise ValueError("no such address")

        await self.consume(self.group("g").concurrency(2).each(), handle)
        self.assertEqual(await self.dead_letters(), [3])
        self.assertEqual(Counter(job for job, _, _ in self.runs), {job: 4 if job == 3 else 1 for job in range(10)})
        self.assertEqual([attempt for job, attempt, _ in self.runs if job == 3], [1, 2, 3, 4])

    async def test_a_batch_of_any_size_loses_only_the_job_that_always_fails(self):
        await self.queue().push(items(range(40)))

        async def send(messages):
            await asyncio.sleep(0)
            if 11 in data(messages):
                raise ValueError("no such address")
            self.runs.extend(data(messages))

        await self.consume(self.group("g").batch(40).partitions(40), send)
        self.assertEqual(await self.dead_letters(), [11])
        self.assertEqual(sorted(self.runs), [job for job in range(40) if job != 11])
