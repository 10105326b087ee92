"""Transactions: all or nothing, and once only."""
from datetime import timedelta

from scenario import Scenario, data, items, pick, since_2, unique


class Transactions(Scenario):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.out = unique()

    def step(self, message, output):
        return self.client.transaction().ack(message, "completed", {"consumer_group": "g"}).queue(self.out).push({"data": output})

    async def assert_rolled_back(self, transaction, reason):
        with self.assertRaises(Exception) as raised:
            await transaction.commit()
        self.assertEqual(pick(self.responses[-1].json(), "success", "reason", "error"), [False, reason, str(raised.exception)])

    async def test_acks_pushes_entries_and_timers_commit_together(self):
        await self.queue().push(items("ab"))
        messages = await self.take(self.queue(), 2)
        await self.client.kv.put(self.name, "old", 0, forever=True)
        result = await (self.client.transaction().ack(messages)
                        .queue(self.out).partition("p").push(items("AB"))
                        .kv.put(self.name, "put", 1, ttl_seconds=600)
                        .kv.put_if_absent(self.name, "fresh", 2, forever=True)
                        .kv.incr(self.name, "count", delta=3, forever=True)
                        .kv.delete(self.name, "old")
                        .timer(self.out).key("t").partition("timed").txn("fired").payload("C").after_ms(0).schedule()
                        .commit())
        self.assertEqual([r["type"] for r in result["results"]], ["ack"] * 2 + ["push"] * 2 + ["kv"] * 4 + ["timer"])
        await self.assert_drained()
        self.assertEqual(data(await self.take(self.queue(self.out).partition("p"), 2)), ["A", "B"])
        [fired] = await self.take(self.queue(self.out).partition("timed"), 1)
        self.assertEqual(pick(fired, "data", "transactionId"), ["C", "fired"])
        read = await self.client.transaction().kv.get(self.name, "put").kv.get_many(self.name, ["count", "fresh", "old"]).commit()
        one, many = read["results"]
        self.assertEqual((one["value"], [row["value"] for row in many["rows"]], many["missing"]), (1, [3, 2], ["old"]))

    async def test_a_stalled_consumer_is_refused_and_the_output_exists_once(self):
        await self.queue().config({"lease_time": 1}).create()
        await self.queue().push({"data": "order"})
        [stalled] = await self.take(self.group("g"), 1)
        await self.queue().config({"lease_time": 300}).create()
        [successor] = await self.take(self.group("g"), 1)
        await self.assert_rolled_back(self.step(stalled, "before the successor"), "rejected_ack")
        self.assertTrue(await self.step(successor, "successor").commit())
        await self.assert_rolled_back(self.step(stalled, "after the successor"), "rejected_ack")
        await self.assert_rolled_back(self.step(successor, "repeated"), "rejected_ack")
        self.assertEqual(data(await self.stored(self.out)), ["successor"])
        await self.assert_drained("g")

    async def test_a_duplicate_push_rolls_the_ack_back(self):
        await self.queue().push({"data": "in"})
        await self.queue(self.out).push({"data": "first", "transactionId": "taken"})
        [message] = await self.take(self.group("g"), 1)
        duplicate = self.step(message, "lost").queue(self.out).push({"data": "second", "transactionId": "taken"})
        await self.assert_rolled_back(duplicate, "duplicate")
        self.expected_warnings.add("the acked message is still open, so its next delivery will fail in the same way. "
                                   "If an earlier delivery has stored this result, as before a seek, ack the message without the push. "
                                   "Otherwise push with a new transactionId")
        self.assertTrue(await self.step(message, "kept").commit())
        self.assertEqual(data(await self.stored(self.out)), ["first", "kept"])

    async def test_once_lets_one_of_two_transactions_through(self):
        first, second = [await self.client.transaction().once(self.name, "k", ttl_seconds=600).queue(self.out).push({"data": n}).commit()
                         for n in (1, 2)]
        self.assertEqual((bool(first), bool(second), second["reason"], second["failedIndex"]), (True, False, "kv_precondition", 1))
        self.assertEqual(data(await self.stored(self.out)), [1])

    @since_2
    async def test_a_check_commits_only_at_the_expected_version(self):
        version = (await self.client.kv.put(self.name, "k", 0, forever=True))["version"]
        for expect in (version + 1, version, 0):
            checked = self.client.transaction().kv.check(self.name, "k", expect=expect, required=True)
            await checked.queue(self.out).push({"data": expect}).commit()
        self.assertEqual(data(await self.stored(self.out)), [version])

    async def test_timers_are_moved_and_cancelled(self):
        for key in ("moved", "cancelled"):
            await self.client.timers.schedule(self.out, key, "first", delay=timedelta(hours=1))
        await (self.client.transaction().timer(self.out).key("moved").payload("second").after(timedelta(0)).reschedule()
               .timer(self.out).key("cancelled").cancel().commit())
        self.assertEqual(data(await self.take(self.queue(self.out), 1)), ["second"])
        self.assertEqual(await self.client.timers.list_all(self.out), [])
