"""A job in a child process behaves like an ordinary Python program."""

import json
import os
import signal
import subprocess
import sys
import tempfile
import uuid
from pathlib import Path

import psycopg
from case import PATIENCE_SECONDS, Case, jobs, until
from command import Command
from queen_jobs._processes.channel import INTERRUPT

INTERRUPT_SECONDS = "_processes.child_process.INTERRUPT_SECONDS"
TERMINATE_SECONDS = "_processes.child_process.TERMINATE_SECONDS"
KILL_SECONDS = "_processes.child_process.KILL_SECONDS"
NEVER = 600

# The speed of the machine must not decide which step of a stop ends a job.
TIMES = {
    INTERRUPT_SECONDS: 0,
    TERMINATE_SECONDS: NEVER,
    KILL_SECONDS: NEVER,
    "_processes.interrupts.READ_SECONDS": NEVER,
    "_worker.worker.CLEANUP_SECONDS": NEVER,
}
SLEEPING = "select from pg_stat_activity where application_name = %s and wait_event = 'PgSleep'"
UNSHARE = ["unshare", "--map-root-user", "--pid", "--kill-child"]


def children_of(pid):
    lists = Path(f"/proc/{pid}/task").glob("*/children")
    return [child for each in lists for child in each.read_text().split()]


class ChildCase(Case):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.gate = self.folder / "gate"

    def start(self, *options, times=None, launcher=(), **env):
        command = "-m queen_jobs work child_programs_app:jobs --processes=1".split()
        env.update(QUEUE=self.queue, GATE=str(self.gate), TIMES=json.dumps(TIMES | (times or {})))
        log = self.folder / str(uuid.uuid4())
        return Command(self.addCleanup, log, *launcher, *command, *options, env=os.environ | env)

    def add_to(self, suffix, name):
        jobs.create_queue(self.queue + suffix, retry_limit=0)
        return jobs.add(self.queue + suffix, name)

    def ended_in(self, suffix, name):
        return jobs.wait(self.queue + suffix, self.add_to(suffix, name), PATIENCE_SECONDS)

    def assert_timeout(self, worker, suffix, name, raised="JobCancelled"):
        job = self.ended_in(suffix, name)
        headline, _, stack = job["lastError"].partition("\n")
        self.assertEqual(headline, "TimeoutError: the job ran longer than timeout_seconds, 1")
        self.assertRegex(stack, rf'child_programs_app.py", line \d+,? in {name}\n')
        expected = [[raised]] if raised else []
        self.assertEqual(worker.events("raised", job["transactionId"]), expected)
        return job


class MainThread(ChildCase):
    def test_both_kinds_of_function_have_the_main_thread(self):
        self.start()
        for suffix in "", "-async", "":
            self.assertEqual(self.ended_in(suffix, "handle_signal").get("result"), [signal.SIGUSR1])
        self.assertEqual(self.results("run_loop", "fork"), ["slept", 3])

    def test_a_plain_function_has_it_inside_an_async_around(self):
        worker = self.start("--around=child_programs_app:around")
        self.assertEqual(self.results("handle_signal", "run_loop"), [[signal.SIGUSR1], "slept"])
        self.assert_timeout(worker, "-timed", "sleep")

    def test_the_event_loop_runs_between_jobs_of_both_kinds(self):
        self.start()
        for has_plain_job in False, True:
            self.ended_in("-async", "start_background_task")
            if has_plain_job:
                self.results("pid")
            self.gate.touch()
            until(lambda: not self.gate.exists())

    def test_a_job_leaves_no_alarm_handler_or_context_to_the_next(self):
        self.start()
        for suffix in "-async", "":
            self.assertEqual(self.ended_in(suffix, "leave_traps")["state"], "completed")
            self.assertEqual(self.results("meet_traps"), [[0, None]])


