"""Arguments, copies and connections of the client."""
import asyncio
import copy
import functools
import gc
import os
import pickle
import traceback
import warnings
from contextlib import closing

import psycopg
import psycopg2
from case import Case, jobs, until
from queen_jobs import AsyncJobs, FakeJobs, Jobs, QueenError, RunningJob


def result_of(handler):
    (fake := FakeJobs()).add("q", 7, id="a")
    fake.run({"q": handler})
    return fake.added()[0].result


class Handlers(Case):
    def test_decorators(self):
        def takes_job(work):
            return functools.wraps(work)(lambda payload, job, *args: [job.id, work(payload)])

        def passes_on(work):
            return functools.wraps(work)(lambda *args: work(*args))

        def work(payload):
            return payload

        class Service:
            @passes_on
            def work(self, payload):
                return payload

        for handler in takes_job(work), passes_on(takes_job(work)), takes_job(passes_on(work)):
            self.assertEqual(result_of(handler), ["a", 7])
        for handler in passes_on(work), Service().work, functools.partial(passes_on(work)):
            self.assertEqual(result_of(handler), 7)

    def test_warns_if_the_job_replaces_a_default(self):
        def typed(payload, context: RunningJob | None = None):
            return context.id

        with self.assertLogs("queen_jobs") as logs:
            self.work(lambda payload, dry_run=False: None)
            until(lambda: logs.output)
        self.assertIn(f"the handler of {self.queue} gets the job as its second parameter, dry_run", logs.output[0])
        with self.assertNoLogs("queen_jobs"):
            for handler in typed, lambda payload, job=None: 1, lambda payload, context: 1, lambda payload, *, dry_run=False: 1:
                result_of(handler)


class Client(Case):
    def test_an_id_in_bytes(self):
        id = self.add(7)[0].encode()
        self.assertEqual([jobs.get(self.queue, id)["data"], jobs.cancel(self.queue.encode(), id)], [7, True])
        self.assertEqual(jobs.add(self.queue, 1, id="é".encode()), "é")

    def test_copies_an_error(self):
        error = QueenError(409, '{"state": "dead"}')
        for other in pickle.loads(pickle.dumps(error)), copy.copy(error):
            self.assertEqual((str(other), other.status, other.answer), (str(error), 409, {"state": "dead"}))

    def test_pickles_a_client_that_is_in_use(self):
        with psycopg.connect() as connection:
            id = (client := Jobs()).add_in_transaction(connection, self.queue, 1)
        other, working = pickle.loads(pickle.dumps(client)), self.work(lambda payload: None)
        self.assertEqual(other.wait(self.queue, id)["state"], "completed")
        self.assertEqual([working.healthy(), pickle.loads(pickle.dumps(working)).healthy()], [True, False])

    def test_adds_through_a_named_cursor_and_keeps_its_rows(self):
        async def add():
            async with await psycopg.AsyncConnection.connect() as connection, connection.cursor("named") as cursor:
                return await AsyncJobs().add_in_transaction(cursor, self.queue, 1)

        ids = [asyncio.run(add())]
        for driver in psycopg, psycopg2:
            with closing(driver.connect("")) as connection, connection, connection.cursor("named") as cursor:
                cursor.execute("select 7")
                ids.append(jobs.add_in_transaction(cursor, self.queue, 1))
                self.assertEqual(cursor.fetchall(), [(7,)])
        until(lambda: all(jobs.get(self.queue, id) for id in ids))

    def test_closed_loops_leave_no_sockets(self):
        def files_after(loops):
            for _ in range(loops):
                with closing(asyncio.new_event_loop()) as loop:
                    loop.run_until_complete(AsyncJobs().get(self.queue, "a"))
            return len(os.listdir("/proc/self/fd"))

        warnings.simplefilter("ignore", ResourceWarning)
        gc.disable()
        self.addCleanup(gc.enable)
        self.assertGreaterEqual(files_after(1), files_after(10))

    def test_takes_each_kind_of_token(self):
        async def fetch():
            return "token\n"

        for token in "token\n", lambda: "token\n", fetch:
            self.assertIsNone(Jobs(token=token).get(self.queue, "a"))
            self.assertIsNone(asyncio.run(AsyncJobs(token=token).get(self.queue, "a")))

    def test_shows_no_password(self):
        valid, invalid = (os.environ["QUEEN_URL"].replace("//", f"//ada:{password}@") for password in ("secret", "secret/1"))
        seen = []

        def note_url(request):
            seen.append(request.url)
            yield request

        self.assertIsNone(Jobs(valid, intercept=note_url).get(self.queue, "a"))
        with self.assertRaisesRegex(ValueError, "percent-encode") as raised:
            Jobs(invalid).get(self.queue, "a")
        self.assertTrue(seen)
        self.assertNotIn("secret", "".join(seen + traceback.format_exception(raised.exception)))
