"""Ephemeral queues."""
import asyncio

import queen
from scenario import Scenario, pick, since_2


def payloads(answer):
    return [message["payload"] for message in answer["messages"]]


class Ephemeral(Scenario):
    async def test_each_group_reads_every_message_and_a_failed_one_returns(self):
        ephemeral = self.client.ephemeral
        self.assertEqual(payloads(await ephemeral.pop(self.name, group="other")), [])
        await ephemeral.push(self.name, ["a", "b"], partition="p")
        first = await ephemeral.pop(self.name, partition="p", group="g", batch=5)
        self.assertEqual(payloads(first), ["a", "b"])
        a, b = first["messages"]
        await ephemeral.ack(self.name, [a, {**b, "status": False, "error": "later"}], group="g")
        [again] = (await ephemeral.pop(self.name, group="g", batch=5, wait=True))["messages"]
        self.assertEqual(pick(again, "payload", "attempts"), ["b", b["attempts"] + 1])
        self.assertEqual((await ephemeral.ack(self.name, again, group="g"))["results"][0]["outcome"], "acked")
        self.assertEqual(payloads(await ephemeral.pop(self.name, group="g")), [])
        self.assertEqual(payloads(await ephemeral.pop(self.name, group="other", batch=5, auto_ack=True)), ["a", "b"])

    @since_2
    async def test_a_waiting_pop_gets_a_buffered_push_and_commits_on_delivery(self):
        ephemeral = self.client.ephemeral
        waiting = asyncio.create_task(ephemeral.pop(self.name, wait=True, commit_on_delivery=True))
        await ephemeral.push(self.name, {"n": 1}, buffered={"interval_millis": 200})
        self.assertEqual(payloads(await waiting), [{"n": 1}])
        self.assertEqual([group["pending"] for group in (await ephemeral.depth(self.name))["groups"]], [0])

    async def test_a_full_queue_drops_its_oldest_or_refuses(self):
        ephemeral = self.connect(retry_429={"max_attempts": 2, "base_ms": 1}).ephemeral
        await ephemeral.configure(self.name, max_length=2, policy="dropOldest")
        for n in range(3):
            await ephemeral.push(self.name, n)
        await ephemeral.configure(self.name, max_length=2, policy="reject")
        self.allowed_statuses.add(429)
        with self.assertRaises(queen.EphemeralError) as raised:
            await ephemeral.push(self.name, 3)
        self.assertEqual(raised.exception.code, "queue_full")
        self.assertEqual(payloads(await ephemeral.pop(self.name, batch=5)), [1, 2])

    async def test_a_queue_is_declared_listed_reset_and_deleted(self):
        ephemeral = self.connect("admin").ephemeral
        options = {"maxBytes": 4096, "maxLength": 9, "policy": "reject", "ttlSeconds": 600, "leaseSeconds": 7, "retryLimit": 2,
                   "windowBuffer": {"ms": 5, "count": 2}}
        await ephemeral.configure(self.name, options)
        await ephemeral.push(self.name, [1, 2], buffered={"time_millis": 600_000})
        self.assertEqual((await ephemeral.depth(self.name))["pending"], 0)
        await ephemeral.flush(self.name)
        listed = [pick(row, "options", "depth") for row in (await ephemeral.queues())["queues"] if row["queue"] == self.name]
        self.assertEqual(listed, [[options, 2]])
        self.assertEqual((await ephemeral.reset(self.name))["dropped"], 2)
        self.assertEqual(payloads(await ephemeral.pop(self.name)), [])
        await ephemeral.delete(self.name)
        self.allowed_statuses.add(404)
        with self.assertRaises(queen.EphemeralQueueNotFoundError):
            await ephemeral.depth(self.name)
