"""Locks, semaphores and transactions that they guard."""
import asyncio

import queen
from scenario import PATIENCE_SECONDS, Scenario, data, patiently, pick, since_2


@since_2
class Locks(Scenario):
    def lock(self, name=None, ttl_seconds=300, **options):
        return self.client.lock(name or self.name, ttl_seconds=ttl_seconds, **options)

    async def test_a_lock_has_one_holder_and_the_next_has_a_higher_token(self):
        async with self.lock(owner="first") as first:
            token = first.token
            [holder] = (await self.client.locks.get(first.name))["holders"]
            self.assertEqual(pick(holder, "owner", "token", "slot"), [first.owner, token, first.slot])
            self.assertEqual((first.held, first.limit, first.ttl_seconds), (True, 1, 300))
            with self.assertRaises(queen.LockNotHeldError):
                async with self.lock():
                    pass
        second = self.lock()
        self.assertTrue(await second.acquire())
        self.assertGreater(second.token, token)
        self.assertEqual([await second.renew(), await second.release()], [True, True])
        self.assertFalse(await self.client.locks.get(self.name))

    async def test_a_lock_serializes_reads_and_writes(self):
        async def add_one(lock):
            count = (await self.client.kv.get(self.name, "n")).get("value") or 0
            return (await self.client.kv.put(self.name, "n", count + 1, forever=True))["value"]

        runs = await asyncio.gather(*[self.lock(retry_max=0.1).run(add_one, wait=PATIENCE_SECONDS) for _ in range(6)])
        self.assertEqual(sorted(run["value"] for run in runs), [1, 2, 3, 4, 5, 6])

    async def test_renewal_keeps_a_lock_beyond_its_first_end(self):
        renewed = self.lock(ttl_seconds=3, renew_every=0.2)
        self.assertTrue(await renewed.acquire())
        # A lock that is taken later and never renewed. Its expiry proves that the first end has passed.
        self.assertTrue(await self.client.locks.acquire(f"{self.name}-clock", ttl_seconds=3))
        self.assertTrue(await self.lock(f"{self.name}-clock", retry_max=0.1).acquire(wait=PATIENCE_SECONDS))
        self.assertFalse(await self.lock().acquire())
        self.assertTrue(await self.client.transaction().guard(renewed).queue(self.name).push({"data": "held"}).commit())
        self.assertEqual(data(await self.stored()), ["held"])

    async def test_a_holder_that_lost_its_lock_cannot_commit(self):
        reasons = []
        former, successor = self.lock().on_lost(reasons.append), self.lock()
        await former.acquire()
        guard = former.guard()
        self.assertTrue(await self.client.locks.release(self.name, token=former.token))
        await successor.acquire()
        for lock, output in [(former, "former"), (successor, "successor")]:
            await self.client.transaction().guard(lock).queue(self.name).push({"data": output}).commit()
        await patiently(former.lost.wait())
        self.assertEqual((reasons, data(await self.stored())), (["guard"], ["successor"]))
        self.assertFalse(await self.client.locks.renew(self.name, token=guard["expect"], ttl_seconds=300, owner=former.owner))

    async def test_a_semaphore_gives_out_its_limit(self):
        permits = [self.client.semaphore(self.name, 3, ttl_seconds=300) for _ in range(5)]
        self.assertEqual([await permit.acquire() for permit in permits], [True, True, True, False, False])
        self.assertEqual(sorted(permit.slot for permit in permits[:3]), [0, 1, 2])
        await permits[1].release()
        self.assertTrue(await permits[4].acquire())
        self.assertEqual(await self.client.locks.release_all(), 3)
        [state] = await self.client.locks.batch([{"op": "get", "name": self.name}])
        self.assertEqual(state["holders"], [])
