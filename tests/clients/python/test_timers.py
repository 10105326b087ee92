"""Timers outside transactions."""
import base64
from datetime import datetime, timedelta

import queen
from scenario import Scenario, data, pick, since_2

HOUR = timedelta(hours=1)


class Timers(Scenario):
    async def test_a_timer_delivers_its_message_no_earlier_than_promised(self):
        promised = await self.client.timer(self.name).key("k").partition("p").txn("t").payload({"n": 1}).after_ms(500).schedule()
        [message] = await self.take(self.queue(), 1)
        self.assertEqual(pick(message, "data", "partition", "transactionId", "id", "producerSub"),
                         [{"n": 1}, "p", "t", promised["messageId"], "python-read-write"])
        self.assertGreaterEqual(datetime.fromisoformat(message["createdAt"]), datetime.fromisoformat(promised["deliverAt"]))
        self.assertFalse(await self.client.timers.peek(self.name, "k"))

    async def test_rescheduling_replaces_the_payload_and_the_time(self):
        timers = self.client.timers
        await timers.schedule(self.name, "k", "first", delay=HOUR)
        await timers.timer(self.name).key("k").payload("second").after(2 * HOUR).reschedule()
        self.assertEqual(base64.b64decode((await timers.peek(self.name, "k"))["payload"]), b'"second"')
        await timers.reschedule(self.name, "k", "third", delay_ms=0)
        self.assertEqual(data(await self.take(self.queue(), 1)), ["third"])
        self.assertEqual(await timers.list_all(self.name), [])

    async def test_timers_are_listed_in_pages_and_cancelled_by_keys_with_slashes(self):
        timers, keys = self.client.timers, ["a/1", "b 2?", "c%3"]
        await timers.batch([timers.op.schedule(self.name, key, 0, delay=HOUR, txn="t") for key in keys])
        self.assertEqual(pick(await timers.list(self.name, limit=2), "truncated", "nextAfter"), [True, "b 2?"])
        self.assertEqual([row["timerKey"] for row in await timers.list_all(self.name, limit=2)], keys)
        self.assertEqual([bool(await timers.cancel(self.name, "a/1", txn="t")) for _ in range(2)], [True, False])
        self.assertTrue(await self.client.timer(self.name).key("b 2?").cancel())
        self.assertEqual([bool(await timers.peek(self.name, key)) for key in keys], [False, False, True])

    @since_2
    async def test_a_compressed_payload_is_delivered_as_json(self):
        import zstandard  # Only the environment of version 2 has it.
        await self.client.timer(self.name).key("k").payload(zstandard.compress(b'{"n":1}'), zstd=True).after_ms(0).schedule()
        self.assertEqual(data(await self.take(self.queue(), 1)), [{"n": 1}])

    async def test_a_timer_beyond_the_horizon_raises_the_clients_error(self):
        self.allowed_statuses.add(403)
        with self.assertRaises(queen.TimerError) as raised:
            await self.client.timers.schedule(self.name, "k", 0, delay=timedelta(days=3651))
        self.assertEqual(raised.exception.code, "timer_horizon_exceeded")
