"""How many polls the worker keeps open. It is the twin of tests/libraries/polls.test.mjs."""
import asyncio
from unittest import mock

from queen_jobs import QueenError
from queen_jobs._worker.local_queue import LocalQueue
from queen_jobs._worker.polls import Polls
from queen_jobs._worker.source import Source
from queen_jobs._worker.state import State
from queen_jobs._worker.work_options import QueueWork, WorkOptions
from scripted_worker import OPTIONS, ScriptedCase


class OpenPolls(ScriptedCase):
    def start_polls(self, delivering, is_accepted=True):
        """For twelve slots. Then each of the `delivering` queues answers one poll."""
        self.open = {}  # A description of each poll, by the future of its answer.
        sources = [Source(QueueWork(queue, print), None, 12) for queue in "abcdef"]
        for source in sources:
            source.group = "group"
        state = State(WorkOptions(**OPTIONS | {"concurrency": 12}), sources, None, None)
        state.may_fetch = lambda: True
        heartbeat = mock.Mock(is_accepted=is_accepted, worker_id="w")
        polls = Polls(mock.Mock(request=self.request), state, heartbeat, len(sources), mock.Mock(), None)
        self.loop.call_soon(state.spawn, polls.run())
        self.addCleanup(self.wait, 1)
        self.addCleanup(state.close)
        self.wait(0.001)
        for queue in delivering:
            next(iter(self.open)).set_result({"messages": [{"queue": queue}]})
            self.wait(0.001)
        return state, heartbeat

    def request(self, method, path, body):
        answer = asyncio.Future()
        self.open[answer] = f"{body['queues'][0]['batch']} slots, {path.split('=')[-1]} ms"
        answer.add_done_callback(self.open.pop)
        return answer

    def test_one_long_poll_while_one_queue_delivers(self):
        self.start_polls("aaaaaa")
        self.assertEqual(list(self.open.values()), ["12 slots, 30000 ms"])

    def test_the_long_poll_follows_the_probe_also_if_the_first_heartbeat_is_answered_later(self):
        state, heartbeat = self.start_polls("a", is_accepted=None)
        self.assertEqual(self.open, {})
        heartbeat.is_accepted = True
        state.notify()
        self.wait(0.001)
        self.assertEqual(list(self.open.values()), ["12 slots, 30000 ms"])

    def test_a_poll_after_two_seconds_without_an_answer_to_the_first_heartbeat(self):
        state, _heartbeat = self.start_polls("a", is_accepted=None)
        self.wait(2)
        state.notify()
        self.wait(0.001)
        self.assertEqual(list(self.open.values()), ["12 slots, 2000 ms"])

    def test_four_polls_share_the_slots_while_many_queues_deliver_and_no_longer(self):
        self.start_polls("abcdefabcdef")
        self.assertEqual(list(self.open.values()), ["3 slots, 250 ms"] * 4)
        self.wait(0.25)
        for answer in self.open:
            answer.set_result(None)
        self.wait(0.001)
        self.assertEqual(list(self.open.values()), ["12 slots, 30000 ms"])

    def test_one_warning_and_one_probe_when_all_polls_fail(self):
        self.start_polls("abcdefabcdef")
        for answer in self.open:
            answer.set_exception(OSError("the broker is down"))
        with self.assertLogs("queen_jobs") as logs:
            self.wait(1)
        self.assertEqual((len(logs.records), list(self.open.values())), (1, ["12 slots, 1 ms"]))

    def test_one_poll_after_the_tenants_limit_and_a_warning_only_if_that_is_refused(self):
        refusal = QueenError(429, '{"code": "too_many_polls"}')
        self.start_polls("abcdefabcdef")
        first, *others = self.open
        for answer in others:
            answer.set_exception(refusal)
        first.set_result({"messages": [{"queue": "a"}]})
        with self.assertNoLogs("queen_jobs"):
            self.wait(0.001)
        self.assertEqual(list(self.open.values()), ["12 slots, 30000 ms"])

        next(iter(self.open)).set_exception(refusal)
        with self.assertLogs("queen_jobs"):
            self.wait(0.001)

    def test_an_ack_lists_the_task_that_polls_leave_out_although_it_was_empty_just_before(self):
        limited, other = (mock.Mock(priority=0, limit=limit) for limit in (1, 10))
        local_queue = LocalQueue([limited, other], 10)
        job = mock.Mock(source=limited, bytes=1)
        for answer in (None, limited.queue):
            local_queue.close(local_queue.reserve(0, prefetch=False), answer)
        local_queue.hold(job)
        self.assertEqual(list(local_queue.reserve(0, prefetch=False).entries), [other])

        local_queue.release(job)
        self.assertEqual(local_queue.reserve(0, prefetch=True).entries, {limited: 1})
