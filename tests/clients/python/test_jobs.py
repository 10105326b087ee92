"""A job queue through the unchanged client, with its default consumers."""
import asyncio
from collections import Counter

from scenario import data, items, since_2, until
from test_first_programs import Consuming


class Jobs(Consuming):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.expected_warnings.add("completedRetentionSeconds stays 604800: the default that create() of a client "
                                   "sends does not change it; send it alone")
        await self.queue().config({"profile": "jobs", "retryDelay": 20, "retryBackoff": 2}).create()
        await self.queue().create()
        self.failed = set()

    async def test_jobs_without_a_partition_run_side_by_side(self):
        await self.queue().push(items(range(50)))

        async def handle(message):
            self.runs.append(message["data"])
            await until(lambda: len(self.runs) >= 10)

        await self.consume(self.group("g").concurrency(10).each(), handle)
        self.assertEqual(sorted(self.runs), list(range(50)))

    def fails_once(self, message):
        """Every twentieth job fails at its first run. Any other run is recorded as done."""
        if message["data"] % 20 == 7 and message["data"] not in self.failed:
            self.failed.add(message["data"])
            return True
        self.runs.append(message["data"])
        return False

    async def test_a_batch_handler_that_runs_its_jobs_in_parallel_and_acks_each_does_each_once(self):
        async def run(message):
            await asyncio.sleep(message["data"] * 7 % 5 / 1000)
            answer = await self.client.ack(message, not self.fails_once(message), {"group": "g"})
            self.assertTrue(answer["success"], answer)

        async def handle(messages):
            sizes.append(len(messages))
            await asyncio.gather(*map(run, messages))

        # With auto_ack, the library then completes the whole batch, failed jobs included.
        for auto_ack, count in ((False, 1000), (True, 200)):
            self.runs, self.failed, sizes = [], set(), []
            await self.queue().push(items(range(count)))
            await self.consume(self.group("g").concurrency(2).auto_ack(auto_ack).batch(10).partitions(10), handle)
            self.assertEqual((sorted(self.runs), len(self.failed), max(sizes)), (list(range(count)), count // 20, 10))

    @since_2
    async def test_each_goes_on_with_its_batch_after_a_failure(self):
        async def handle(message):
            if self.fails_once(message):
                raise ValueError("try again")

        await self.queue().push(items(range(400)))
        await self.consume(self.group("g").concurrency(4).each(), handle)
        self.assertEqual((sorted(self.runs), len(self.failed)), (list(range(400)), 20))

    async def test_a_default_consumer_gets_jobs_in_push_order_and_in_growing_batches(self):
        async def handle(messages):
            self.runs.append(data(messages))

        for first in range(0, 1000, 250):
            await self.queue().push(items(range(first, first + 250)))
        await self.consume(self.group("g"), handle)
        self.assertEqual([job for batch in self.runs for job in batch], list(range(1000)))
        self.assertGreater(max(map(len, self.runs)), 1)

    async def test_no_quick_job_waits_behind_the_long_jobs_of_three_consumers_in_ten(self):
        async def handle(message):
            if message["data"] in (20, 60, 100):
                await until(lambda: len(self.runs) >= 297)
            self.runs.append(message["data"])

        await self.queue().push(items(range(300)))
        await self.consume(self.group("g").concurrency(10).batch(1), handle)
        self.assertEqual((sorted(self.runs), sorted(self.runs[297:])), (list(range(300)), [20, 60, 100]))

    async def test_a_job_that_always_fails_holds_up_no_other(self):
        await self.queue().push(items(range(10)))

        async def handle(message):
            self.runs.append((message["data"], message["deliveryAttempt"], message.get("lastError")))
            if message["data"] == 3:
                await until(lambda: message["deliveryAttempt"] == 1 or len(self.runs) > 10)
                raise ValueError("no such address")

        await self.consume(self.group("g").concurrency(2).batch(1).each(), handle)
        self.assertEqual(await self.dead_letters(), [3])
        self.assertEqual(Counter(job for job, _, _ in self.runs), {job: 4 if job == 3 else 1 for job in range(10)})
        self.assertEqual([attempt for job, attempt, _ in self.runs if job == 3], [1, 2, 3, 4])

    async def test_a_named_partition_runs_one_message_at_a_time_beside_its_retries(self):
        await self.queue().partition("p").push(items(range(40)))
        running, simultaneous = [], set()

        async def handle(message):
            running.append(message)
            await asyncio.sleep(0.005)
            simultaneous.add(len(running))
            running.remove(message)
            if self.fails_once(message):
                raise ValueError("try again")

        await self.consume(self.group("g").concurrency(4).each(), handle)
        self.assertEqual((sorted(self.runs), simultaneous), (list(range(40)), {1}))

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

    @since_2
    async def test_one_bad_job_without_retries_is_the_only_dead_letter_of_a_default_consumer(self):
        async def handle(messages):
            if 150 in data(messages):
                raise ValueError("bad")
            self.runs += data(messages)

        await self.queue().config({"retryLimit": 0}).create()
        await self.queue().push(items(range(200)))
        await self.consume(self.group("g"), handle)
        self.assertEqual((await self.dead_letters(), len(self.runs)), ([150], 199))
