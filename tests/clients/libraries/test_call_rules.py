"""How the calls treat the broker's answers and the passing of time. No broker runs."""

import math
import pickle
import unittest
from datetime import datetime, timedelta, timezone
from unittest.mock import Mock, patch

import httpx
import respx
from queen_jobs import FakeJobs, HttpResponse, JobPostponed, Jobs, QueenError, RunningJob

URL = "http://127.0.0.1:9"  # respx answers every request.
NOON = datetime(2030, 1, 1, 12, tzinfo=timezone.utc)
JOB_QUEUE = {"options": {"leaseScope": "message"}}
NOT_FOUND = {"error": "Not found"}


def answer(body, status=200):
    return httpx.Response(status, json=body)


def job_in(state, **fields):
    return answer({"transactionId": "a", "state": state, "consumerGroup": None, **fields})


def parameter_of(route, name):
    return [call.request.url.params.get(name) for call in route.calls]


class Clock:
    now = 1000.0

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


class ScriptedCase(unittest.TestCase):
    def setUp(self):
        self.clock = Clock()
        self.enterContext(patch.multiple("time", monotonic=self.clock.monotonic, sleep=self.clock.sleep))
        self.broker = respx.Router(base_url=f"{URL}/api/v1", assert_all_called=False)
        self.read = self.broker.get("/jobs/mail/a")
        self.look_up = self.broker.get("/resources/queues/mail").respond(json=JOB_QUEUE)
        self.push = self.broker.post("/push").respond(json=[{"status": "queued", "transaction_id": "a"}])
        self.jobs = Jobs(URL, intercept=self.ask_router)

    def ask_router(self, request):
        response = self.broker.handler(httpx.Request(request.method, request.url, content=request.content))
        return HttpResponse(response.status_code, response.read(), dict(response.headers))


class Waiting(ScriptedCase):
    def test_a_long_wait_is_split_into_polls_that_keep_the_group(self):
        def time_out(request):
            self.clock.sleep(int(request.url.params["timeout"]) / 1000)
            return job_in("running", consumerGroup="first")

        self.read.side_effect = time_out
        self.assertEqual(self.jobs.wait("mail", "a", 70)["state"], "running")
        self.assertEqual(parameter_of(self.read, "timeout"), ["30000", "30000", "10000"])
        self.assertEqual(parameter_of(self.read, "consumerGroup"), ["", "first", "first"])

    def test_only_the_end_of_the_job_ends_an_endless_wait(self):
        unfinished = ["scheduled", "held", "ready", "running", "retrying"]
        for end in "completed", "dead", "cancelled":
            self.read.side_effect = [job_in(state) for state in [*unfinished, end]]
            self.assertEqual(self.jobs.wait("mail", "a", math.inf)["state"], end)

    def test_a_missing_queue_is_polled_four_times_a_second(self):
        self.read.side_effect = [answer(NOT_FOUND, 404)] * 10
        self.assertIsNone(self.jobs.wait("mail", "a", 1))
        self.assertEqual(parameter_of(self.read, "timeout"), ["1000", "750", "500", "250", "1"])

    def test_nan_is_refused(self):
        self.assertRaisesRegex(ValueError, "seconds", self.jobs.wait, "mail", "a", math.nan)


