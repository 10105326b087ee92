"""Push, pop, ack, buffers and dead letters."""
import asyncio
import uuid

import queen
from scenario import FUTURE, PAST, TOKENS, URL, VERSION_1, Scenario, data, items, pick, since_2, unique, until


class PushAndPop(Scenario):
    async def test_payloads_and_attributes_arrive_unchanged_and_in_order(self):
        values = [{"nested": [1, {"a": None}]}, "žluť 👑 \u0000 \"\\", 2**70, -0.25, True, None, [], "x" * 300_000]
        trace_id = str(uuid.uuid4())
        pushed = await self.queue().partition("eu west").push(items(values) + [{"data": 0, "traceId": trace_id, "transactionId": "last"}])
        messages = await self.take(self.queue().partition("eu west"), 9)
        self.assertEqual(data(messages), values + [0])
        self.assertEqual([m["id"] for m in messages], [result["message_id"] for result in pushed])
        self.assertEqual(pick(messages[-1], "traceId", "transactionId", "partition", "producerSub", "offset"),
                         [trace_id, "last", "eu west", "python-read-write", 8])
        await self.complete(messages)
        await self.assert_drained()

    async def test_push_callbacks_tell_new_duplicate_and_refused_items_apart(self):
        seen = []

        def note(kind):
            async def callback(pushed, error=None):
                seen.append((kind, [item["payload"] for item in pushed]))
            return callback

        await self.queue().push({"data": "first", "transactionId": "a"})
        again = [{"data": "again", "transactionId": "a"}, {"data": "new", "transactionId": "b"}]
        await self.queue().push(again).on_success(note("queued")).on_duplicate(note("duplicate"))
        self.allowed_statuses.add(403)
        await self.connect("read-only").queue(self.name).push({"data": "forbidden"}).on_error(note("error"))
        self.assertEqual(seen, [("duplicate", ["again"]), ("queued", ["new"]), ("error", ["forbidden"])])
        self.assertEqual(data(await self.stored()), ["first", "new"])

    async def test_a_waiting_pop_gets_a_later_push(self):
        self.assertEqual(await self.queue().wait(True).timeout_millis(100).pop(), [])
        waiting = asyncio.create_task(self.queue().wait(True).pop())
        await asyncio.sleep(0.2)
        await self.queue().push({"data": "late"})
        self.assertEqual(data(await waiting), ["late"])

    async def test_autopilot_sizes_the_batch_and_without_it_a_pop_takes_one(self):
        await self.queue().push(items(range(5)))
        result = await self.group("sized").pop_result()
        self.assertEqual(data(result.messages), [0, 1, 2, 3, 4])
        self.assertGreaterEqual(result.autopilot.batch, 5)
        result = await self.group("fixed").autopilot(False).pop_result()
        self.assertEqual((data(result.messages), result.autopilot), ([0], None))

    async def test_a_pop_spans_as_many_partitions_as_it_asks_for(self):
        for partition in "abc":
            await self.queue().partition(partition).push(items([partition]))
        two = await self.queue().batch(10).partitions(2).pop()
        rest = await self.queue().batch(10).partitions(2).pop()
        self.assertEqual((len(two), sorted(data(two + rest))), (2, ["a", "b", "c"]))

    async def test_a_pop_by_namespace_and_task_finds_only_their_queue(self):
        other = unique()
        await self.queue(other).namespace(self.name).task("other").create()
        await self.queue().namespace(self.name).task("mail").create()
        await self.queue(other).push({"data": "other"})
        await self.queue().push({"data": "mail"})
        self.assertEqual(data(await self.take(self.client.queue().namespace(self.name).task("mail"), 1)), ["mail"])
        await self.assert_nothing_for(self.client.queue().namespace(self.name).task("mail"))

    async def test_a_group_starts_where_its_subscription_says(self):
        await self.queue().push({"data": "old"})
        await self.assert_nothing_for(self.queue().group("new").subscription_mode("new"))
        await self.queue().push({"data": "young"})
        self.assertEqual(data(await self.queue().group("new").pop()), ["young"])
        self.assertEqual(data(await self.queue().group("dated").subscription_from(PAST).pop()), ["old", "young"])

    async def test_a_conflating_group_gets_only_the_newest_message(self):
        await self.queue().push(items([1, 2, 3]))
        messages = await self.group("g").conflation().pop()
        self.assertEqual(data(messages), [3])
        await self.complete(messages, "g")
        await self.assert_nothing_for(self.group("g").conflation())
        await self.assert_drained("g")

    @since_2
    async def test_commit_on_delivery_needs_no_ack_and_a_late_one_changes_nothing(self):
        await self.queue().push({"data": 1})
        [message] = await self.queue().commit_on_delivery().pop()
        await self.assert_drained()
        self.assertEqual(pick(await self.client.ack(message), "success", "noop"), [True, True])

    async def test_a_client_with_two_addresses_keeps_the_order(self):
        async with queen.Queen(urls=[URL, URL.replace("127.0.0.1", "localhost")], load_balancing_strategy="round-robin",
                               headers={"Authorization": f"Bearer {TOKENS['write-only']}"}) as client:
            for n in range(4):
                await client.queue(self.name).push({"data": n})
        self.assertEqual({r.url.host for r in self.responses}, {"127.0.0.1", "localhost"})
        self.assertEqual(data(await self.stored()), [0, 1, 2, 3])


