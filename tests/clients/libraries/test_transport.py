"""The blocking and the async client, which must behave alike."""
import asyncio
import gzip
import os
import select
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from contextlib import suppress
from unittest.mock import patch
from urllib.error import URLError

from case import jobs
from queen_jobs import AsyncJobs, Jobs, QueenError
from queen_jobs._http.broker import Broker
from queen_jobs._http.servers import encoded_url
from relay import Exchange, Relay, RelayCase


class Tunnel(Exchange):
    def do_CONNECT(self):
        self.server.tunnels.append((self.path, self.headers["Proxy-Authorization"]))
        with socket.create_connection(("127.0.0.1", int(self.path.split(":")[1]))) as server, suppress(OSError):
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            peers = {server: self.connection, self.connection: server}
            while data := (source := select.select(list(peers), [], [])[0][0]).recv(65536):
                peers[source].sendall(data)
        self.close_connection = True


class Blocking(RelayCase):
    client = Jobs

    def setUp(self):
        super().setUp()
        self.loop = asyncio.new_event_loop()
        self.addCleanup(self.loop.close)
        self.addCleanup(lambda: self.finish(self.loop.shutdown_asyncgens()))

    def finish(self, call):
        return self.loop.run_until_complete(call) if asyncio.iscoroutine(call) else call

    def push(self, url=None):
        return self.finish(self.client(url or self.relay.url).add(self.queue, 1))

    def use_proxy(self, **variables):
        self.enterContext(patch.dict(os.environ, no_proxy="", **variables))
        self.enterContext(patch("queen_jobs._http.servers._is_this_host", lambda _: False))

    def make_certificate(self):
        """Returns a server's context, and the file that a client must trust."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run("openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 "
                       "-keyout key -out cert".split(), cwd=folder, check=True, capture_output=True)
        (tls := ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)).load_cert_chain(f"{folder}/cert", f"{folder}/key")
        return tls, f"{folder}/cert"

    def test_a_proxy(self):
        tls, certificate = self.make_certificate()
        for proxy in self.relay, Relay(tls):
            self.use_proxy(http_proxy=proxy.url.replace("//", "//a:b@"), SSL_CERT_FILE=certificate)
            self.push((behind := Relay()).url)
            self.assertEqual([headers["Proxy-Authorization"] for _, headers in proxy.pushes], ["Basic YTpi"])
            self.assertEqual(behind.pushes, [])

    def test_a_tunnel_whose_password_reaches_only_the_proxy(self):
        tls, certificate = self.make_certificate()
        self.relay.RequestHandlerClass, self.relay.tunnels = Tunnel, []
        self.use_proxy(https_proxy=self.relay.url.replace("//", "//a:b@"), SSL_CERT_FILE=certificate)
        self.push((behind := Relay(tls)).url)
        self.assertEqual(set(self.relay.tunnels), {(f"127.0.0.1:{behind.server_port}", "Basic YTpi")})
        self.assertEqual([headers["Proxy-Authorization"] for _, headers in behind.pushes], [None])

    def test_a_proxy_that_is_not_valid_shows_no_password(self):
        for proxy in "http://a:hidden/1@127.0.0.1:1", "http://a:hidden#1@127.0.0.1:1", "socks5://a:hidden@127.0.0.1:1":
            self.use_proxy(http_proxy=proxy)
            try:
                self.push(Relay().url)
            except ValueError as error:
                self.assertIn("http_proxy is not valid", str(error))
                frames = traceback.StackSummary.extract(traceback.walk_tb(error.__traceback__.tb_next), capture_locals=True)
                self.assertNotIn("hidden", "".join(frames.format()))
            else:
                self.fail(proxy)

    def test_a_token_of_intercept_is_not_shown(self):
        def with_token(request):
            request.headers["authorization"] = "Bearer a-hidden-token"
            yield request

        self.relay.on_push = lambda push: push.answer(403, push.headers["Authorization"].encode())
        with self.assertRaisesRegex(QueenError, r"Bearer \[token\]"):
            self.finish(self.client(self.relay.url, intercept=with_token).add(self.queue, 1))

    def test_a_damaged_compressed_answer(self):
        self.relay.on_push = lambda push: push.answer(201, gzip.compress(b"[]")[:-9], {"Content-Encoding": "gzip"})
        self.assertRaises(URLError, self.push)

    def test_an_international_name_with_a_port(self):
        self.assertEqual(encoded_url("http://bücher.рф:6632"), "http://xn--bcher-kva.xn--p1ai:6632")
        self.assertEqual(encoded_url("http://[::1]:6632"), "http://[::1]:6632")

    def test_certificates(self):
        tls, certificate = self.make_certificate()
        self.assertRaisesRegex(URLError, "NoConnection.*CERTIFICATE_VERIFY_FAILED", self.push, Relay(tls).url)
        with patch.dict(os.environ, SSL_CERT_FILE=certificate):
            self.relay = Relay(tls)
            self.test_avoids_a_closed_connection()

    def test_a_url_that_is_not_valid(self):
        for url in "127.0.0.1:6632", "ftp://127.0.0.1", "http://127.0.0.1:70000", "http://":
            self.assertRaisesRegex(ValueError, "URL is not valid", self.push, url)

    def test_a_path_that_needs_encoding(self):
        self.push(f"{self.relay.url}/é b")
        self.assertEqual(self.stored(), 1)

    def test_a_compressed_answer(self):
        self.relay.on_push = lambda push: push.answer(201, gzip.compress(push.forward()[1]), {"Content-Encoding": "gzip"})
        self.assertEqual(self.finish(self.client(self.relay.url).get(self.queue, self.push()))["data"], 1)

    def test_errors(self):
        with socket.socket() as deaf, self.assertRaises(URLError) as raised:
            deaf.bind(("127.0.0.1", 0))
            self.push(f"http://127.0.0.1:{deaf.getsockname()[1]}")
        self.assertIsInstance(raised.exception.__cause__, ConnectionError)
        self.push()
        self.relay.on_push = lambda push: threading.Event().wait()
        with self.assertRaisesRegex(TimeoutError, "did not answer within 0.2 seconds"):
            self.finish(Broker(self.relay.url, None, blocks=self.client is Jobs).request("POST", "push", {"items": []}, 0.2))

    def test_the_time_for_an_upload_does_not_extend_the_wait_for_the_answer(self):
        self.enterContext(patch("queen_jobs._http.messages.SLOWEST_UPLOAD_BYTES", 1))
        self.relay.on_push = lambda push: threading.Event().wait()
        broker = Broker(self.relay.url, None, blocks=self.client is Jobs)
        with self.assertRaisesRegex(TimeoutError, "did not answer within 0.2 seconds"):
            self.finish(broker.request("POST", "push", {"items": [{"payload": "x" * 20_000}]}, 0.2))

    def test_avoids_a_closed_connection(self):
        self.push()
        for each in self.relay.connections:
            socket.socket.shutdown(each.connection, socket.SHUT_WR)
        time.sleep(0.05)  # The connection is idle.
        self.push()
        self.assertEqual(self.stored(), 2)

    def test_adds_if_the_server_closes_a_connection_as_it_is_used(self):
        jobs.create_queue(self.queue, dedup_window_seconds=3600)
        task = self.client(self.relay.url).task(self.queue)(lambda payload: None)
        for add in self.push, self.push, lambda: self.finish(task.add(1)):
            add()
            for each in self.relay.connections:
                each.doomed = True
        self.assertEqual(self.stored(), 3)

    def test_repeats_no_other_write(self):
        self.push()
        for each in self.relay.connections:
            each.doomed = True
        with self.assertRaisesRegex(URLError, "HangUp"):
            self.finish(self.client(self.relay.url).debounce(self.queue, "key", 1, delay_seconds=0))

    def test_repeats_once_and_only_if_the_queue_drops_repeats(self):
        self.relay.on_push = lambda push: push.forward()
        for window, totals in (0, [1, 1]), (3600, [3, 2]):
            jobs.create_queue(self.queue, dedup_window_seconds=window)
            self.assertRaises(URLError, self.push)
            self.assertEqual([len(self.relay.pushes), self.stored()], totals)


class Async(Blocking):
    client = AsyncJobs

    def test_adds_if_the_server_closes_several_connections_as_one_is_used(self):
        jobs.create_queue(self.queue, dedup_window_seconds=3600)
        id = self.push()
        self.finish(asyncio.wait([self.loop.create_task(AsyncJobs(self.relay.url).get(self.queue, id)) for _ in range(4)]))
        for each in self.relay.connections:
            each.doomed = True
        self.push()
        self.assertEqual(self.stored(), 2)

    def test_only_an_async_call_loads_aiohttp(self):
        program = f"import sys, queen_jobs; queen_jobs.Jobs().add('{self.queue}', 1); print('aiohttp' in sys.modules)"
        self.assertEqual(subprocess.check_output([sys.executable, "-c", program], text=True), "False\n")

    def test_forks_and_ends_quietly(self):
        ended = subprocess.run([sys.executable, "-c", f"""
import asyncio, atexit, gc, os, sys
from queen_jobs import AsyncJobs, Jobs, QueenError
def add(run):
    Jobs().add("{self.queue}", 1), run(AsyncJobs().add("{self.queue}", 1))
closed, kept = asyncio.new_event_loop(), asyncio.new_event_loop()
add(closed.run_until_complete), closed.close(), add(kept.run_until_complete), gc.collect()
if os.fork():
    os.wait(), atexit.register(add, kept.run_until_complete)
else:
    add(asyncio.run)"""], capture_output=True, text=True)
        self.assertEqual([ended.returncode, ended.stderr], [0, ""])
        self.assertEqual(self.stored(), 8)
