"""Runs with requirements/oldest.txt, which has the oldest aiohttp and httpx that are allowed."""

import asyncio
import re
from importlib.metadata import requires, version

from case import PATIENCE_SECONDS, Case
from queen_jobs import AsyncJobs


class OldestDependencies(Case):
    def test_they_are_the_lower_bounds_of_the_package(self):
        bounds = dict(re.findall(r"(\w+)>=([\d.]+)", " ".join(requires("queen_jobs"))))
        for name in "aiohttp", "httpx":
            self.assertEqual(version(name), f"{bounds[name]}.0")

    def test_a_worker_runs_the_jobs_of_both_clients(self):
        async def add_and_wait():
            jobs = AsyncJobs()
            ids = await asyncio.gather(*(jobs.add(self.queue, number) for number in range(5)))
            return [(await jobs.wait(self.queue, id, PATIENCE_SECONDS))["result"] for id in ids]

        self.work(lambda number: 2 * number)
        self.assertEqual(self.results(21), [42])
        self.assertEqual(asyncio.run(add_and_wait()), [0, 2, 4, 6, 8])
