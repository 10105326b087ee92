"""Error trackers and debug pages show the locals of each frame. None may show the token."""

import asyncio
import socket
import traceback
import unittest
import uuid
from unittest.mock import Mock, patch

from queen_jobs import AsyncJobs, Jobs, QueenError
from queen_jobs._http.broker import Broker, complete
from stub_broker import Stub

TOKEN = uuid.uuid4().hex


def places_of_token(error):
    """Searches the error, its causes and their frames."""
    places = []
    while error:
        if TOKEN in repr(error):
            places.append(type(error).__name__)
        for frame, _line in traceback.walk_tb(error.__traceback__):
            names = [name for name, value in frame.f_locals.items() if TOKEN in repr(value)]
            places += [f"{frame.f_code.co_name}: {name}" for name in names]
        error = error.__cause__ if error.__suppress_context__ else error.__context__
    return places


class Blocking(unittest.TestCase):
    blocks = True

    def setUp(self):
        self.stub = Stub()

    def assert_hidden(self, error):
        self.assertEqual(places_of_token(error), [])

    def assert_fails_discreetly(self, call, *args):
        finish = complete if self.blocks else asyncio.run
        try:  # assertRaises would clear the frames.
            result = call(*args)
            if asyncio.iscoroutine(result):
                finish(result)
        except (OSError, QueenError, ValueError) as error:
            self.assert_hidden(error)
        else:
            self.fail("the call has succeeded")

    def try_calls(self, url, suffix=""):
        kind = Jobs if self.blocks else AsyncJobs
        for jobs in kind(url, TOKEN + suffix), kind(url, lambda: TOKEN + suffix):
            task = jobs.task("mail")(lambda payload: None)
            self.assert_fails_discreetly(jobs.add, "mail", 1)
            self.assert_fails_discreetly(task.add, 1)
            self.assert_fails_discreetly(task.get, "a")

    def answer_with(self, respond):
        self.stub.on_push = respond
        self.stub.on_request = respond

    def test_a_refusal_that_repeats_the_headers(self):
        self.answer_with(lambda exchange: exchange.answer(403, bytes(exchange.headers)))
        self.try_calls(self.stub.url)

    def test_a_hang_up(self):
        self.answer_with(lambda exchange: None)
        self.try_calls(self.stub.url)

    def test_an_answer_that_is_not_http(self):
        self.answer_with(lambda exchange: exchange.wfile.write(b"hello\r\n\r\n"))
        self.try_calls(self.stub.url)

    def test_a_closed_port(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            self.try_calls(f"http://127.0.0.1:{unused.getsockname()[1]}")

    def test_a_token_that_fits_no_header(self):
        self.try_calls(self.stub.url, "\nsecond line")

    def test_a_timeout_while_reading_or_writing(self):
        with socket.create_server(("127.0.0.1", 0)) as deaf:
            url = f"http://127.0.0.1:{deaf.getsockname()[1]}"
            broker = Broker(url, TOKEN, blocks=self.blocks)
            self.assert_fails_discreetly(broker.request, "POST", "push", "", 0.05)
            if self.blocks:  # An event loop needs `send` itself.
                time_out = Mock(side_effect=TimeoutError)
                with patch.multiple(socket.socket, send=time_out, sendall=time_out):
                    self.assert_fails_discreetly(broker.request, "POST", "push")


class Async(Blocking):
    blocks = False