class Refusals(ScriptedCase):
    def test_only_a_missing_job_is_an_empty_result(self):
        route = self.broker.route(path__startswith="/jobs/report")
        task = self.jobs.task("report")(print)
        calls = [lambda: task.get("a"), lambda: task.cancel("a"), lambda: task.list()["jobs"]]
        route.return_value = answer(NOT_FOUND, 404)
        self.assertEqual([call() for call in calls], [None, False, []])

        of_proxy = httpx.Response(404, text="<h1>Not found</h1>")
        wrong_url = answer({**NOT_FOUND, "code": "no_such_route"}, 404)
        for refusal in of_proxy, wrong_url, answer(NOT_FOUND, 403):
            route.return_value = refusal
            for call in calls:
                self.assertRaises(QueenError, call)

    def test_a_conflict_is_false_only_if_it_is_too_late(self):
        route = self.broker.post(path__startswith="/jobs/mail/a/")
        for call, states in [
            (lambda: self.jobs.cancel("mail", "a"), "completed dead"),
            (lambda: self.jobs.retry("mail", "a"), "running completed cancelled"),
            (lambda: self.jobs.move("mail", "a", run_at=NOON), "ready running completed dead cancelled"),
        ]:
            for state in states.split():
                route.respond(409, json={"state": state})
                self.assertIs(call(), False)
            route.respond(409, json={"state": "scheduled"})
            self.assertRaises(QueenError, call)

    def test_an_add_raises_unless_the_job_is_stored(self):
        self.push.respond(json=[{"status": "failed", "error": "the disk is full"}])
        self.assertRaisesRegex(RuntimeError, "the disk is full", self.jobs.add, "mail", 1)

    def test_create_queue_raises_unless_it_has_a_job_queue(self):
        for options in {"leaseScope": "partition"}, {"leaseScope": "message", "spread": 4}:
            self.broker.post("/configure").respond(json={"options": options})
            self.assertRaisesRegex(RuntimeError, "did not become", self.jobs.create_queue, "mail")

    def test_a_task_reports_a_protected_queue(self):
        task = self.jobs.task("mail")(print)
        self.broker.post("/definitions/create").respond(json={"warnings": [], "queues": {}})
        self.broker.post("/configure").respond(json={"options": {"protected": True}})
        self.assertRaisesRegex(RuntimeError, "is protected", task.pause)

    def test_an_error_can_pass_between_processes(self):
        error = QueenError(409, '{"state": "dead"}')
        copy = pickle.loads(pickle.dumps(error))
        self.assertEqual((str(copy), copy.status, copy.answer), (str(error), 409, {"state": "dead"}))


class QueueChecks(ScriptedCase):
    def test_a_wrong_queue_is_reported_once_a_minute(self):
        self.look_up.side_effect = [answer({"options": {}}), answer(NOT_FOUND, 404)]
        with self.assertLogs("queen_jobs") as logs:
            for seconds, count in (0, 1), (59, 1), (2, 2), (1, 2):
                self.clock.sleep(seconds)
                self.jobs.add("mail", 1)
                self.assertEqual((self.look_up.call_count, len(logs.output)), (count, count))
        self.assertIn("is not a job queue", logs.output[0])
        self.assertIn("does not exist", logs.output[1])

    def test_a_failed_check_is_reported_only_the_first_time(self):
        self.look_up.respond(503)
        with self.assertLogs("queen_jobs") as logs:
            for _ in range(2):
                self.assertEqual(self.jobs.add("mail", 1), "a")
                self.clock.sleep(61)
        self.assertEqual((self.look_up.call_count, len(logs.output)), (2, 1))
        self.assertIn("could not be checked", logs.output[0])


class TaskQueues(ScriptedCase):
    def test_a_first_use_is_repeated_each_minute_and_sooner_without_an_answer(self):
        task = self.jobs.task("mail")(print)
        create = self.broker.post("/definitions/create")
        create.side_effect = [answer({}, 503)] + 2 * [answer({"warnings": [], "queues": {}})]
        for seconds, count in (0, 1), (9, 1), (2, 2), (59, 2), (2, 3):
            self.clock.sleep(seconds)
            task.add(1)
            self.assertEqual(create.call_count, count)


class ConsumerGroups(ScriptedCase):
    def test_the_oldest_is_used_until_it_is_deleted(self):
        groups = [
            {"name": "undated", "subscriptionCreatedAt": None},
            {"name": "new", "subscriptionCreatedAt": "2030-02-01T00:00:00Z"},
            {"name": "old", "subscriptionCreatedAt": "2030-01-01T00:00:00Z"},
        ]
        self.broker.get("/consumer-groups").side_effect = [answer(groups), answer(groups[:2])]
        self.read.side_effect = [
            answer({"code": "group_required"}, 400),
            job_in("ready"),
            answer({"code": "no_such_group"}, 404),
            job_in("dead"),
        ]
        with self.assertLogs("queen_jobs"):
            states = [self.jobs.get("mail", "a")["state"] for _ in range(2)]
        self.assertEqual(states, ["ready", "dead"])
        self.assertEqual(parameter_of(self.read, "consumerGroup"), ["", "old", "old", "new"])

    def test_a_named_group_is_never_replaced(self):
        self.read.respond(404, json={**NOT_FOUND, "code": "no_such_group"})
        self.assertRaises(QueenError, Jobs(URL, group="typo", intercept=self.ask_router).get, "mail", "a")
        self.assertEqual(parameter_of(self.read, "consumerGroup"), ["typo"])


