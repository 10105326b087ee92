"""python -m queen_jobs work"""
import http.client
import os
import signal
import socket
import tempfile
import threading
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace

from case import PATIENCE_SECONDS, Case, await_renewal, jobs, until
from command import Command

HOOKS = "--around", "children_app:around", "--on-error", "children_app:on_error"


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


class Refusal(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.checks += self.command == "GET"
        self.send_error(self.server.status)

    do_POST = do_GET

    def log_message(self, *args):
        pass


class Children(Case):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        reserved = self.enterContext(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{reserved.getsockname()[1]}"

    def start(self, *args, target="children_app:jobs", **env):
        return Command(self.addCleanup, self.folder / str(uuid.uuid4()), "-m", "queen_jobs", "work", target, "--processes=1",
                       "--health", self.address, *args, env={**os.environ, "QUEUE": self.queue, "FOLDER": str(self.folder), **env})

    def ready(self, *args):
        worker = self.start(*args)
        worker.event("Running")
        until(lambda: self.health() == 200)
        return worker

    def health(self):
        connection = http.client.HTTPConnection(self.address)
        connection.request("GET", "/")
        with connection.getresponse() as response:
            return response.status

    def ended_in(self, suffix, payload):
        return jobs.wait(queue := f"{self.queue}-{suffix}", jobs.add(queue, payload), PATIENCE_SECONDS)

    def test_outcomes_and_hooks(self):
        worker = self.ready(*HOOKS)
        [pid] = self.results("pid")
        self.assertNotEqual(pid, worker.process.pid)
        failed, postponed = self.ended("fail", "postpone")
        self.assertRegex(failed["lastError"], r"(?s)^KeyError: True\nTraceback.*in fail")
        self.assertEqual((postponed["state"], self.outcomes(postponed["transactionId"])[0]), ("completed", "postponed"))
        small, large, refused = (self.ended_in("async", text) for text in ("\n", "é" * 100_000, ""))
        self.assertEqual(large["result"], [100_000, small["result"][1]])
        self.assertEqual((refused["state"], self.results("pid")), ("dead", [pid]))
        self.assertEqual(worker.events("on_error"), [[failed["transactionId"], "KeyError"], [refused["transactionId"], "PermanentError"]])
        self.assertEqual(len(worker.events("around")), 8)

        [id] = self.add("report")
        until(lambda: jobs.get(self.queue, id).get("progress") == "half")
        jobs.cancel(self.queue, id)
        worker.event("cleaned", id)
        self.results("pid")
        self.assertEqual(worker.events("on_error", id), [])

    def test_a_crash_or_a_timeout_fails_only_its_job(self):
        worker = self.ready("--processes=2", *HOOKS)
        worker.event("started", bystander := self.add("gated")[0])
        [crashed] = self.ended("crash")
        self.assertIn("the job's process exited with status 7", crashed["lastError"])
        self.assertEqual(worker.event("on_error", crashed["transactionId"]), ["ChildProcessError"])
        for name in "hold_gil", "gated":  # The second obeys its cancel, but leaves a thread behind.
            late = self.ended_in("timed", name)
            for child, *others in worker.events("started", late["transactionId"]):
                self.assertFalse(is_alive(child), "a retry could overlap it")
                until(lambda: not any(map(is_alive, others)))
            self.assertEqual(worker.event("on_error", late["transactionId"]), ["TimeoutError"])
        (self.folder / "gate").touch()
        until(lambda: self.outcomes(bystander) == ["completed"])

    def test_a_job_that_holds_the_gil_keeps_its_lease_and_dies_with_the_parent(self):
        worker = self.ready("--lease-seconds=6")
        pids = worker.event("started", id := self.add("hold_gil")[0])
        for _ in range(2):
            await_renewal(SimpleNamespace(queue=self.queue, id=id))
        worker.process.kill()
        until(lambda: not any(map(is_alive, pids)))

    def test_the_first_signal_drains_and_the_second_gives_back(self):
        worker = self.ready("--processes=2")
        gated, hung = self.add("gated", "hold_gil")
        [child], pids = worker.event("started", gated), worker.event("started", hung)
        os.killpg(worker.process.pid, signal.SIGINT)  # As a terminal does.
        os.kill(int(child), signal.SIGTERM)  # As systemd does.
        until(lambda: self.health() == 503)
        (self.folder / "gate").touch()
        until(lambda: self.outcomes(gated) == ["completed"])
        self.assertTrue(all(map(is_alive, pids)))
        worker.process.terminate()
        self.assertEqual(worker.status(), 0)
        self.assertNotIn("Traceback", worker.output())
        until(lambda: self.outcomes(hung) == ["postponed"] and not any(map(is_alive, [child, *pids])))

    def test_children_that_cannot_start_end_the_worker_and_fail_no_job(self):
        worker = self.ready("--queues", self.queue)
        self.assertNotIn("-timed", worker.output())
        [pid] = self.results("pid")
        (self.folder / "broken").touch()
        os.kill(pid, signal.SIGKILL)
        worker.event("A", "child")
        [id] = self.add("pid")
        self.assertEqual(worker.status(), 1)
        self.assertEqual(len(worker.events("RuntimeError:")), 3)
        self.assertIn("3 child processes in a row did not start", worker.output())
        self.assertNotIn("failed", self.outcomes(id))

    def test_a_lasting_401_ends_the_worker_but_an_outage_does_not(self):
        server = self.enterContext(HTTPServer(("127.0.0.1", 0), Refusal))
        server.status, server.checks = 503, 0
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        worker = self.start("--lease-seconds=1", QUEEN_URL=f"http://127.0.0.1:{server.server_port}")
        until(lambda: server.checks > 10)
        self.assertEqual(self.health(), 503)
        server.status = 401
        self.assertEqual(worker.status(), 1)
        self.assertIn("the token has been refused", worker.output())

    def test_mistakes(self):
        for text, target, *args in [("there is no module absent", "absent:jobs"), ("has no tasks", "children_app:without_tasks"),
                                    ("--processes must be a number from 1", "children_app:jobs", "--processes=0"),
                                    ("--queues names 'other'", "children_app:jobs", "--queues=other")]:
            worker = self.start(*args, target=target)
            self.assertEqual(worker.status(), 1)
            self.assertRegex(worker.output(), f"^queen_jobs: .*{text}")
