"""Streams: operators, windows, gates and their state in the broker."""
import asyncio

import queen
from queen.streams.runtime.register import StreamsConfigHashMismatch
from scenario import TOKENS, URL, Scenario, data, items, unique, until

MINUTE_START_MS = 1_700_000_040_000


def events(*pairs):
    return items({"at": MINUTE_START_MS + 1000 * second, "n": n} for second, n in pairs)


def event_time(message):
    return message["data"]["at"]


def add(total, event):
    return total + event["n"]


class Streams(Scenario):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.out = unique()

    def source(self):
        return queen.Stream.from_(self.queue())

    async def start(self, stream, **options):
        runner = await stream.run(self.name, URL, bearer_token=TOKENS["read-write"], subscription_mode="all", max_wait_millis=100,
                                  **options)
        self.addAsyncCleanup(runner.stop)
        return runner

    async def process(self, stream, pushed, **options):
        """Runs the stream over more input, stops it, and returns all the output so far."""
        await self.queue().push(pushed)
        runner = await self.start(stream.to(self.queue(self.out)), **options)
        await until(lambda: runner.metrics()["messagesTotal"] >= len(pushed) or runner.metrics()["lastError"])
        await runner.stop()
        self.assertIsNone(runner.metrics()["lastError"])
        await self.assert_drained(options.get("consumer_group", f"streams.{self.name}"))
        return data(await self.stored(self.out))

    async def test_stateless_operators_feed_the_sink(self):
        stream = queen.Stream.from_queue(self.queue()).filter(lambda m: m["data"] % 2).flat_map(lambda m: [m["data"], -m["data"]])
        self.assertEqual(await self.process(stream, items(range(5))), [{"value": n} for n in (1, -1, 3, -3)])

    async def test_a_window_keeps_its_state_and_watermark_across_a_restart(self):
        stream = (self.source().window_tumbling(seconds=10, event_time=event_time, idle_flush_ms=0)
                  .aggregate({"count": lambda event: 1, "sum": lambda event: event["n"]}))
        self.assertEqual(await self.process(stream, events((1, 1), (5, 2))), [])
        too_late = (2, 1000)
        self.assertEqual(await self.process(stream, events(too_late, (6, 4), (11, 8))), [{"count": 3, "sum": 7}])

    async def test_a_group_of_any_name_keeps_state_on_a_job_queue(self):
        await self.queue().config({"leaseScope": "message"}).create()
        stream = self.source().key_by(lambda _: "all").window_tumbling(seconds=10, event_time=event_time, idle_flush_ms=0)
        output = await self.process(stream.aggregate({"sum": lambda event: event["n"]}),
                                    events((1, 1), (2, 2), (3, 4), (4, 8), (5, 16), (11, 32)), consumer_group="own")
        self.assertEqual(output, [{"sum": 31}])

    async def test_a_sliding_window_counts_an_event_in_each_window(self):
        stream = self.source().window_sliding(size=20, slide=10, event_time=event_time, idle_flush_ms=0).reduce(add, 0)
        output = await self.process(stream, events((1, 1), (11, 2), (59, 100)), batch_size=1)
        self.assertEqual(sorted(result["value"] for result in output), [1, 2, 3])

    async def test_a_session_ends_after_its_gap(self):
        stream = self.source().window_session(gap=5, event_time=event_time, idle_flush_ms=0).reduce(add, 0)
        self.assertEqual(await self.process(stream, events((0, 1), (4, 2), (8, 4), (30, 100)), batch_size=2), [{"value": 7}])

    async def test_a_calendar_window_is_kept_for_each_key(self):
        stream = (self.source().key_by(lambda m: m["data"]["n"] % 2).window_cron(every="minute", event_time=event_time, idle_flush_ms=0)
                  .reduce(add, 0).map(lambda total, context: {context["key"]: total}))
        output = await self.process(stream, events((0, 1), (10, 2), (59, 3), (61, 100)), batch_size=2)
        self.assertCountEqual(output, [{"1": 4}, {"0": 2}])

    async def test_an_idle_window_is_flushed_once(self):
        await self.queue().push(events((0, 1), (0, 2)))
        runner = await self.start(self.source().window_tumbling(seconds=1, idle_flush_ms=100).reduce(add, 0).to(self.queue(self.out), "p"))
        await self.take(self.queue(self.out).partition("p"), 1)
        for _ in range(2):
            last = runner.metrics()["lastFlushAt"]
            await until(lambda: runner.metrics()["lastFlushAt"] != last)
        self.assertEqual(data(await self.stored(self.out)), [{"value": 3}])

    async def test_a_token_bucket_passes_its_capacity_and_leaves_the_rest(self):
        await self.assert_gate_passes_two(queen.token_bucket_gate(capacity=2, refill_per_sec=1e-6))

    async def test_a_sliding_window_gate_passes_its_limit_and_leaves_the_rest(self):
        await self.assert_gate_passes_two(queen.sliding_window_gate(limit=2, window_sec=1e10))

    async def assert_gate_passes_two(self, gate):
        await self.queue().config({"lease_time": 2}).create()
        await self.queue().push(items({"n": n} for n in range(5)))
        runner = await self.start(self.source().gate(gate).to(self.queue(self.out)))
        # The second cycle is the redelivery of the denied messages, which the stored state denies again.
        await until(lambda: runner.metrics()["cyclesTotal"] >= 2)
        self.assertEqual(data(await self.stored(self.out)), [{"n": 0}, {"n": 1}])
        self.assertEqual((await self.client.admin.get_queue_depth(self.name, f"streams.{self.name}"))["pending"], 3)

    async def test_a_stalled_runner_cannot_commit_its_cycle(self):
        await self.queue().config({"lease_time": 1}).create()
        await self.queue().push(items([1]))
        stalled, resume = asyncio.Event(), asyncio.Event()

        async def stall(message):
            stalled.set()
            await resume.wait()
            return {"by": "stalled"}

        slow = await self.start(self.source().map(stall).to(self.queue(self.out)))
        self.addCleanup(resume.set)
        await until(stalled.is_set)
        await self.queue().config({"lease_time": 300}).create()
        await self.start(self.source().map(lambda message: {"by": "successor"}).to(self.queue(self.out)))
        await self.take(self.queue(self.out), 1)
        resume.set()
        await until(lambda: slow.metrics()["errorsTotal"] or slow.metrics()["cyclesTotal"])
        self.assertEqual((slow.metrics()["errorsTotal"], data(await self.stored(self.out))), (1, [{"by": "successor"}]))

    async def test_another_chain_under_the_same_name_needs_a_reset(self):
        await self.process(self.source(), items([1]))
        seen = []
        changed = self.source().foreach(seen.append)
        self.allowed_statuses.add(409)
        with self.assertRaises(StreamsConfigHashMismatch):
            await self.start(changed)
        await self.start(changed, reset=True)
        await self.queue().push(items([2]))
        await until(lambda: seen)
        self.assertEqual(seen, [2])
