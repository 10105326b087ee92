"""consume(): concurrency, renewal, failures, callbacks, traces and supervision."""
import asyncio
import base64
import json

from scenario import Scenario, data, items, patiently, pick, since_2, until


class Consumers(Scenario):
    async def test_concurrent_workers_share_the_partitions_and_keep_their_order(self):
        seen = {partition: [] for partition in "abcd"}
        for partition in seen:
            await self.queue().partition(partition).push(items(range(20)))
        stop = asyncio.Event()

        async def handle(messages):
            seen[messages[0]["partition"]] += data(messages)
            # Only four simultaneous leases get past this.
            await until(lambda: all(seen.values()))
            if sum(map(len, seen.values())) >= 80:
                stop.set()

        await patiently(self.group("g").concurrency(4).batch(5).partitions(1).timeout_millis(200).consume(handle, signal=stop))
        self.assertEqual(seen, {partition: list(range(20)) for partition in "abcd"})
        await self.assert_drained("g")

    async def test_renewal_keeps_a_rival_out_beyond_the_first_end_of_the_lease(self):
        await self.queue().config({"lease_time": 3}).create()
        await self.queue().push({"data": "slow"})
        rivals = {}

        async def handle(message):
            # The same message under a lease that is taken later and never renewed. Its return proves that the first end has passed.
            await self.take(self.group("unrenewed"), 1)
            rivals["unrenewed"] = data(await self.take(self.group("unrenewed"), 1))
            rivals["renewed"] = data(await self.group("renewed").timeout_millis(500).pop())

        await patiently(self.group("renewed").renew_lease(True, 200).each().limit(1).consume(handle))
        self.assertEqual(rivals, {"unrenewed": ["slow"], "renewed": []})
        await self.assert_drained("renewed")

    async def test_a_failing_handler_is_retried_and_its_message_becomes_a_dead_letter(self):
        await self.queue().config({"retry_limit": 2}).create()
        await self.queue().push(items(["poison", "fine"]))
        seen = []

        async def handle(message):
            seen.append(message["data"])
            if message["data"] == "poison":
                raise ValueError("cannot parse")

        await patiently(self.queue().batch(10).each().limit(4).consume(handle))
        self.assertEqual(seen, ["poison", "poison", "poison", "fine"])
        letters = (await self.queue().dlq().get())["messages"]
        self.assertEqual([pick(letter, "data", "errorMessage") for letter in letters], [["poison", "cannot parse"]])
        await self.assert_drained()

    async def test_callbacks_take_over_the_acks(self):
        await self.queue().push(items([4, 0, 2]))
        quotients = []

        async def divide(message):
            return 8 // message["data"]

        async def succeeded(message, quotient):
            quotients.append(quotient)
            await self.client.ack(message)

        async def failed(message, error):
            await self.client.ack(message, "dlq", {"error": type(error).__name__})

        await patiently(self.queue().batch(1).limit(3).consume(divide).on_success(succeeded).on_error(failed))
        self.assertEqual((quotients, data((await self.queue().dlq().get())["messages"])), ([2, 4], [0]))
        await self.assert_drained()

    async def test_without_auto_ack_a_message_stays_leased_and_an_idle_consumer_ends(self):
        await self.queue().push({"data": 1})
        seen = []

        async def handle(messages):
            seen.extend(data(messages))

        await patiently(self.queue().auto_ack(False).wait(False).idle_millis(500).consume(handle))
        self.assertEqual((seen, (await self.client.admin.get_queue_depth(self.name))["processing"]), ([1], 1))

    async def test_a_trace_is_found_by_message_and_by_name(self):
        await self.queue().push({"data": 1, "transactionId": "traced"})
        seen = []

        async def handle(message):
            seen.append(message)
            await message["trace"]({"traceName": [self.name], "eventType": "step", "data": {"n": 1}})
            await message["trace"]({"data": {"n": 2}})

        await patiently(self.group("g").each().limit(1).consume(handle))
        admin = self.client.admin
        traces = (await admin.get_traces_for_message(seen[0]["partitionId"], "traced"))["traces"]
        self.assertEqual([pick(trace, "event_type", "data", "consumer_group") for trace in traces],
                         [["step", {"n": 1}, "g"], ["info", {"n": 2}, "g"]])
        named = (await admin.get_traces_by_name(self.name, limit=5))["traces"]
        self.assertEqual([pick(trace, "transaction_id", "queue_name") for trace in named], [["traced", self.name]])
        self.assertIn(self.name, [row["trace_name"] for row in (await admin.get_trace_names(limit=100))["trace_names"]])

    @since_2
    async def test_a_supervised_consumer_publishes_its_status(self):
        await self.queue().push(items([1, 2]))

        async def handle(message):
            pass

        await patiently(self.queue().supervision({"group": self.name}).each().limit(2).consume(handle))
        chunk, head = await self.client.kv.list_all("queen-supervisor", f"{self.name}/")
        status = json.loads(base64.b64decode(chunk["value"]["data"]))
        self.assertEqual(chunk["value"]["write"], head["value"]["write"])
        self.assertEqual((status["state"], pick(status["pool_status"][0], "queue", "completed")), ("stopped", [self.name, 2]))
