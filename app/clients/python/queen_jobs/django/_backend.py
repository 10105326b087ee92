"""Enqueues Django's tasks and reads their results."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import sys
import uuid
from collections.abc import Iterator
from functools import partial
from typing import Any, cast

from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import setting_changed
from django.db import DEFAULT_DB_ALIAS, connections
from django.tasks import Task, TaskResult
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils import timezone

from .._errors import PermanentError, QueenError
from .._http.encoding import to_json
from .._jobs import FakeJobs, Jobs
from ._registry import declared, find_task
from ._results import new_result, result_of_job, split_id, update
from ._settings import jobs_of

BAD_ID_STATUSES = (400, 414)

# By alias and `_is_testing`. Django makes a backend for each thread or async request.
_clients: dict[tuple[str, bool], Jobs] = {}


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


def client_of(backend: "Backend") -> Jobs:
    is_testing = _is_testing()
    key = (backend.alias, is_testing)
    known = _clients.get(key)
    if known:
        return known
    jobs = jobs_of(backend.alias, backend.queues, backend.options, fake=is_testing)
    return _clients.setdefault(key, jobs)  # Another thread may have been faster.


class Backend(BaseTaskBackend):
    """Stores Django's tasks in Queen. `manage.py queen_worker` runs them.

    Its OPTIONS are URL, TOKEN, DATABASE and QUEUE_OPTIONS. In Django's tests it keeps tasks in
    memory; see `results`, `run` and `clear`.

    Example:
        TASKS = {"default": {"BACKEND": "queen_jobs.django.Backend", "QUEUES": ["default"]}}
    """

    supports_defer: bool = True
    supports_async_task: bool = True
    supports_get_result: bool = True
    supports_priority: bool = False

    def validate_task(self, task: "Task[..., Any]") -> None:
        """Checks a task, and lets workers find it. Django calls this when a task is declared.

        Raises:
            InvalidTask: The task has a priority, or names a queue that is not in QUEUES.
        """
        super().validate_task(task)
        declared.setdefault(task.module_path, task)

    def enqueue(
        self, task: "Task[..., Any]", args: object, kwargs: object
    ) -> "TaskResult[..., Any]":
        """Adds a job that calls the task. Inside `atomic()`, it is added only at the commit.

        Args:
            task: Its `queue_name` and `run_after` apply.
            args: The positional arguments of its function.
            kwargs: The keyword arguments.

        Raises:
            TypeError, ValueError: An argument is not JSON.
            QueenError: The broker has refused the job.
        """
        self.validate_task(task)
        job_id = uuid.uuid4().hex
        result = new_result(task, job_id, args, kwargs)
        update(result, enqueued_at=timezone.now())
        payload = {"task": task.module_path, "args": result.args, "kwargs": result.kwargs}
        to_json(payload)  # A bad argument must fail before the commit.
        self._add(task, job_id, payload)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> "TaskResult[..., Any]":
        """Reads a task's current state.

        Args:
            result_id: The `id` of what `enqueue` returned. It may come from a visitor.

        Raises:
            TaskResultDoesNotExist: The id is malformed or unknown, or its job is no known task.
            QueenError: The broker has refused the request for another reason.
        """
        queue, job_id = split_id(str(result_id))
        is_possible_id = job_id.strip(".") != "" and job_id.isprintable()
        if queue not in self.queues or not is_possible_id:
            raise TaskResultDoesNotExist(result_id)
        try:
            job = client_of(self).tasks[queue].get(job_id)
            if job:
                return result_of_job(self.alias, job)
        except (LookupError, PermanentError) as error:
            raise TaskResultDoesNotExist(result_id) from error
        except QueenError as error:
            if error.status in BAD_ID_STATUSES:
                raise TaskResultDoesNotExist(result_id) from error
            raise
        raise TaskResultDoesNotExist(result_id)

    def check(self, **kwargs: Any) -> Iterator[checks.Error]:
        """For `manage.py check`: reports a wrong setting, or a schedule of an unknown task."""
        try:
            for queue in client_of(self).tasks.values():
                for schedule in queue.options["schedules"].values():
                    payload = cast("dict[str, str]", schedule["payload"])
                    find_task(payload["task"])
        except (ImproperlyConfigured, LookupError) as error:
            yield checks.Error(str(error), id="queen_jobs.E001")

    @property
    def results(self) -> "list[TaskResult[..., Any]]":
        """In tests: the results of all enqueued tasks, oldest first.

        Raises:
            RuntimeError: No test is running.
        """
        fake = self._fake()
        jobs = [fake.tasks[added.queue].get(added.id) for added in fake.added()]
        return [result_of_job(self.alias, job) for job in jobs if job]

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

    def _add(self, task: "Task[..., Any]", job_id: str, payload: object) -> None:
        run_at = task.run_after
        if run_at and timezone.is_naive(run_at):
            run_at = timezone.make_aware(run_at, timezone.get_default_timezone())
        queue = client_of(self).tasks[task.queue_name]
        add = partial(queue.add, payload, id=job_id, run_at=run_at)
        database = self.options.get("DATABASE")
        if database:
            add(tx=connections[database])
            return
        connection = connections[DEFAULT_DB_ALIAS]
        will_commit = connection.in_atomic_block and not _is_testing()  # A TestCase never commits.
        if will_commit:
            connection.on_commit(add)
        else:
            add()

    def _fake(self) -> FakeJobs:
        jobs = client_of(self)
        if not isinstance(jobs, FakeJobs):
            raise RuntimeError(
                "results, run and clear work only under Django's test runner or pytest-django"
            )
        return jobs
