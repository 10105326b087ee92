"""The base class of the scenarios: clients with tokens, fresh names, and a record of the HTTP exchanges."""
import asyncio
import faulthandler
import json
import os
import sys
import unittest
import unittest.mock
import uuid

import httpx
import queen

URL = os.environ["QUEEN_TEST_URL"]
TOKENS = json.loads(os.environ["QUEEN_TEST_TOKENS"])
VERSION_1 = queen.__version__.startswith("1.")
PATIENCE_SECONDS = 60
PAST, FUTURE = "2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z"

since_2 = unittest.skipIf(VERSION_1, "not in version 1")
before_2 = unittest.skipUnless(VERSION_1, "only in version 1")


def unique():
    return f"py-{uuid.uuid4().hex[:12]}"


def items(values):
    return [{"data": value} for value in values]


def data(messages):
    return [message["data"] for message in messages]


def pick(mapping, *keys):
    return [mapping[key] for key in keys]


def patiently(awaitable):
    return asyncio.wait_for(awaitable, PATIENCE_SECONDS)


async def until(condition):
    """Polls a function, which may be async, until its result is true."""
    async def poll():
        while True:
            result = condition()
            if await result if asyncio.iscoroutine(result) else result:
                return
            await asyncio.sleep(0.05)

    await patiently(poll())


class Scenario(unittest.IsolatedAsyncioTestCase):
    """The client turns a failed pop or listing into an empty one and never shows a Queen-Warning.
    A scenario therefore fails on any warning, and on any error status that it did not add to `allowed_statuses`."""

    maxDiff = None

    def setUp(self):
        # A buffer repeats a refused push for ever, and closing the client waits for it. This ends the run instead.
        faulthandler.dump_traceback_later(3 * PATIENCE_SECONDS, exit=True, file=sys.__stderr__)

    async def asyncSetUp(self):
        loop = asyncio.get_running_loop()
        loop.set_debug(False)
        loop.slow_callback_duration = PATIENCE_SECONDS
        self.responses = []
        self.allowed_statuses = set()
        self.expected_warnings = set()
        send = httpx.AsyncClient.send

        async def recording_send(client, request, **options):
            response = await send(client, request, **options)
            self.responses.append(response)
            return response

        patch = unittest.mock.patch.object(httpx.AsyncClient, "send", recording_send)
        patch.start()
        self.addCleanup(patch.stop)
        self.client = self.connect()
        self.name = unique()

    async def asyncTearDown(self):
        refused = [r for r in self.responses if r.is_error and r.status_code not in self.allowed_statuses]
        self.assertEqual([f"{r.request.method} {r.url}: {r.status_code} {r.text}" for r in refused], [])
        self.assertEqual({warning for r in self.responses for warning in r.headers.get_list("Queen-Warning")}, self.expected_warnings)

    def connect(self, role="read-write", **options):
        client = queen.Queen(URL, bearer_token=TOKENS[role], **options)
        self.addAsyncCleanup(client.close)
        return client

    def queue(self, name=None):
        """A new builder, because each one keeps the options it was given."""
        return self.client.queue(name or self.name)

    def group(self, group, name=None):
        return self.queue(name).group(group).subscription_mode("all")

    async def take(self, builder, count):
        """Pops until `count` messages have arrived, and leaves them leased."""
        messages = []

        async def enough():
            messages.extend(await builder.batch(count - len(messages)).timeout_millis(1000).pop())
            return len(messages) >= count

        await until(enough)
        return messages

    async def stored(self, name=None):
        """Every message of the queue, read by a new group."""
        return await self.group(unique(), name).batch(10000).partitions(64).wait(False).pop()

    async def assert_nothing_for(self, builder):
        self.assertEqual(await builder.wait(False).pop(), [])

    async def assert_drained(self, group=None, name=None):
        """Unlike an empty pop, this fails while a message is leased."""
        self.assertEqual((await self.client.admin.get_queue_depth(name or self.name, group))["pending"], 0)

    async def complete(self, messages, group=None):
        answer = await self.client.ack(messages, True, {"group": group})
        self.assertEqual([result["success"] for result in answer["results"]], [True] * len(messages), answer)
