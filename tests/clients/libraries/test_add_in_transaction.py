"""Each option of add_in_transaction reaches the broker through its SQL function."""

import psycopg
from case import Case, jobs, until


class Options(Case):
    def commit(self, **options):
        with psycopg.connect() as connection:
            return jobs.add_in_transaction(connection, self.queue, {"to": "ada"}, **options)

    def stored(self, **options):
        id = self.commit(**options)
        until(lambda: jobs.get(self.queue, id))
        job = jobs.get(self.queue, id)
        self.assertEqual(job["data"], {"to": "ada"})
        return job

    def test_a_unique_key(self):
        self.stored(id="first", unique_key="k")
        until(lambda: jobs.get(self.queue, "first")["state"] == "ready")
        self.assertEqual(jobs.add_or_find(self.queue, 2, unique_key="k"), ("first", True))

    def test_a_flow_and_a_delay(self):
        job = self.stored(flow={"key": self.queue}, delay_seconds=3600)
        self.assertEqual((job["state"], job["flow"]["key"]), ("scheduled", self.queue))
