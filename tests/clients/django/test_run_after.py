"""A result's task has the run_after of its call. It runs under `manage.py test`."""
from datetime import datetime, timedelta

from django.tasks import default_task_backend as backend
from django.tasks.signals import task_started
from django.test import SimpleTestCase, override_settings
from django.utils import timezone
from shop.tasks import send
from site_case import with_options


class RunAfter(SimpleTestCase):
    def assert_kept(self, time):
        started = []

        def note(task_result, **kwargs):
            started.append(task_result.task.run_after)

        task_started.connect(note)
        self.addCleanup(task_started.disconnect, note)
        backend.clear()
        result = send.using(run_after=time).enqueue("later")
        send.enqueue("now")
        self.assertEqual([each.task for each in backend.results], [send.using(run_after=time), send])
        backend.run()
        self.assertEqual(started, [time, None])
        self.assertEqual(send.get_result(result.id).task.run_after, time)

    def test_in_the_queue_of_the_task(self):
        self.assert_kept(timezone.now() + timedelta(hours=1))

    @with_options(QUEUE_PER_TASK=False)
    def test_in_a_shared_queue_and_in_the_past(self):
        self.assert_kept(timezone.now() - timedelta(hours=1))

    @override_settings(USE_TZ=False)
    def test_without_a_time_zone(self):
        self.assert_kept(datetime.now() + timedelta(hours=1))
