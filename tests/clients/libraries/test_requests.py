"""The rules of the package's requests. No broker runs. test_monitoring.py runs them again."""

import asyncio
import json
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from itertools import product
from operator import methodcaller
from unittest.mock import patch
from urllib.error import URLError

from case import PATIENCE_SECONDS, until
from queen_jobs import AsyncJobs, Jobs, QueenError
from queen_jobs._http.broker import Broker, complete
from queen_jobs._http.servers import proxy_for
from relay import Exchange
from stub_broker import Stub


def hang_up(exchange):
    """An exchange without an answer closes its connection."""


class StubCase(unittest.IsolatedAsyncioTestCase):
    blocks = False

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.stub = Stub()
        self.clock = self.enterContext(patch("queen_jobs._http.broker.time"))
        self.clock.monotonic.return_value = 0

    async def request(self, method="GET", token=None, **options):
        broker = Broker(self.stub.url, token, blocks=self.blocks)
        call = broker.request(method, "schedules/mail/daily", **options)
        return await (asyncio.to_thread(complete, call) if self.blocks else call)

    async def add(self, payload=1, **options):
        if self.blocks:
            return Jobs(self.stub.url).add("mail", payload, **options)
        return await AsyncJobs(self.stub.url).add("mail", payload, **options)


class AsyncRequests(StubCase):
    async def doom_four_connections(self):
        together = threading.Barrier(4, timeout=PATIENCE_SECONDS)

        def answer_together(exchange):
            together.wait()
            Exchange.pass_on(exchange)

        with patch.object(self.stub, "on_request", answer_together):
            await asyncio.gather(*(self.request() for _ in range(4)))
        self.stub.doom_connections()

    async def test_adds_and_reads_outlast_closed_connections(self):
        await self.doom_four_connections()
        await self.add()
        self.assertEqual(self.stub.sizes(), [1])
        await self.doom_four_connections()
        self.assertEqual(await self.request(), {"options": self.stub.options})

    async def test_a_read_is_repeated_once_and_a_write_is_not(self):
        self.stub.on_request = hang_up
        for method in "GET", "POST", "PUT", "DELETE":
            with self.assertRaises(URLError):
                await self.request(method)
        self.assertEqual(self.stub.requests, ["GET", "GET", "POST", "PUT", "DELETE"])

    async def test_a_read_that_has_waited_for_long_does_not_wait_again(self):
        self.stub.on_request = hang_up
        self.clock.monotonic.side_effect = lambda: 20 * len(self.stub.requests)
        with self.assertRaises(URLError):
            await self.request()
        self.assertEqual(self.stub.requests, ["GET"])

    async def test_warnings_are_logged(self):
        def warn(exchange):
            exchange.send_response(204)
            exchange.send_header("Queen-Warning", "a")
            exchange.send_header("Queen-Warning", "b")
            exchange.end_headers()

        self.stub.on_request = warn
        with self.assertLogs("queen_jobs") as logs:
            await self.request()
        self.assertEqual([record.getMessage() for record in logs.records], ["Queen warns: a, b"])

    async def count_pushes(self, status, queue, **job):
        """Of an add that meets only hang-ups, if the look-up of its queue gets this answer."""
        self.stub.pushes.clear()
        self.stub.on_push = hang_up
        self.stub.on_request = lambda exchange: exchange.answer(status, json.dumps(queue).encode())
        with self.assertRaises(URLError):
            await self.add(**job)
        return len(self.stub.pushes)

    async def test_a_push_is_repeated_only_if_the_queue_is_known_to_drop_repeats(self):
        postponing = {"options": {"dedupWindowSeconds": 120, "postponeByPush": True}}
        self.assertEqual(await self.count_pushes(200, postponing), 2)
        self.assertEqual(await self.count_pushes(200, postponing, delay_seconds=5), 1)
        self.assertEqual(await self.count_pushes(200, {"options": {"dedupWindowSeconds": 119}}), 1)
        self.assertEqual(await self.count_pushes(404, {"error": "no such queue"}), 2)
        self.assertEqual(await self.count_pushes(403, {"error": "forbidden"}), 1)

    async def test_a_redirect_is_an_error_that_names_the_new_address(self):
        url = self.stub.url
        moved = f"{url.replace('//', '//ada:secret@')}/new/api/v1/timers?key=secret"
        cases = [("POST", moved, f"{url}/new"), ("GET", "/login?next=secret", f"{url}/login")]
        for status, (method, location, address) in product((300, 301, 302, 303, 307, 308), cases):
            self.stub.requests.clear()
            self.stub.on_request = methodcaller("answer", status, b"", {"Location": location})
            with self.assertRaises(QueenError) as raised:
                await self.request(method)
            reason = f"a redirect to {address} is not followed; check the broker's URL"
            self.assertEqual(str(raised.exception), f"Queen answered {status}: {reason}")
            self.assertEqual(self.stub.requests, [method])

    async def test_a_large_job(self):
        await self.add("x" * 3_000_000)
        self.assertEqual([len(payload) for [payload], _ in self.stub.pushes], [3_000_000])

    async def test_an_error_does_not_show_the_token(self):
        async def token():
            return b" 12345678\n"

        self.stub.on_request = lambda each: each.answer(401, each.headers["Authorization"].encode())
        with self.assertRaisesRegex(QueenError, r"401: Bearer \[token\]$"):
            await self.request(token=token)

    async def test_a_token_function_that_hangs_meets_the_time_limit(self):
        with self.assertRaisesRegex(TimeoutError, "the token function did not return"):
            await self.request(token=asyncio.Event().wait, seconds=0.01)


