"""A server in front of the broker, which records pushes and lets a test interfere."""
import json
import os
import threading
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from case import Case, jobs


class Exchange(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    doomed = False  # The connection ends at its next request.

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.close_connection = True  # Unless it is answered.
        self.server.connections.add(self)
        if self.doomed:
            return
        if self.path.endswith("/push"):
            self.server.pushes.append(([item["payload"] for item in json.loads(self.body)["items"]], self.headers))
            self.server.on_push(self)
        else:
            self.pass_on()

    do_POST = do_GET

    def forward(self):
        with closing(HTTPConnection(os.environ["QUEEN_URL"].removeprefix("http://"))) as broker:
            broker.request(self.command, self.path[self.path.index("/api"):], self.body)
            return (answer := broker.getresponse()).status, answer.read()

    def answer(self, status, content, headers=None):
        self.send_response_only(status)
        for header in {"Content-Length": len(content), **(headers or {})}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(content)
        self.close_connection = False

    def pass_on(self):
        self.answer(*self.forward())


class Relay(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Exchange)
        self.pushes, self.connections, self.on_push = [], set(), Exchange.pass_on
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class RelayCase(Case):
    def setUp(self):
        """Without a dedup window, a job that is sent twice is stored twice."""
        super().setUp()
        jobs.create_queue(self.queue, dedup_window_seconds=0)
        self.relay = Relay()

    def stored(self):
        with closing(HTTPConnection(os.environ["QUEEN_URL"].removeprefix("http://"))) as broker:
            broker.request("GET", f"/api/v1/jobs/{self.queue}")
            return len(json.load(broker.getresponse())["jobs"])
