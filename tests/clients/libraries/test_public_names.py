"""What programs and editors see of the package. No broker runs."""

import inspect
import typing
import unittest
from unittest.mock import create_autospec

import queen_jobs
from queen_jobs import AsyncJobs, AsyncTask, Jobs, Task

RELEASED_NAMES = """
    Added AsyncFakeJobs AsyncJobs AsyncTask Cursor FakeJobs Flow FlowStatus Handlers Headers Job
    JobCancelled Jobs NewJob NewTaskJob PermanentError QueenError Response RunningJob Task TaskJob
    TaskOptions TaskPage
""".split()


def methods_of(kind):
    members = inspect.getmembers(kind, inspect.isfunction)
    return {name: method for name, method in members if not name.startswith("_")}


class PublicNames(unittest.TestCase):
    def test_every_released_name_is_exported(self):
        exported = {}
        exec("from queen_jobs import *", exported)
        self.assertLessEqual(set(RELEASED_NAMES), set(exported))

    def test_every_call_has_a_docstring_and_annotations_that_resolve(self):
        for name in queen_jobs.__all__:
            for method in methods_of(getattr(queen_jobs, name)).values():
                is_protocol = name in ("Cursor", "Headers")
                if method.__module__.startswith("queen_jobs") and not is_protocol:
                    with self.subTest(method.__qualname__):
                        self.assertTrue(method.__doc__)
                        self.assertIn("return", typing.get_type_hints(method))

    def test_both_forms_have_the_same_parameters(self):
        def parameters_of(kind):
            """As text, because each class has its own type variables."""
            methods = methods_of(kind)
            return {name: list(map(str, inspect.signature(methods[name]).parameters.values())) for name in methods}

        self.assertEqual(parameters_of(Jobs), parameters_of(AsyncJobs))
        self.assertEqual(parameters_of(Task), parameters_of(AsyncTask))

    def test_a_mock_of_the_blocking_client_is_not_async(self):
        jobs = create_autospec(Jobs, instance=True)
        jobs.add.return_value = "id"
        self.assertEqual(jobs.add("mail", 1), "id")
