"""Whole programs, and how they end."""
import subprocess
import sys
import textwrap

from case import PATIENCE_SECONDS, Case

PRELUDE = """
import asyncio, atexit, os, sys, threading
from queen_jobs import Jobs
jobs, queue, stop = Jobs(os.environ["QUEEN_URL"].replace("127.0.0.1", "localhost")), sys.argv[1], threading.Event()
"""


class Programs(Case):
    def check(self, outcomes, status, text, first=""):
        [id] = self.add(1)
        program = subprocess.run([sys.executable, "-c", first + PRELUDE + textwrap.dedent(text), self.queue],
                                 capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        self.assertEqual((self.outcomes(id), program.returncode), (outcomes, status), program.stderr)

    def test_acks_when_atexit_stops_its_thread(self):
        self.check(["completed"], 0, """
            import httpcore
            httpcore.AsyncHTTP11Connection.has_expired = lambda self: self.is_idle()  # As after a job of some seconds.
            started = threading.Event()
            thread = threading.Thread(target=lambda: jobs.work({queue: lambda _: started.set() or stop.wait()}, stop=stop), daemon=True)
            thread.start()
            atexit.register(lambda: stop.set() or thread.join())
            started.wait()""")

    def test_exits_although_a_handler_ignores_every_cancel(self):
        self.check(["postponed"], 0, """
            async def deaf(payload):
                stop.set()
                while True:
                    try:
                        await asyncio.sleep(3600)
                    except asyncio.CancelledError:
                        pass
            jobs.work({queue: deaf}, stop=stop, grace_seconds=0, concurrency=1)""")

    def test_exit_in_a_subtask_ends_the_process_without_contain(self):
        self.check([], 7, """
            async def leave():
                sys.exit(7)
            async def handle(payload):
                await asyncio.create_task(leave())
            jobs.work({queue: handle}, contain=False, concurrency=1)""")

    def test_works_under_gevent(self):
        self.check(["completed"], 0, "jobs.work({queue: lambda _: stop.set()}, stop=stop)", "from gevent import monkey; monkey.patch_all()")

    def test_a_second_signal_ends_the_grace(self):
        self.check(["postponed"], 0, """
            import signal
            def handle(payload, job):
                for number in signal.SIGTERM, signal.SIGINT:
                    os.kill(os.getpid(), number)
                job.signal.wait()
            jobs.work({queue: handle}, concurrency=1)""")
