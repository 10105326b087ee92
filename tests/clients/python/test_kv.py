"""Key/value entries."""
import asyncio
from datetime import datetime, timedelta, timezone

import queen
from scenario import Scenario, pick, since_2, until


class KeyValue(Scenario):
    async def test_a_write_with_a_stale_version_is_not_applied(self):
        kv, ns = self.client.kv, self.name
        first = await kv.put(ns, "k", {"v": 1}, forever=True, expect=0)
        second = await kv.put(ns, "k", None, ttl=timedelta(hours=1), expect=first["version"])
        self.assertFalse(await kv.put(ns, "k", "stale", forever=True, expect=first["version"]))
        self.assertFalse(await kv.delete(ns, "k", expect=first["version"]))
        self.assertEqual(pick(await kv.get(ns, "k"), "found", "value", "version"), [True, None, second["version"]])
        self.assertTrue(await kv.delete(ns, "k", expect=second["version"]))
        self.assertFalse(await kv.get(ns, "k"))

    @since_2
    async def test_check_compares_the_version(self):
        kv, ns = self.client.kv, self.name
        version = (await kv.put(ns, "k", 1, forever=True))["version"]
        verdicts = [await kv.check(ns, key, expect=expect) for key, expect in [("k", version), ("k", 0), ("absent", 0)]]
        self.assertEqual([bool(verdict) for verdict in verdicts], [True, False, True])

    async def test_one_of_many_racers_wins(self):
        kv, ns = self.client.kv, self.name
        tomorrow = datetime.now(timezone.utc) + timedelta(days=1)
        results = await asyncio.gather(*[kv.put_if_absent(ns, "k", n, until=tomorrow) for n in range(8)])
        [winner] = [n for n, result in enumerate(results) if result]
        self.assertEqual([result["value"] for result in results], [winner] * 8)
        self.assertEqual([await kv.once(ns, "once", forever=True) for _ in range(2)], [True, False])

    async def test_a_counter_stops_at_its_bounds(self):
        kv, ns = self.client.kv, self.name
        results = await asyncio.gather(*[kv.incr(ns, "n", delta=2, max=10, forever=True) for _ in range(8)])
        self.assertEqual(sorted(result["value"] for result in results if result), [2, 4, 6, 8, 10])
        self.assertFalse(await kv.incr(ns, "n", delta=-11, min=0, forever=True))
        self.assertEqual((await kv.incr(ns, "n", delta=-0.5, forever=True))["value"], 9.5)

    async def test_an_entry_expires(self):
        kv, ns = self.client.kv, self.name
        self.assertTrue(await kv.put(ns, "k", 1, ttl_seconds=1))

        async def gone():
            return not await kv.get(ns, "k")

        await until(gone)
        self.assertTrue(await kv.put_if_absent(ns, "k", 2, forever=True))

    async def test_keys_are_read_by_name_and_in_pages_of_a_prefix(self):
        kv, ns = self.client.kv, self.name
        await kv.batch([kv.op.put(ns, key, key.upper(), forever=True) for key in ["a%/1", "a%/2", "a%/3", "ab/4"]])
        many = await kv.get_many(ns, ["ab/4", "absent"])
        self.assertEqual(([row["value"] for row in many["rows"]], many["missing"]), (["AB/4"], ["absent"]))
        page = await kv.get_prefix(ns, "a%/", after="a%/1", limit=1, keys_only=True)
        self.assertEqual(([(row["key"], row.get("value")) for row in page["rows"]], page["truncated"]), ([("a%/2", None)], True))
        self.assertEqual([row["value"] for row in await kv.list_all(ns, "a%/", limit=2)], ["A%/1", "A%/2", "A%/3"])

    async def test_a_required_write_that_fails_undoes_its_batch(self):
        kv, ns = self.client.kv, self.name
        await kv.put(ns, "taken", 1, forever=True)
        await kv.batch([kv.op.put(ns, "k", 1, forever=True), kv.op.put_if_absent(ns, "taken", 2, forever=True, required=True)])
        self.assertFalse(await kv.get(ns, "k"))

    async def test_a_value_that_is_too_large_raises_the_clients_error(self):
        self.allowed_statuses.add(413)
        with self.assertRaises(queen.KvError) as raised:
            await self.client.kv.put(self.name, "k", "x" * 70_000, forever=True)
        self.assertEqual(raised.exception.status, 413)