class Acks(Scenario):
    async def test_a_mixed_batch_redelivers_from_its_first_failure(self):
        await self.queue().push(items("abc"))
        a, b, c = await self.take(self.queue(), 3)
        answer = await self.client.ack([{**a, "_status": True}, {**b, "_status": False, "_error": "later"}, {**c, "_status": False}])
        self.assertEqual([pick(result, "success", "dlq") for result in answer["results"]], [[True, False]] * 3)
        again = await self.take(self.queue(), 2)
        self.assertEqual(data(again), ["b", "c"])
        self.assertTrue((await self.client.ack(again[0]))["success"])
        self.assertEqual(pick(await self.client.ack(again[1]), "success", "leaseReleased"), [True, True])
        await self.assert_drained()

    async def test_retry_spends_no_attempt_and_failed_does(self):
        await self.queue().config({"retry_limit": 1}).create()
        await self.queue().push({"data": "bad"})
        dead = []
        for status in ["retry", "retry", False, False]:
            [message] = await self.take(self.queue(), 1)
            dead.append((await self.client.ack(message, status, {"error": "no"}))["dlq"])
        self.assertEqual(dead, [False, False, False, True])

    async def test_dead_letters_are_filtered_and_paged(self):
        await self.queue().push(items("abc"))
        for _ in range(3):
            [message] = await self.take(self.group("g"), 1)
            await self.client.ack(message, "dlq", {"group": "g", "error": f"bad {message['data']}"})
        letters = (await self.queue().dlq("g").from_(PAST).to(FUTURE).get())["messages"]
        self.assertEqual([pick(letter, "data", "errorMessage") for letter in letters], [["c", "bad c"], ["b", "bad b"], ["a", "bad a"]])
        self.assertEqual(data((await self.queue().dlq().limit(1).offset(1).get())["messages"]), ["b"])
        for listing in [self.queue().dlq("other"), self.queue().partition("other").dlq(), self.queue().dlq().to(PAST)]:
            self.assertEqual((await listing.get())["messages"], [])

    async def test_renew_moves_the_end_of_a_lease_until_it_is_released(self):
        await self.queue().push({"data": 1})
        [message] = await self.take(self.queue(), 1)
        first = await self.client.renew(message)
        await asyncio.sleep(0.05)
        [second] = await self.client.renew([message["leaseId"]])
        self.assertGreater(second["newExpiresAt"], first["newExpiresAt"])
        await self.complete([message])
        # Version 1 reports every 200 as a success.
        self.assertEqual(pick(await self.client.renew(message), "success", "newExpiresAt"), [VERSION_1, None])


class Buffers(Scenario):
    NEVER = {"message_count": 1000, "time_millis": 600_000}

    async def test_a_buffer_is_sent_when_it_is_full_or_old(self):
        await self.queue().partition("full").buffer({**self.NEVER, "message_count": 3}).push(items("abc"))
        await self.queue().partition("old").buffer({**self.NEVER, "time_millis": 20}).push(items("d"))
        self.assertEqual(data(await self.take(self.queue().partition("full"), 3)), ["a", "b", "c"])
        self.assertEqual(data(await self.take(self.queue().partition("old"), 1)), ["d"])

    async def test_a_flush_or_closing_the_client_sends_what_is_left(self):
        for partition in "ab":
            await self.queue().partition(partition).buffer(self.NEVER).push(items([partition]))
        self.assertEqual((self.client.get_buffer_stats()["totalBufferedMessages"], await self.stored()), (2, []))
        await self.queue().partition("a").flush_buffer()
        self.assertEqual(data(await self.stored()), ["a"])
        await self.client.flush_all_buffers()
        closing = self.connect()
        await closing.queue(self.name).buffer(self.NEVER).push(items("c"))
        await closing.close()
        self.assertEqual(sorted(data(await self.stored())), ["a", "b", "c"])

    async def test_a_bounded_buffer_keeps_the_order_of_a_long_run(self):
        await self.queue().buffer({"message_count": 50, "max_size": 100, "time_millis": 20}).push(items(range(1010)))

        async def all_stored():
            return (await self.client.admin.get_queue_depth(self.name))["pending"] == 1010

        await until(all_stored)
        self.assertEqual(data(await self.stored()), list(range(1010)))