class BlockingRequests(AsyncRequests):
    blocks = True


class Sharing(StubCase):
    async def test_adds_share_a_request(self):
        await asyncio.gather(*map(self.add, range(8)))
        self.assertEqual(self.stub.sizes(), [1, 1, 6])

    async def test_only_jobs_of_one_kind_share_a_request(self):
        kinds = {
            "plain": {},
            "due": {"run_at": datetime(2000, 1, 1, tzinfo=timezone.utc)},
            "delayed": {"run_at": datetime(2100, 1, 1, tzinfo=timezone.utc)},
        }
        await asyncio.gather(*(self.add(kind, **kinds[kind]) for kind in [*kinds] * 4))
        batches = [payloads for payloads, _ in self.stub.pushes if len(payloads) > 1]
        self.assertCountEqual(batches, [[kind, kind] for kind in kinds])

    async def test_the_callers_learn_if_the_task_of_their_batch_is_cancelled(self):
        adds = asyncio.gather(*map(self.add, range(4)), return_exceptions=True)
        await asyncio.sleep(0)
        [sender] = [task for task in asyncio.all_tasks() if "_Lanes._send" in repr(task.get_coro())]
        sender.cancel()
        self.assertEqual([type(result) for result in await adds], [str, str, URLError, URLError])

    def test_each_add_goes_alone_if_no_thread_can_start(self):
        def answer_together(push):
            until(lambda: len(self.stub.pushes) == 4)
            Exchange.pass_on(push)

        self.stub.on_push = answer_together
        self.enterContext(patch("queen_jobs._http.lanes.in_thread", side_effect=RuntimeError))
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(Jobs(self.stub.url).add, ["mail"] * 4, range(4)))
        self.assertEqual(self.stub.sizes(), [1, 1, 1, 1])


class Proxies(unittest.TestCase):
    @patch.dict("os.environ", http_proxy="proxy.invalid:3128", no_proxy="near.invalid", clear=True)
    def test_this_host_and_those_of_no_proxy_are_reached_directly(self):
        for host in "127.1", "[::1]", "0.0.0.0", "queen.localhost", "near.invalid":
            self.assertIsNone(proxy_for(f"http://{host}"), host)
        self.assertEqual(proxy_for("http://far.invalid").url, "http://proxy.invalid:3128")

    @patch.dict("os.environ", https_proxy="socks5://proxy.invalid", clear=True)
    def test_a_kind_of_proxy_that_cannot_be_used_is_refused(self):
        self.assertRaisesRegex(ValueError, "https_proxy is not valid; write it as http://", proxy_for, "https://far.invalid")
