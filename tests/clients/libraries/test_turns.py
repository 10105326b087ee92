"""Which jobs are fetched ahead, and their order."""
import unittest
from unittest.mock import Mock

from queen_jobs._worker.demand import Demand
from queen_jobs._client.queues import Queues
from queen_jobs._worker.slot import Slot
from queen_jobs._worker.source import Source
from queen_jobs._worker.turns import MAX_WAIT_SECONDS, Turns
from queen_jobs._worker.work_options import QueueWork


class Asking(unittest.TestCase):
    def test_neither_one_job_ahead_nor_any_after_a_lone_redelivery_or_while_large_jobs_wait(self):
        for held, attempt, size, jobs in (40, 1, 0, 2), (41, 1, 0, 0), (1, 2, 0, 1), (2, 2, 0, 0), (9, 1, 9 << 20, 0):
            source = Source(QueueWork("q", print, fetch_ahead=True), Mock(known_option=lambda *_: None))
            source.group, source.streak, source.mean_seconds, source.held, source.held_bytes = "g", 40, 0.00001, held, size
            source.note_answer([{"deliveryAttempt": attempt}])
            self.assertEqual(Demand([source], 2).ask(ahead=True).get(source, 0), jobs)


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
