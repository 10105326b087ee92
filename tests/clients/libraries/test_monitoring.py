"""The package beside Sentry and OpenTelemetry's HTTP instrumentation."""

import monitor
import sentry_sdk
import test_secrets
from case import until
from task_case import TaskCase


def load_tests(loader, tests, pattern):
    tests.addTests(loader.loadTestsFromNames(["test_requests", "test_shared_adds"]))
    return tests


class Reports(TaskCase):
    def test_sentry_sees_the_requests_of_a_handler_but_none_of_its_worker(self):
        reported = []

        def handle(payload):
            self.task().add(1)
            reported.append(sentry_sdk.capture_message("with breadcrumbs"))

        task = self.task(handle)
        task.add(1)
        sentry_sdk.get_isolation_scope().clear_breadcrumbs()
        with sentry_sdk.start_span(name="start-up"):
            self.work(task)
            until(lambda: reported)
        sentry_sdk.flush()
        self.assertIn("/api/v1/push", "".join(monitor.envelopes))
        self.assertNotIn("/api/v1/pop", "".join(monitor.envelopes))


class BlockingSecrets(test_secrets.Blocking):
    def assert_hidden(self, error):
        monitor.envelopes.clear()
        sentry_sdk.capture_exception(error)
        report = "".join(monitor.envelopes)
        self.assertTrue('"vars"' in report)
        self.assertEqual(report.count(test_secrets.TOKEN), 0, test_secrets.places_of_token(error))


class AsyncSecrets(BlockingSecrets):
    blocks = False
