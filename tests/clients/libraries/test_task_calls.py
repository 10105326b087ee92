"""The calls of a task, and its definition."""
import asyncio
import pickle

from case import PATIENCE_SECONDS, until
from queen_jobs import AsyncJobs, Jobs, QueenError, TaskJob
from task_case import TaskCase, echo, http, options_of


class Calls(TaskCase):
    def test_jobs_have_one_vocabulary(self):
        task, payload = self.task(), {"camelCase": [{"innerName": 1}]}
        self.assertEqual((task.get("a"), task.list(), task.cancel("a")), (None, {"jobs": [], "next_after": None}, False))
        required = TaskJob.__required_keys__
        for state, options in ("ready", {}), ("scheduled", {"delay_seconds": 3600}):
            id = task.add(payload, headers={"Tenant": "7"}, **options)
            for job in task.get(id), task.list(state=state)["jobs"][0]:
                self.assertEqual((job["id"], job["payload"], job["state"], job["headers"]), (id, payload, state, {"tenant": "7"}))
                self.assertLessEqual(required, job.keys())
        self.assertTrue(task.move(id, delay_seconds=7200))
        self.assertTrue(task.retry(id))
        self.work(task)
        self.assertEqual(self.result(task, id), payload)

    def test_duplicates_and_pages(self):
        task = self.task()
        self.assertEqual(task.add_many({"payload": id, "id": id} for id in "abc"), [(id, False) for id in "abc"])
        self.assertEqual(task.add_or_find(0, id="b"), ("b", True))
        first = task.list(limit=2)
        pages = first, task.list(after=first["next_after"])
        self.assertEqual([[job["id"] for job in page["jobs"]] for page in pages], [["a", "b"], ["c"]])
        with self.assertRaisesRegex(QueenError, "state"):
            task.list(state="done")

    def test_pause_outlasts_a_worker_start(self):
        task, other = self.task(priority=1), self.task()
        task.pause()
        id = task.add(1)
        self.work(task, other)
        self.result(other, other.add(2))
        self.assertEqual(task.get(id)["state"], "ready")
        task.resume()
        self.assertEqual(self.result(task, id), 1)

    def test_headers_reach_the_function(self):
        seen = {}
        task = self.task(lambda payload, job: seen.update({payload: job.headers.get("via")}))
        task.add("add", headers={"via": "add"})
        task.add_many([{"payload": "many"}, {"payload": "own", "headers": {"Via": "own"}}], headers={"via": "many"})
        task.debounce("key", "replaced", delay_seconds=3600)
        task.retry(task.debounce("key", "debounce", delay_seconds=3600, headers={"via": "debounce"}))
        task.schedule("key", "schedule", cron="0 0 29 2 *", headers={"via": "schedule"})
        http.post(f"schedules/{task.name}/key/run").raise_for_status()
        self.work(task)
        until(lambda: len(seen) == 5)
        self.assertEqual(list(seen), list(seen.values()))
        self.assertTrue(task.unschedule("key"))

    def test_a_replay_waits_for_its_flow(self):
        task, other = self.task(lambda payload: 1 / 0), self.task()
        flow = {"key": task.name, "concurrency": 1}
        self.work(task)
        self.error(task, id := task.add(1, flow=flow))
        task.pause()
        second = other.add(2, flow=flow)
        until(lambda: other.get(second)["state"] == "ready")
        task.retry(id)
        self.assertEqual(task.get(id)["state"], "held")

    def test_async_client(self):
        async def main():
            jobs, stop = AsyncJobs(), asyncio.Event()
            task = jobs.task(self.task().name)(echo)
            worker = asyncio.create_task(jobs.work(jobs.tasks.values(), stop=stop))
            ended = [await task.wait(id, PATIENCE_SECONDS) for id in await asyncio.gather(*map(task.add, range(5)))]
            stop.set()
            await worker
            return [job["result"] for job in ended]

        self.assertEqual(asyncio.run(main()), [0, 1, 2, 3, 4])

    def test_mistakes(self):
        task = self.task()
        for text, call in [
            ("unknown option retries", lambda: self.task(retries=1)),
            ("concurrency must be .* 1 to 1000", lambda: self.task(concurrency=0)),
            ("name of its queue", lambda: self.jobs.task(echo)),
            ("defined twice", lambda: self.jobs.task(task.name)(lambda payload: 1)),
            ("take the payload first", lambda: self.task(lambda to, subject: 1)),
            ("either cron or every_seconds", lambda: self.task(schedules={"a": {}})),
            ("schedules must be a dict", lambda: self.task(schedules=[{"cron": "* * * * *"}])),
            ("unknown option seconds", lambda: self.task(rate_limit={"messages": 1, "seconds": 1})),
            ("unknown option delay", lambda: task.add(1, delay=1)),
            ("unknown option tx", lambda: task.add_many([{"payload": 1, "tx": 1}])),
            ("header name 'a b'", lambda: task.add(1, headers={"a b": ""})),
            ("8192 bytes", lambda: task.add(1, headers={"a": "é" * 4096})),
            ("listed twice", lambda: self.jobs.work([task, task])),
            ("list of tasks", lambda: self.jobs.work(task)),
            ("need a list", lambda: self.jobs.work({"other": task})),
        ]:
            with self.subTest(text), self.assertRaisesRegex((TypeError, ValueError), text):
                call()
        self.assertIsNone(options_of(task))


