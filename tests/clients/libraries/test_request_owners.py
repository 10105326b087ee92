"""One caller's tenant or token never decides the add of another."""

import asyncio
import os
import threading
import unittest
from contextvars import ContextVar
from urllib.error import URLError

from case import until
from queen_jobs import AsyncJobs, HttpResponse, Jobs, QueenError
from relay import Exchange
from stub_broker import Stub

caller = ContextVar("caller", default="nobody")


async def call_as(name, call, *args):
    caller.set(name)
    return await call(*args)


def sign(request):
    request.headers["Caller"] = request.headers.get("Caller", "") + caller.get()
    yield request


class AsyncIntercept(unittest.IsolatedAsyncioTestCase):
    def adder(self, **options):
        return AsyncJobs(self.stub.url, **options).add

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.stub = Stub()

    async def add_four(self, add):
        await asyncio.gather(*(call_as(name, add, "mail", name) for name in "abcd"))

    async def test_each_job_has_its_callers_header_also_in_a_repeat(self):
        add = self.adder(intercept=sign)
        await self.add_four(add)
        self.stub.doom_connections()
        await call_as("e", add, "mail", "e")
        senders = [(payloads, headers["Caller"]) for payloads, headers in self.stub.pushes]
        self.assertCountEqual(senders, [([name], name) for name in "abcde"])

    async def test_a_mock_answers_in_the_brokers_place(self):
        with self.assertRaisesRegex(QueenError, "418: tea"):
            await self.adder(intercept=lambda request: HttpResponse(418, b"tea"))("mail", 1)
        self.assertEqual([self.stub.pushes, self.stub.requests], [[], []])

    async def test_a_wrapper_sees_each_outcome_and_may_send_again(self):
        seen = []

        def repeat(request):
            try:
                response = yield request
            except ConnectionError:
                seen.append("hang-up")
                self.stub.on_push = Exchange.pass_on
                response = yield request
            if request.method == "POST":
                seen.append(response.status)
            return response

        self.stub.on_push = lambda push: None
        await self.adder(intercept=repeat)("mail", 1)
        self.assertEqual(seen, ["hang-up", 200])

    async def test_a_failure_that_a_mock_raises_is_no_answer(self):
        def refuse(request):
            raise ConnectionRefusedError

        with self.assertRaisesRegex(URLError, "no answer from Queen"):
            await self.adder(intercept=refuse)("mail", 1)

    async def test_it_must_send_or_answer(self):
        self.assertRaisesRegex(TypeError, "must be a function", self.adder, intercept="module:name")
        for intercept in lambda request: None, lambda request: (each for each in [None]):
            with self.assertRaisesRegex(TypeError, "intercept must yield"):
                await self.adder(intercept=intercept)("mail", 1)


class BlockingIntercept(AsyncIntercept):
    def adder(self, **options):
        jobs = Jobs(self.stub.url, **options)
        return lambda *job: asyncio.to_thread(jobs.add, *job)

    async def add_four(self, add):
        """No push is answered before all jobs have arrived, so the adds overlap."""

        def answer_together(push):
            until(lambda: sum(self.stub.sizes()) >= 4)
            Exchange.pass_on(push)

        self.stub.on_push = answer_together
        await super().add_four(add)


class Option(unittest.IsolatedAsyncioTestCase):
    async def sizes_with(self, **options):
        stub = Stub()
        jobs = AsyncJobs(stub.url, **options)
        await asyncio.gather(*(jobs.add("mail", n) for n in range(4)))
        return stub.sizes()

    async def test_it_allows_sharing(self):
        self.assertEqual(await self.sizes_with(intercept=sign, share_adds=True), [1, 1, 2])

    async def test_clients_with_different_wrappers_share_nothing(self):
        def client_of(name):
            def intercept(request):
                request.headers["Caller"] = name
                yield request

            return AsyncJobs(stub.url, intercept=intercept, share_adds=True)

        stub = Stub()
        clients = {name: client_of(name) for name in "ab"}
        await asyncio.gather(*(clients[name].add("mail", name) for name in "ab" * 4))
        senders = [("".join(payloads), headers["Caller"]) for payloads, headers in stub.pushes]
        self.assertCountEqual(senders, [(name * size, name) for name in "ab" for size in (1, 1, 2)])

    async def test_it_forbids_sharing(self):
        self.assertEqual(await self.sizes_with(share_adds=False), [1, 1, 1, 1])

    def test_it_must_be_a_bool(self):
        self.assertRaisesRegex(TypeError, "True or False", Jobs, share_adds="false")


class FirstAdds(unittest.IsolatedAsyncioTestCase):
    """They need a broker that takes the tenant from the token."""

    async def test_they_reach_each_of_several_tenants_through_a_wrapper(self):
        def authorize(request):
            request.headers["Authorization"] = f"Bearer {caller.get()}"
            yield request

        task = AsyncJobs(intercept=authorize).task("mail")(lambda payload: None)
        tokens = list(enumerate(os.environ["TENANT_TOKENS"].split()))
        await asyncio.gather(*(call_as(token, task.add, n) for n, token in tokens * 4))
        for n, token in tokens:
            page = await call_as(token, task.list)
            self.assertEqual([job["payload"] for job in page["jobs"]], [n] * 4)

    def test_a_worker_gets_its_token_from_a_wrapper(self):
        def authorize(request):
            request.headers["Authorization"] = f"Bearer {os.environ['TENANT_TOKENS'].split()[0]}"
            yield request

        jobs, stop = Jobs(intercept=authorize), threading.Event()
        task = jobs.task("work")(lambda payload: stop.set())
        id = task.add(1)
        jobs.work([task], stop=stop)
        self.assertEqual(task.get(id)["state"], "completed")

    async def test_they_fail_only_for_the_caller_whose_token_has_expired(self):
        expired, valid = os.environ["EXPIRED_AND_VALID_TOKEN"].split()

        async def token():
            return caller.get()

        task = AsyncJobs(token=token).task("mail")(lambda payload: None)
        adds = (call_as(each, task.add, 1) for each in (expired, expired, valid))
        results = await asyncio.gather(*adds, return_exceptions=True)
        self.assertEqual([type(each) for each in results], [QueenError, QueenError, str])
