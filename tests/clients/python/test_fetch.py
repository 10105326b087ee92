"""Reads without a lease."""
from datetime import datetime

from scenario import FUTURE, Scenario, items, pick, since_2


@since_2
class Fetch(Scenario):
    async def test_fetch_reads_from_an_offset_to_the_end_and_consumes_nothing(self):
        values = [f"{n:0500}" for n in range(30)]
        for start in range(0, 30, 10):
            await self.queue().partition("long").push(items(values[start:start + 10]))
        await self.queue().partition("short").push(items([1]))
        reader = self.connect("read-only").queue(self.name)
        read = await reader.fetch(["long", "short", "absent"], offsets={"long": 5, "short": 9}, max_bytes=2000)
        self.assertEqual([pick(record, "offset", "payload") for record in read["long"]["records"]], [[n, values[n]] for n in range(5, 30)])
        self.assertEqual(pick(read["long"], "logStartOffset", "highWatermark", "nextOffset"), [0, 30, 30])
        self.assertEqual((read["short"]["records"], read["short"]["highWatermark"], read["absent"]["records"]), ([], 1, []))
        self.assertEqual((await self.client.admin.get_queue_depth(self.name))["ready"], 31)

    async def test_changed_since_finds_the_partitions_written_after_a_time(self):
        self.assertEqual((await self.queue().changed_since())["partitions"], [])
        await self.queue().partition("a").push(items([1, 2]))
        [message] = await self.take(self.queue(), 1)
        first = await self.queue().changed_since()
        self.assertEqual([pick(p, "name", "id", "lastOffset", "logStart") for p in first["partitions"]],
                         [["a", message["partitionId"], 1, 0]])
        await self.queue().partition("b").push(items([3]))
        later = await self.queue().changed_since(datetime.fromisoformat(first["safeTime"]))
        self.assertIn("b", [partition["name"] for partition in later["partitions"]])
        self.assertEqual((await self.queue().changed_since(FUTURE))["partitions"], [])
