"""Concurrent adds share a request, and end as separate ones would."""
import asyncio
import contextvars
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import patch

from case import jobs, until
from queen_jobs import AsyncJobs, Jobs
from queen_jobs._http import lanes
from relay import RelayCase


class SharedAdds(RelayCase):
    def together(self, adds):
        async def main():
            await (client := AsyncJobs(self.relay.url)).create_queue(self.queue)
            return await asyncio.gather(*(client.add_or_find(self.queue, **{"payload": n, **add}) for n, add in enumerate(adds)),
                                        return_exceptions=True)
        self.relay.pushes.clear()
        return asyncio.run(main())

    def statuses(self, adds):
        return [getattr(result, "status", 201) for result in self.together(adds)]

    def sizes(self):
        return sorted(len(payloads) for payloads, _ in self.relay.pushes)

    def hold(self):
        """Pushes with the payload "held" wait for the returned event."""
        release = threading.Event()
        self.relay.on_push = lambda push: (b'"held"' in push.body and release.wait(60), push.pass_on())
        return release

    def test_gives_each_its_result_and_bounds_a_request(self):
        self.assertEqual(self.together({"id": str(n)} for n in range(510)), [(str(n), False) for n in range(510)])
        self.assertEqual(self.sizes(), [1, 1, 8, 500])
        self.together([{"payload": "x" * 100000}] * 6)
        self.assertEqual(self.sizes(), [1, 1, 2, 2])

    def test_a_bad_job_fails_alone(self):
        adds = [{}, {}, {}, {"id": "i" * 70000}, {"payload": "x" * 1100000, "delay_seconds": 600}, {}]
        self.assertEqual([self.statuses(adds), self.stored()], [[201, 201, 201, 400, 413, 201], 4])

    def test_duplicates(self):
        for window, twin, duplicates in (0, {"id": "a"}, 0), (0, {"unique_key": "k"}, 2), (3600, {"id": "b"}, 2):
            jobs.create_queue(self.queue, dedup_window_seconds=window)
            self.assertEqual(sum(added.duplicate for added in self.together([{}] * 3 + [twin] * 3)), duplicates)

    def test_fills_a_queue_to_its_limit(self):
        jobs.create_queue(self.queue, max_size=4)
        self.assertEqual([sorted(self.statuses([{}] * 7)), self.stored()], [[201] * 4 + [429] * 3, 4])

    def test_does_not_repeat_after_an_unknown_outcome(self):
        self.relay.on_push = lambda push: push.answer(503, push.forward()[1])
        self.assertEqual([self.statuses([{}] * 4), self.stored()], [[503] * 4, 4])

    def test_cancels_and_a_changed_payload_behind_requests_that_hang(self):
        async def main():
            client, payload, release = AsyncJobs(self.relay.url), [1], self.hold()
            adds = [asyncio.create_task(client.add(self.queue, each)) for each in ("held", "held", "unsent", "held", payload)]
            await asyncio.sleep(0)
            payload.clear()
            adds.pop(2).cancel()
            await asyncio.to_thread(until, lambda: len(self.relay.pushes) == 3)
            adds.pop(2).cancel()
            release.set()
            return await asyncio.gather(*adds)
        self.assertEqual([jobs.get(self.queue, id)["data"] for id in asyncio.run(main())], ["held", "held", [1]])
        self.assertEqual(self.sizes(), [1, 1, 2])

    @patch.multiple(lanes, GATHER_SECONDS=60, MAX_JOBS=3)
    def test_threads_share_by_token(self):
        user, release = contextvars.ContextVar("user"), self.hold()
        client = Jobs(self.relay.url, token=user.get)

        def add(name, payload):
            user.set(name)
            return jobs.get(self.queue, client.add(self.queue, payload))["data"]

        with ThreadPoolExecutor(12) as pool:
            pool.map(add, "aabb", ["held"] * 4)
            until(lambda: len(self.relay.pushes) == 4)
            results = pool.map(add, "ab" * 4, payloads := [[name, n] for n, name in enumerate("ab" * 4)])
            until(lambda: len(self.relay.pushes) == 6)
            release.set()
            self.assertEqual(list(results), payloads)
        self.assertEqual(sorted((headers["Authorization"], "".join(name for name, _ in sent)) for sent, headers in self.relay.pushes[4:6]),
                         [("Bearer a", "aaa"), ("Bearer b", "bbb")])