class Definitions(TaskCase):
    def test_only_the_first_use_makes_an_extra_request(self):
        requests = []
        self.jobs = Jobs(token=lambda: requests.append(1) or "token")
        task = self.task(retry_limit=7, schedules={"a": {"every_seconds": 60}})
        self.assertEqual((task(5), requests), (5, []))
        for payload in range(3):
            task.add(payload)
        self.assertEqual(len(requests), 4)
        Jobs().task(task.name, retry_limit=8)(echo).add(1)
        self.assertLessEqual({("retryLimit", 7), ("leaseScope", "message")}, options_of(task).items())

    def test_concurrent_first_uses_share_a_request(self):
        requests, payload, reader = [], {}, self.task()
        jobs = AsyncJobs(token=lambda: requests.append(1) or "token")
        task = jobs.task(reader.name)(echo)

        async def debounce(key):
            payload["key"] = key
            await task.debounce(key, payload, delay_seconds=3600)

        async def main():
            await asyncio.gather(*map(debounce, "abc"))
            self.assertEqual(len(requests), 4)
            await asyncio.gather(*(jobs.debounce(task.name, key, 1, delay_seconds=3600) for key in "def"))
            self.assertEqual(len(requests), 8)

        asyncio.run(main())
        self.assertEqual(reader.get("a")["payload"], {"key": "a"})

    def test_a_worker_applies_and_undoes_but_respects_an_operator(self):
        def start(task):
            self.work(task)
            until(self.jobs.healthy)
            self.doCleanups()
            options = options_of(task)
            return ([options.get(name) for name in ("retryLimit", "retryDelay", "rateLimit")],
                    [key for key in ("a_b", "c", "own") if http.get(f"schedules/{task.name}/{key}").is_success])

        rare = {"cron": "0 0 29 2 *", "timezone": "Europe/Berlin", "overlap": "skip"}
        task = self.task(retry_delay=5, rate_limit={"messages": 9, "per_seconds": 1}, schedules={"a_b": rare, "c": {"every_seconds": 9999}})
        self.assertEqual(start(task), ([0, 5, {"messages": 9, "perSeconds": 1}], ["a_b", "c"]))
        self.jobs.create_queue(task.name, retry_limit=9)
        task.schedule("own", 1, **rare)
        task = self.jobs.task(task.name, retry_limit=1, schedules={"a_b": rare})(echo)
        with self.assertLogs("queen_jobs") as logs:
            self.assertEqual(start(task), ([9, 0, None], ["a_b", "own"]))
        self.assertIn("retryLimit stays 9", logs.output[0])

    def test_the_broker_takes_each_option(self):
        task = self.task(retry_backoff=2, retry_delay_max=5000, max_deliveries=5, max_concurrency=6, max_size=7, dedup_window_seconds=8,
                         retention_enabled=True, retention_seconds=900, completed_retention_seconds=100, max_wait_time_seconds=1100,
                         retention_bytes=2**40, retention_keep_last=3, job_history=False, encryption_enabled=False)
        task.add(1)
        stored = {name.lower(): value for name, value in options_of(task).items()}
        self.assertEqual({name: stored.get(name.replace("_", ""), False) for name in task.options}, task.options)

    def test_a_client_with_a_task_can_be_pickled(self):
        self.assertIs(pickle.loads(pickle.dumps(module_jobs)).tasks["pickled"], pickled)


module_jobs = Jobs()


@module_jobs.task("pickled")
def pickled(payload):
    return payload
