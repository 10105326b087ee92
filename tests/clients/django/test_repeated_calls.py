"""A result's task can make a new call. It runs under `manage.py test`."""
from datetime import timedelta

from django.tasks import default_task_backend as backend
from django.test import SimpleTestCase
from django.utils import timezone
from shop.tasks import send

DEBOUNCE = {"key": "ada", "seconds": 60}


class RepeatedCalls(SimpleTestCase):
    def setUp(self):
        backend.clear()
        self.time = timezone.now() + timedelta(hours=1)
        self.task = send.get_result(send.using(run_after=self.time).enqueue("later").id).task

    def test_the_task_of_a_deferred_call_can_debounce(self):
        for task in self.task, self.task.using(queue_name="default"):
            result = task.using(debounce=DEBOUNCE).enqueue("again")
            self.assertIsNone(result.task.run_after)

    def test_a_time_that_the_caller_gives_still_excludes_a_debounce(self):
        with self.assertRaisesRegex(TypeError, "cannot be combined"):
            self.task.using(run_after=self.time, debounce=DEBOUNCE)
        with self.assertRaisesRegex(TypeError, "cannot be combined"):
            self.task.using(run_after=self.time).using(debounce=DEBOUNCE)
