"""The child processes of queen_worker. It runs like live.py."""
import unittest
from pathlib import Path

from case import jobs
from command import Command
from search.tasks import index
from shop.indirect import process_id
from shop.views import query
from site_case import ended, job_of
from switch import start_worker, stop


class Children(unittest.TestCase):
    def test_newer_code_lacks_a_task_and_the_memory_limit_is_in_kib(self):
        options = "--max-jobs-per-child=1", f"--max-memory-per-child={1 << 40}"
        worker = start_worker(self.addCleanup, "shrinking", *options)
        self.assertIn("The option takes MiB", worker.output())
        release = Path("without_search")
        release.touch()
        self.addCleanup(release.unlink, missing_ok=True)
        ended(process_id.enqueue())
        self.assertIn("default.search.tasks.index,", worker.event("A", "new", "child"))
        left = index.enqueue("left")
        ended(process_id.enqueue())
        job = jobs.get(*job_of(left))
        self.assertEqual((job["state"], job["attempts"]), ("ready", 0))

    def test_a_plain_task_can_query_under_gevent(self):
        worker = Command(self.addCleanup, "gevent.log", "-m", "gevent.monkey", "manage.py", "queen_worker", "--processes=1")
        self.addCleanup(stop, worker)
        worker.event("Running")
        result = ended(query.enqueue("select pg_sleep(0.05)"))
        self.assertEqual(result.status, "SUCCESSFUL", result.errors)
