"""Each feature of the client, while every worker of the instance is killed with SIGKILL."""
import asyncio
import itertools
import os

import httpx
import queen
from scenario import TOKENS, URL, Scenario, data, items, since_2, unique, until

KILL_CHANNEL = 3  # python.test.mjs answers a byte on this descriptor with the number of workers it killed.


def kill_workers():
    os.write(KILL_CHANNEL, b"k")
    return int(os.read(KILL_CHANNEL, 16))


class WorkerKill(Scenario):
    async def test_nothing_acknowledged_is_lost_and_each_step_commits_once(self):
        self.allowed_statuses |= {502, 503}
        client, out = self.connect(retry_attempts=10, retry_delay_millis=50), unique()
        await self.queue().config({"lease_time": 2}).create()
        pushed, handled, committed = [], [], []
        stop_producing, stop_consuming = asyncio.Event(), asyncio.Event()

        async def produce():
            for n in itertools.count():
                if stop_producing.is_set():
                    return
                [result] = await client.queue(self.name).partition(f"p{n % 8}").push({"data": n})
                self.assertIn(result["status"], ["queued", "duplicate"])
                pushed.append(n)

        async def handle(messages):
            handled.extend(data(messages))

        async def forward(messages):
            step = client.transaction().ack(messages, "completed", {"consumer_group": "steps"})
            try:
                await step.queue(out).partition(messages[0]["partition"]).push([{"data": n} for n in data(messages)]).commit()
            except Exception:
                return  # The lease ended, or the client repeated a commit whose answer was lost.
            committed.extend(data(messages))

        async def consume(group, handler, auto_ack):
            builder = client.queue(self.name).group(group).subscription_mode("all").concurrency(2).batch(10).partitions(1)
            await builder.auto_ack(auto_ack).timeout_millis(200).consume(handler, signal=stop_consuming)

        async def progress():
            marks = [(record, len(record) + 16) for record in (pushed, handled, committed)]
            await until(lambda: all(len(record) >= mark for record, mark in marks))

        async def drained():
            return [(await client.admin.get_queue_depth(self.name, group))["pending"] for group in ("acks", "steps")] == [0, 0]

        async with asyncio.TaskGroup() as tasks:
            producer = tasks.create_task(produce())
            tasks.create_task(consume("acks", handle, auto_ack=True))
            tasks.create_task(consume("steps", forward, auto_ack=False))
            for _ in range(3):
                await progress()
                self.assertGreater(await asyncio.to_thread(kill_workers), 0)
            await progress()
            stop_producing.set()
            await producer
            await until(drained)
            stop_consuming.set()

        self.assertEqual(sorted(set(handled)), pushed)
        self.assertEqual(len(committed), len(set(committed)))
        for name in (self.name, out):
            # The sort is stable, so this compares the order within each partition too.
            by_partition = sorted(await self.stored(name), key=lambda message: message["partition"])
            self.assertEqual(data(by_partition), sorted(pushed, key=lambda n: n % 8))

    async def test_buffers_timers_streams_and_ephemeral_queues_keep_their_messages(self):
        self.allowed_statuses |= {502, 503}
        client, out, timed = self.connect(retry_attempts=10, retry_delay_millis=50), unique(), unique()
        await self.queue().config({"lease_time": 2}).create()
        stream = queen.Stream.from_(client.queue(self.name)).map(lambda message: {"n": message["data"]}).to(client.queue(out))
        runner = await stream.run(self.name, URL, bearer_token=TOKENS["read-write"], subscription_mode="all", max_wait_millis=100)
        self.addAsyncCleanup(runner.stop)
        for n in range(3):
            await client.queue(self.name).buffer({"message_count": 1000, "time_millis": 600000}).push(items(range(10 * n, 10 * n + 10)))
            await client.timers.schedule(timed, f"k{n}", n, delay_ms=300)
            await client.ephemeral.push(self.name, n)
            await asyncio.gather(client.flush_all_buffers(), asyncio.to_thread(kill_workers))
            await until(self.has_workers)

        async def arrived():
            return len(await self.stored(out)) >= 30 and len(await self.stored(timed)) >= 3

        await until(arrived)
        self.assertEqual([value["n"] for value in data(await self.stored(out))], list(range(30)))
        self.assertEqual(data(await self.stored(timed)), [0, 1, 2])
        self.assertEqual([message["payload"] for message in (await client.ephemeral.pop(self.name, batch=9))["messages"]], [0, 1, 2])

    @since_2
    async def test_keys_locks_reads_and_administration_continue(self):
        self.allowed_statuses |= {502, 503}
        client = self.connect(retry_attempts=10, retry_delay_millis=50)
        await client.queue(self.name).partition("p").push(items([1, 2]))
        version = (await client.kv.put(self.name, "k", "before", forever=True))["version"]
        async with client.lock(self.name, ttl_seconds=300) as lock:
            self.assertGreater(await asyncio.to_thread(kill_workers), 0)
            self.assertEqual((await client.kv.get(self.name, "k"))["value"], "before")
            await until(self.has_workers)
            self.assertTrue(await client.kv.put(self.name, "k", "after", forever=True, expect=version))
            self.assertFalse(await client.lock(self.name, ttl_seconds=300).acquire())
            self.assertTrue(await lock.renew())
        self.assertFalse(await client.locks.get(self.name))
        self.assertEqual([record["payload"] for record in (await client.queue(self.name).fetch(["p"]))["p"]["records"]], [1, 2])
        self.assertEqual((await client.admin.get_queue_depth(self.name))["pending"], 2)

    async def has_workers(self):
        """The calls that follow are not safe to repeat, so they wait until a worker answers."""
        async with httpx.AsyncClient() as http:
            return (await http.get(f"{URL}/health")).is_success