class Arguments(unittest.TestCase):
    def setUp(self):
        self.jobs = FakeJobs()
        self.task = self.jobs.task("mail")(print)

    def test_a_wrong_option_is_named_and_adds_nothing(self):
        for options, message in [
            ({"delay_seconds": math.inf}, "delay_seconds must be a finite"),
            ({"delay_seconds": timedelta(1)}, "delay_seconds must be a number"),
            ({"delay_seconds": 0, "run_at": NOON}, "not both"),
            ({"run_at": NOON.replace(tzinfo=None)}, "time zone"),
            ({"flow": "k"}, "flow.key"),
            ({"flow": {"key": "k"}, "unique_key": "k"}, "not both"),
            ({"flow": {"key": "k", "limit": 1}}, "unknown option limit"),
            ({"flow": {"key": "k", "concurrency": math.nan}}, "finite"),
            ({"flow": {"key": "k", "after": "dead"}}, "flow.after"),
            ({"headers": {"Queen-Id": "1"}}, "header name"),
            ({"headers": {"tenant": 1}}, "tenant must be a string"),
        ]:
            with self.subTest(options), self.assertRaisesRegex((TypeError, ValueError), message):
                self.task.add_many([{"payload": 1}, {"payload": 2, **options}])
        self.assertEqual(self.jobs.added(), [])

    def test_headers_may_reach_their_limits(self):
        most = {f"h{i}": "" for i in range(64)}
        largest = {"ab": "é" * 4095}
        for headers in most, largest:
            id = self.task.add(1, headers=headers)
            self.assertEqual(self.task.get(id)["headers"], headers)
            self.assertRaises(ValueError, self.task.add, 1, headers={**headers, "x": ""})

    def test_move_and_debounce_need_a_time(self):
        self.assertRaisesRegex(TypeError, "is required", self.task.move, "a")
        self.assertRaisesRegex(TypeError, "is required", self.task.debounce, "a", 1)


class Postponing(unittest.TestCase):
    def test_around_can_tell_it_from_a_failure(self):
        postponed = []

        def around(job, run):
            try:
                return run()
            except JobPostponed:
                postponed.append(job.id)
                raise

        async def postpone_in_loop(payload, job):
            job.postpone(5)

        jobs = FakeJobs()
        jobs.task("plain")(lambda payload, job: job.postpone(5)).add(1, id="plain")
        jobs.task("async")(postpone_in_loop).add(1, id="async")
        jobs.run(around=around)
        self.assertEqual(postponed, ["plain", "async"])
        self.assertEqual([job.delay_seconds for job in jobs.added()], [5, 5])

    def test_the_delay_is_at_most_a_year(self):
        job = RunningJob("a", 1, Mock())
        year = 365 * 86400
        for seconds in 0, year:
            self.assertRaises(JobPostponed, job.postpone, seconds)
        for seconds in -1, year + 1, math.nan, "1":
            self.assertRaises(ValueError, job.postpone, seconds)


class Definitions(unittest.TestCase):
    def test_a_wrong_one_raises_at_once(self):
        for options, message in [
            ({"rate_limit": 5}, "rate_limit must be a dict"),
            ({"schedules": {"nightly": "0 2 * * *"}}, "a schedule must be a dict"),
            ({"schema": dict}, "schema must be"),
        ]:
            with self.subTest(options), self.assertRaisesRegex(TypeError, message):
                FakeJobs().task("mail", **options)(print)

    def test_a_callable_object_may_be_defined_again_but_not_replaced(self):
        class Mailer:
            def __call__(self, payload):
                return "sent"

        define = FakeJobs().task("mail")
        define(Mailer())
        self.assertEqual(define(Mailer())(1), "sent")
        self.assertRaisesRegex(ValueError, "defined twice", define, lambda payload: None)

    def test_an_annotation_may_name_a_type_that_only_a_type_checker_knows(self):
        def send(mail: Mail, job: Delivery):  # noqa: F821
            return job.id

        jobs = FakeJobs()
        jobs.task("mail")(send).add(1, id="a")
        jobs.run()
        jobs.add("letters", 1, id="b")
        jobs.run({"letters": send})
        self.assertEqual([job.result for job in jobs.added()], ["a", "b"])

    def test_around_must_be_a_function(self):
        jobs = FakeJobs()
        jobs.task("mail")(print)
        self.assertRaisesRegex(TypeError, "around must be", jobs.run, around="tasks:around")
