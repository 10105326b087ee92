"""A producer and consumers run while every worker of the instance is killed with SIGKILL, three times."""
import asyncio
import itertools
import os

from scenario import Scenario, data, unique, until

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
