"""Enqueues Django's tasks and reads their results."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import setting_changed
from django.db.transaction import TransactionManagementError
from django.tasks import signals
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist

from .._errors import PermanentError, QueenError
from .._jobs import FakeJobs
from ._enqueuing import Call, uncommitted_result
from ._framework import DjangoTask
from ._queues import Queues
from ._registry import belongs_to, declare, declared, warn_if_workers_lack
from ._results import TaskResult, result_of_job
from ._routes import Route
from ._system_checks import warnings_of
from ._task import Task, call_options_of, options_of

BAD_ID_STATUSES = (400, 414)

# By alias and `_is_testing`. Django makes a backend for each thread or async request.
_clients: dict[tuple[str, bool], Queues] = {}


def _forget_clients(setting: str, **kwargs: object) -> None:
    if setting == "TASKS":
        _clients.clear()


setting_changed.connect(_forget_clients)


def _is_testing() -> bool:
    """Whether setup_test_environment() is in force.

    Django has no public sign of that. A real site can have a mail.outbox too.
    """
    module = sys.modules.get("django.test.utils")
    return module is not None and hasattr(module._TestState, "saved_data")  # noqa: SLF001


def queues_of(backend: Backend) -> Queues:
    is_testing = _is_testing()
    key = (backend.alias, is_testing)
    known = _clients.get(key)
    if known:
        return known
    queues = Queues(backend.alias, backend.queues, backend.options, fake=is_testing)
    return _clients.setdefault(key, queues)  # Another thread may have been faster.


@contextmanager
def _bad_id_as_unknown(result_id: str) -> Iterator[None]:
    try:
        yield
    except QueenError as error:
        if error.status in BAD_ID_STATUSES:
            raise TaskResultDoesNotExist(result_id) from error
        raise


class Backend(BaseTaskBackend):
    """Stores Django's tasks in Queen. `manage.py queen_worker` runs them.

    Its OPTIONS are URL, TOKEN, SHARE_ADDS, DATABASE, QUEUE_PER_TASK, QUEUE_OPTIONS and
    TASK_OPTIONS. In Django's tests it keeps tasks in memory; see `results`, `run` and `clear`.

    Example::

        TASKS = {
            "default": {"BACKEND": "queen_jobs.django.Backend", "OPTIONS": {"QUEUE_PER_TASK": True}}
        }
    """

    task_class: type[DjangoTask] = Task
    supports_defer: bool = True
    supports_async_task: bool = True
    supports_get_result: bool = True
    supports_priority: bool = False

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        """Django calls this with an entry of TASKS."""
        super().__init__(alias, params)
        if self.options.get("QUEUE_PER_TASK"):
            self.supports_priority = True

    def validate_task(self, task: DjangoTask) -> None:
        """Checks a task, and lets workers find it. Django calls this when a task is declared.

        Raises:
            InvalidTask: The task names a queue that is not in QUEUES, has options without
                QUEUE_PER_TASK, or has another priority than in its declaration.
        """
        self._check_options(task)
        super().validate_task(task)
        declare(task)

    def enqueue(self, task: DjangoTask, args: object, kwargs: object) -> TaskResult:
        """Adds a job that calls the task. Inside `atomic()`, it is added only at the commit.

        Args:
            task: The options of its `using` apply.
            args: The positional arguments of its function.
            kwargs: The keyword arguments.

        Raises:
            TypeError, ValueError: An argument is not JSON.
            QueenError: The broker has refused the job.
        """
        self.validate_task(task)
        if not _is_testing():
            warn_if_workers_lack(task)
        result = Call(queues_of(self), task, args, kwargs).enqueue()
        signals.task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        """Reads a task's current state.

        Args:
            result_id: The `id` of what `enqueue` returned. It may come from a visitor.

        Raises:
            TaskResultDoesNotExist: The id is malformed or unknown, or its job is no known task.
            QueenError: The broker has refused the request for another reason.
        """
        queues = queues_of(self)
        uncommitted = uncommitted_result(queues, result_id)
        if uncommitted:
            return uncommitted
        route, job_id = self._locate(result_id)
        try:
            with _bad_id_as_unknown(result_id):
                job = queues.task_of(route).get(job_id)
            if job:
                return result_of_job(route, job)
        except (LookupError, PermanentError) as error:
            raise TaskResultDoesNotExist(result_id) from error
        raise TaskResultDoesNotExist(result_id)

    def cancel(self, result_id: str) -> bool:
        """Does what `TaskResult.cancel` does, for a result's id.

        Raises:
            TaskResultDoesNotExist: The id is malformed.
        """
        queues = queues_of(self)
        if uncommitted_result(queues, result_id):
            raise TransactionManagementError(
                "a task cannot be cancelled before the transaction that enqueued it has committed"
            )
        route, job_id = self._locate(result_id)
        with _bad_id_as_unknown(result_id):
            return queues.task_of(route).cancel(job_id)

    def check(self, **kwargs: Any) -> Iterator[checks.CheckMessage]:
        """For `manage.py check`: reports wrong options, and those that may not do what you mean."""
        try:
            yield from warnings_of(queues_of(self))
        except (ImproperlyConfigured, LookupError) as error:
            yield checks.Error(str(error), id="queen_jobs.E001")

    @property
    def results(self) -> list[TaskResult]:
        """In tests: the results of all enqueued tasks, oldest first.

        Raises:
            RuntimeError: No test is running.
        """
        fake = self._fake()
        jobs = [fake.tasks[added.queue].get(added.id) for added in fake.added()]
        routes = queues_of(self).by_name
        return [result_of_job(routes[job["queue"]], job) for job in jobs if job]

    def run(self) -> None:
        """In tests: tries each waiting task once, whatever its delay.

        Raises:
            RuntimeError: No test is running.
            Exception: Whatever a task raises.
        """
        self._fake().run()

    def clear(self) -> None:
        """In tests: forgets all enqueued tasks.

        Raises:
            RuntimeError: No test is running.
        """
        self._fake()
        del _clients[self.alias, True]

    def _check_options(self, task: DjangoTask) -> None:
        """A task's options are those of its own queue, so all its calls have the same."""
        path = task.module_path
        options = options_of(task)
        names = ", ".join([*options, *call_options_of(task)])
        has_own_queue = self.options.get("QUEUE_PER_TASK") and belongs_to(self.alias, task)
        if names and not has_own_queue:
            raise InvalidTask(
                f"to take {names}, {path} must use the backend of its declaration, "
                "and that needs the option QUEUE_PER_TASK"
            )
        original = declared.get(path, task)
        is_changed_copy = original.func is task.func and options_of(original) != options
        if has_own_queue and is_changed_copy:
            raise InvalidTask(
                f"every call of {path} has the priority and options of its declaration; "
                "for urgent calls, use a queue that has a priority in QUEUE_OPTIONS"
            )

    def _locate(self, result_id: str) -> tuple[Route, str]:
        """Returns the job's queue and id."""
        prefix, _, job_id = str(result_id).partition(":")
        is_possible_id = job_id.strip(".") != "" and job_id.isprintable()
        route = queues_of(self).route_of_id(prefix) if is_possible_id else None
        if not route:
            raise TaskResultDoesNotExist(result_id)
        return route, job_id

    def _fake(self) -> FakeJobs:
        jobs = queues_of(self).jobs
        if not isinstance(jobs, FakeJobs):
            raise RuntimeError(
                "results, run and clear work only under Django's test runner or pytest-django"
            )
        return jobs
