"""One caller's tenant or token never decides the add of another."""

import asyncio
import os
import ssl
import subprocess
import tempfile
import unittest
from contextvars import ContextVar
from http.client import HTTPConnection, HTTPSConnection
from unittest.mock import patch

import aiohttp
import httpx
import wrapt
from case import until
from queen_jobs import AsyncJobs, Jobs, QueenError
from relay import Exchange
from stub_broker import Stub

MAKE_CERTIFICATE = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert"

caller = ContextVar("caller", default="nobody")


async def call_as(name, call, *args):
    caller.set(name)
    return await call(*args)


def sign_httpx(wrapped, instance, args, kwargs):
    args[0].headers["Caller"] = caller.get()
    return wrapped(*args, **kwargs)


def give_auth(wrapped, instance, args, kwargs):
    def sign(request):
        request.headers["Caller"] = caller.get()
        return request

    return wrapped(*args, **kwargs, auth=sign)


def sign_aiohttp(wrapped, instance, args, kwargs):
    return wrapped(*args, **{**kwargs, "headers": {**kwargs["headers"], "Caller": caller.get()}})


def sign_http_client(wrapped, instance, args, kwargs):
    return wrapped(*args[:3], {**args[3], "Caller": caller.get()})


def sign_before_body(wrapped, instance, args, kwargs):
    instance.putheader("Caller", caller.get())
    return wrapped(*args, **kwargs)


def with_wrapt(owner, name, wrapper):
    return patch.object(owner, name, wrapt.FunctionWrapper(vars(owner)[name], wrapper))


def with_function(owner, name, wrapper):
    original = getattr(owner, name)

    def method(self, *args, **kwargs):
        return wrapper(original.__get__(self), self, args, kwargs)

    return patch.object(owner, name, method)


class AsyncPatches(unittest.IsolatedAsyncioTestCase):
    tls = None
    patches = (
        (with_wrapt, httpx.AsyncHTTPTransport, "handle_async_request", sign_httpx),
        (with_function, httpx.AsyncClient, "send", sign_httpx),
        (with_function, httpx.AsyncClient, "__init__", give_auth),
        (with_wrapt, aiohttp.ClientSession, "_request", sign_aiohttp),
        (with_function, aiohttp.ClientRequest, "__init__", sign_aiohttp),
    )

    def adder(self, **options):
        return AsyncJobs(self.stub.url, **options).add

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.stub = Stub()

    async def add_four(self, add):
        await asyncio.gather(*(call_as(name, add, "mail", name) for name in "abcd"))

    async def test_each_job_has_its_callers_header_also_in_a_repeat(self):
        for install, *target in self.patches:
            with self.subTest(target), install(*target):
                self.stub = Stub(self.tls)
                add = self.adder()
                await self.add_four(add)
                self.stub.doom_connections()
                await call_as("e", add, "mail", "e")
                senders = [(payloads, headers["Caller"]) for payloads, headers in self.stub.pushes]
                self.assertCountEqual(senders, [([name], name) for name in "abcde"])


class BlockingPatches(AsyncPatches):
    patches = (
        (with_wrapt, httpx.HTTPTransport, "handle_request", sign_httpx),
        (with_function, httpx.Client, "send", sign_httpx),
        (with_function, httpx.Client, "__init__", give_auth),
        (with_wrapt, HTTPConnection, "request", sign_http_client),
        (with_function, HTTPConnection, "endheaders", sign_before_body),
    )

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


class TlsPatches(BlockingPatches):
    patches = ((with_function, HTTPSConnection, "request", sign_http_client),)

    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(MAKE_CERTIFICATE.split(), cwd=folder, check=True, capture_output=True)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(f"{folder}/cert", f"{folder}/key")
        self.enterContext(patch.dict(os.environ, SSL_CERT_FILE=f"{folder}/cert"))


class Option(unittest.IsolatedAsyncioTestCase):
    async def sizes_with(self, **options):
        stub = Stub()
        jobs = AsyncJobs(stub.url, **options)
        await asyncio.gather(*(jobs.add("mail", n) for n in range(4)))
        return stub.sizes()

    async def test_it_allows_sharing(self):
        with with_function(httpx.AsyncClient, "send", sign_httpx):
            self.assertEqual(await self.sizes_with(share_adds=True), [1, 1, 2])

    async def test_it_forbids_sharing(self):
        self.assertEqual(await self.sizes_with(share_adds=False), [1, 1, 1, 1])

    def test_it_must_be_a_bool(self):
        self.assertRaisesRegex(TypeError, "True or False", Jobs, share_adds="false")


class FirstAdds(unittest.IsolatedAsyncioTestCase):
    """They need a broker that takes the tenant from the token."""

    async def test_they_reach_each_of_several_tenants_through_a_patch(self):
        def authorize(wrapped, instance, args, kwargs):
            args[0].headers["Authorization"] = f"Bearer {caller.get()}"
            return wrapped(*args, **kwargs)

        task = AsyncJobs().task("mail")(lambda payload: None)
        tokens = list(enumerate(os.environ["TENANT_TOKENS"].split()))
        with with_wrapt(httpx.AsyncHTTPTransport, "handle_async_request", authorize):
            await asyncio.gather(*(call_as(token, task.add, n) for n, token in tokens * 4))
            for n, token in tokens:
                page = await call_as(token, task.list)
                self.assertEqual([job["payload"] for job in page["jobs"]], [n] * 4)

    async def test_they_fail_only_for_the_caller_whose_token_has_expired(self):
        expired, valid = os.environ["EXPIRED_AND_VALID_TOKEN"].split()

        async def token():
            return caller.get()

        task = AsyncJobs(token=token).task("mail")(lambda payload: None)
        adds = (call_as(each, task.add, 1) for each in (expired, expired, valid))
        results = await asyncio.gather(*adds, return_exceptions=True)
        self.assertEqual([type(each) for each in results], [QueenError, QueenError, str])
