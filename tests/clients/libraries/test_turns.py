"""The order of jobs that were fetched ahead."""
import unittest

from queen_jobs._queues import Queues
from queen_jobs._slot import Slot
from queen_jobs._source import Source
from queen_jobs._turns import MAX_WAIT_SECONDS, Turns
from queen_jobs._work_options import QueueWork


class Waiting(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        low, high = (Source(QueueWork("q", print, **options), Queues(None)) for options in ({}, {"priority": 1, "concurrency": 1}))
        self.slots = [Slot(source, {"deliveryAttempt": 1}, [], None, alone=i == 5)
                      for i, source in enumerate([low, low, low, high, high, low])]
        self.started = []
        self.turns = Turns([low, high], 2, lambda slot: self.started.append(self.slots.index(slot)))
        for slot in self.slots:
            self.turns.take(slot)

    async def test_a_job_that_a_crash_would_count_against_goes_first(self):
        for i in 0, 1, 5, 3:
            self.turns.end(self.slots[i])
        self.assertEqual(self.started, [0, 1, 5, 3, 2, 4])

    async def test_a_job_without_a_turn_is_given_back_and_ends_the_streak(self):
        late = self.slots[2]
        late.source.streak = 100
        late.arrived_at -= MAX_WAIT_SECONDS
        self.turns.give_back(only_late=True)
        self.assertEqual((late.outcome.result().status, late.source.streak), ("retry", 0))
