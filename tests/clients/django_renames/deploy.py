"""A deploy renames two tasks. It runs in `manage.py shell` of the release `listed`."""
import os
import subprocess
import sys
import unittest

from case import until
from command import Command
from django.tasks import default_task_backend as backend
from django.test import override_settings
from settings import TASKS
from shop.tasks import notify, reindex
from task_case import http


def enqueue_as_old(*calls, **variables):
    program = f"from shop.tasks import *; print(*(each.id for each in [{', '.join(calls)}]))"
    command = sys.executable, "manage.py", "shell", "--no-imports", "-c", program
    return subprocess.check_output(command, env={**os.environ, "RELEASE": "old", **variables}, text=True).split()


def value_of(task, id):
    until(lambda: task.get_result(id).is_finished)
    return task.get_result(id).return_value


class Deploy(unittest.TestCase):
    def start_worker(self, release, *options):
        arguments = "manage.py", "queen_worker", "--processes=1", *options
        worker = Command(self.addCleanup, f"{release}.log", *arguments, env={**os.environ, "RELEASE": release})
        worker.event("Running")
        return worker

    def stop(self, worker):
        worker.process.terminate()
        self.assertEqual(worker.status(), 0, worker.output())

    def scheduled_queues(self):
        return [each["queue"] for each in http.get("schedules").json()["schedules"]]

    def test_the_deploy(self):
        old = self.start_worker("old")
        until(self.scheduled_queues)
        self.stop(old)
        sent, indexed, elsewhere, cancelled = enqueue_as_old(
            "send.enqueue('ada')", "index.enqueue()", "send.using(queue_name='default').enqueue('bob')", "send.enqueue('eve')"
        )
        [shared] = enqueue_as_old("send.enqueue('max')", SHARED="1")

        unlisted = self.start_worker("unlisted", "--queues=default.shop.tasks.reindex")
        warning = "'mail.shop.tasks.send', which has 2 waiting jobs; if you have renamed its task, add 'shop.tasks.send' to"
        until(lambda: warning in unlisted.output())
        self.stop(unlisted)
        self.assertEqual(unlisted.output().count("no worker serves"), 3)

        self.assertTrue(notify.get_result(cancelled).cancel())
        selection = "--queues=mail,default.shop.tasks.notify,default.shop.tasks.reindex"
        listed = self.start_worker("listed", selection)
        values = [value_of(notify, id) for id in (sent, elsewhere, shared)]
        self.assertEqual(values, ["Notified ada", "Notified bob", "Notified max"])
        self.assertEqual(value_of(reindex, indexed), "Reindexed")
        self.assertEqual(value_of(notify, notify.enqueue("new").id), "Notified new")
        self.assertEqual(self.scheduled_queues(), ["mail.shop.tasks.notify"])
        self.stop(listed)
        self.assertNotIn("no worker serves", listed.output())

    def test_the_checks(self):
        self.assertEqual(list(backend.check()), [])
        for text, options in {
            "check former_names": {"TASK_OPTIONS": {"shop.tasks.reindex": {"former_names": ["shop.tasks.notify"]}}},
            "must be a list": {"TASK_OPTIONS": {"shop.tasks.reindex": {"former_names": "shop.tasks.index"}}},
            "not of QUEUE_OPTIONS": {"QUEUE_OPTIONS": {"mail": {"former_names": ["email"]}}},
        }.items():
            changed = {**TASKS["default"], "OPTIONS": {"QUEUE_PER_TASK": True, **options}}
            with override_settings(TASKS={"default": changed}):
                [error] = backend.check()
                self.assertIn(text, error.msg)
