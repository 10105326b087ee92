"""A real worker of one queue, on a clock that the test moves, with answers that it scripts."""
import asyncio
import copy
import inspect
import logging
import re
import selectors
import unittest
from collections import defaultdict
from contextlib import suppress
from unittest import mock

from queen_jobs import QueenError
from queen_jobs._http.broker import Broker
from queen_jobs._worker.work_options import QueueWork, WorkOptions
from queen_jobs._worker.worker import Worker

OPTIONS = {"concurrency": 10, "timeout_seconds": 3600, "grace_seconds": 0, "lease_seconds": 60,
           "contain": False, "hold_slots": True}


class Clock(selectors.DefaultSelector):
    """An event loop with this selector skips the time for which it would wait."""

    now = 1000.0  # Each test continues it, because the workers of a process share their suspects.

    def select(self, timeout=None):
        Clock.now += max(timeout, 1e-6)  # Also a turn takes time, or a tiny delay would never end.
        return super().select(0)


def refuse(status, after_seconds=0):
    async def route(body):
        await asyncio.sleep(after_seconds)
        raise QueenError(status, '{"error": "refused"}')

    return route


class ScriptedCase(unittest.TestCase):
    def setUp(self):
        self.ready = []  # Messages that the worker has not fetched.
        self.started = []  # The `job` of each handler that has started.
        self.log = []
        self.sent = defaultdict(list)  # The bodies of the requests, by route.
        self.routes = {  # By the first part of the path. A test may replace any.
            "resources": lambda body: {"options": {"leaseScope": "message", "retryLimit": 3}},
            "consumer-groups": lambda body: [],
            "workers": lambda body: {"success": True},
            "lease": lambda body: {"success": True},
            "jobs": lambda body: {"state": "running"},
            "pop": self.take,
            "ack": self.accept,
        }
        self.stop_requests = 0
        self._replace("time.monotonic", lambda: Clock.now)
        self._replace("time.perf_counter", lambda: Clock.now)
        self._replace("random.uniform", max)
        self._replace("queen_jobs._http.broker.Broker.request", self._answer)
        self._replace("queen_jobs._worker.worker.start_request_loop", asyncio.ensure_future)
        self.loop = asyncio.SelectorEventLoop(Clock())
        self.addCleanup(self.loop.close)

    def start(self, **options):
        logger = logging.Logger("test")
        logger.addFilter(lambda record: self.log.append(record.getMessage()))

        async def work():
            broker = Broker("http://127.0.0.1", None, blocks=False)
            settings = WorkOptions(**OPTIONS | options, logger=logger)
            self.worker = Worker(broker, None, [QueueWork("mail", self._handle)], settings, lambda: self.stop_requests)
            await self.worker.work()

        self._working = self.loop.create_task(work())
        self.addCleanup(self.stop)

    def stop(self):
        self.stop_requests = 1
        self.wait(200)  # Also for hung handlers.
        self._working.result()

    def wait(self, seconds):
        self.loop.run_until_complete(asyncio.sleep(seconds))

    def add(self, id, data, **fields):
        self.ready.append({"queue": "mail", "consumerGroup": "__QUEUE_MODE__", "partition": "Default", "partitionId": id,
                           "transactionId": id, "leaseId": "lease", "deliveryAttempt": 1, "offset": 0, "data": data, **fields})

    def take(self, body):
        batch = body["queues"][0]["batch"]
        messages = self.ready[:batch]
        del self.ready[:batch]
        return {"messages": messages}

    def accept(self, body):
        results = [{"success": True, "leaseReleased": False} for _ in body["acknowledgments"]]
        return {"results": results, "next": self.take(body["next"])} if "next" in body else results

    def acks(self):
        return [f"{ack['transactionId']} {ack['status']}" for body in self.sent["ack"] for ack in body["acknowledgments"]]

    def stopped_ids(self):
        return sorted(job.id for job in self.started if job.signal.is_set())

    def logged(self, text):
        return sum(text in line for line in self.log)

    async def _handle(self, payload, job):
        """Takes the payload's `seconds`, whatever it is told, and returns its `result`."""
        self.started.append(job)
        end = asyncio.ensure_future(asyncio.sleep(payload["seconds"]))
        with suppress(asyncio.CancelledError):
            await asyncio.shield(end)
        await end
        return payload.get("result")

    async def _answer(self, method, path, body=None, seconds=None):
        route = re.split("[/?]", path)[0]
        self.sent[route].append(copy.deepcopy(body))
        answer = self.routes[route](body)
        return await answer if inspect.isawaitable(answer) else answer

    def _replace(self, target, replacement):
        patch = mock.patch(target, replacement)
        patch.start()
        self.addCleanup(patch.stop)