class Stops(ChildCase):
    def test_a_timeout_raises_in_the_function_and_stores_its_stack(self):
        worker = self.start("--processes=2")
        for name in "read", "backtrack", "sleep_in_loop", "run_subprocess":
            with self.subTest(name):
                self.assert_timeout(worker, "-timed", name)
        self.assert_timeout(worker, "-async-timed", "sleep")

    def test_a_deep_stack_does_not_hold_up_the_exception(self):
        self.assert_timeout(self.start(), "-timed", "descend")

    def test_a_clean_up_can_use_the_connection_of_an_interrupted_query(self):
        worker = self.start("--grace-seconds=0", PGAPPNAME=self.queue)
        [id] = self.add("query")
        with psycopg.connect(autocommit=True) as connection:
            until(lambda: connection.execute(SLEEPING, [self.queue]).rowcount)
        worker.process.terminate()
        self.assertEqual(worker.event("raised", id), ["JobCancelled"])
        self.assertEqual(worker.event("cleaned", id), ["1"])

    def test_a_job_can_end_by_itself_first(self):
        worker = self.start(times={INTERRUPT_SECONDS: NEVER})
        self.assert_timeout(worker, "-async-timed", "await_sleep", "CancelledError")
        job = self.assert_timeout(worker, "-timed", "watch_signal", raised=None)
        worker.event("cleaned", job["transactionId"])

    def test_a_clean_up_is_not_interrupted(self):
        worker = self.start(times={INTERRUPT_SECONDS: NEVER})
        id = self.add_to("-async-timed", "clean_up_slowly")
        [child] = worker.event("cleaning", id)
        os.kill(int(child), INTERRUPT)
        self.gate.touch()
        self.assertEqual(worker.event("raised", id), ["CancelledError"])

    def test_a_subprocess_that_holds_up_the_exception_is_terminated(self):
        worker = self.start(times={TERMINATE_SECONDS: 0.1})
        self.assert_timeout(worker, "-timed", "run_shell")

    def test_a_job_that_must_be_killed_has_a_stack(self):
        worker = self.start(times={KILL_SECONDS: 2})
        self.assert_timeout(worker, "-timed", "hang_in_c", raised=None)

    def test_a_cancel_a_lost_lease_and_a_shutdown_raise_too(self):
        worker = self.start("--lease-seconds=2", "--grace-seconds=0")

        def lose_lease(id):
            worker.process.send_signal(signal.SIGSTOP)
            until(lambda: jobs.get(self.queue, id)["state"] != "running")
            jobs.cancel(self.queue, id)  # It must not come back.
            worker.process.send_signal(signal.SIGCONT)

        def cancel(id):
            jobs.cancel(self.queue, id)

        def shut_down(id):
            worker.process.terminate()

        for stop in cancel, lose_lease, shut_down:
            [id] = self.add("sleep")
            worker.event("started", id)
            stop(id)
            self.assertEqual(worker.event("raised", id), ["JobCancelled"])
        self.assertEqual(worker.status(), 0)
        self.assertNotIn("failed", self.outcomes(id))

    def test_a_late_signal_harms_neither_the_child_nor_its_next_job(self):
        worker = self.start(times={"_processes.interrupts.READ_SECONDS": 0})
        [child] = self.results("pid")
        os.kill(child, INTERRUPT)
        [id] = self.add("wait_at_gate")
        worker.event("started", id)
        os.kill(child, INTERRUPT)
        self.gate.touch()
        self.assertEqual(jobs.wait(self.queue, id, PATIENCE_SECONDS).get("result"), child)

    def test_a_stop_that_crosses_the_outcome_does_not_hit_the_next_job(self):
        worker = self.start()
        id = self.add_to("-timed", "end_before_stop")
        jobs.wait(f"{self.queue}-timed", id, PATIENCE_SECONDS)
        [next_child] = self.results("pid")
        self.assertNotEqual(worker.event("started", id), [str(next_child)])
        self.assertEqual(worker.events("raised"), [])


class Lives(ChildCase):
    def test_a_failure_is_logged_once_in_the_child(self):
        worker = self.start("--on-error=child_programs_app:on_error", WITH_SENTRY="1")
        expected = []
        for suffix, name, error in [
            ("", "fail", "KeyError"),
            ("-async", "fail", "KeyError"),
            ("", "press_ctrl_c", "KeyboardInterrupt"),
        ]:
            id = self.ended_in(suffix, name)["transactionId"]
            self.assertEqual(worker.event("on_error", id), [error])
            expected.append([*worker.event("started", id), error, name])
        worker.process.terminate()
        self.assertEqual(worker.status(), 0)
        self.assertEqual(worker.events("sentry"), expected)
        self.assertEqual(len(worker.events("The", "job")), len(expected))

    def test_a_child_is_replaced_after_so_many_jobs(self):
        worker = self.start("--max-jobs-per-child=2")
        ended = [self.ended_in("", name) for name in ("pid", "pid", "pid", "fail", "pid")]
        pids = [worker.event("started", job["transactionId"]) for job in ended]
        self.assertEqual([pids.index(pid) for pid in pids], [0, 0, 2, 2, 4])
        self.assertEqual(len(worker.events("started")), len(ended))
        self.assertEqual(worker.events("A", "child"), [])

    def test_a_child_is_replaced_when_it_has_grown(self):
        worker = self.start("--max-memory-per-child=200")
        pids = [self.results(name) for name in ("leak", "leak", "pid")]
        self.assertEqual([pids.index(pid) for pid in pids], [0, 0, 2])
        self.assertRegex(worker.output(), r"A child process uses 2\d\d MiB after job 2,")

    def test_process_1_leaves_no_zombies(self):
        if subprocess.run([*UNSHARE, "true"], capture_output=True).returncode:
            self.skipTest("needs user namespaces")
        execute = "import os, sys; os.execvp(sys.argv[1], sys.argv[1:])"
        worker = self.start(launcher=["-c", execute, *UNSHARE, sys.executable])
        self.results(*["leave_orphan"] * 10)
        [parent] = children_of(worker.process.pid)
        until(lambda: len(children_of(parent)) == 1)


class Options(ChildCase):
    def test_excluded_queues_do_not_run(self):
        [id] = self.add("pid")
        worker = self.start(f"--exclude-queues={self.queue},{self.queue}-timed")
        self.assertEqual(self.ended_in("-async", "pid")["state"], "completed")
        self.assertIn(f"jobs of {self.queue}-async, {self.queue}-async-timed, 1", worker.output())
        self.assertEqual(worker.events("started", id), [])

    def test_mistakes(self):
        for text, *options in [
            ("--exclude-queues names 'other'", "--exclude-queues=other"),
            ("leaves no queue", f"--queues={self.queue}", f"--exclude-queues={self.queue}"),
            ("--max-jobs-per-child: must be a whole number", "--max-jobs-per-child=0"),
            ("--max-memory-per-child: must be a whole number", "--max-memory-per-child=1G"),
        ]:
            worker = self.start(*options)
            self.assertNotEqual(worker.status(), 0)
            self.assertIn(text, worker.output())
