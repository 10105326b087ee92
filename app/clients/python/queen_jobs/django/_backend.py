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

_clients: dict[
    tuple[str, bool], Jobs
] = {}  # By alias and `_is_testing`. Django makes a backend for each thread or async request.
setting_changed.connect(
    lambda setting, **kwargs: _clients.clear() if setting == "TASKS" else None, weak=False
)


def _is_testing() -> bool:
    """Whether setup_test_environment() is in force. mail.outbox is no sign of that, because a real site can have one."""
    module = sys.modules.get("django.test.utils")
    return module is not None and hasattr(module._TestState, "saved_data")


class Backend(BaseTaskBackend):
    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = False

    @property
    def _jobs(self) -> Jobs:
        key = self.alias, _is_testing()
        return _clients.get(key) or _clients.setdefault(
            key, jobs_of(self.alias, self.queues, self.options, fake=key[1])
        )

    def validate_task(self, task: Task) -> None:
        super().validate_task(task)
        declared.setdefault(task.module_path, task)

    def enqueue(self, task: Task, args: object, kwargs: object) -> TaskResult:
        self.validate_task(task)
        id, run_at = uuid.uuid4().hex, task.run_after
        result = update(new_result(task, id, args, kwargs), enqueued_at=timezone.now())
        to_json(
            payload := {"task": task.module_path, "args": result.args, "kwargs": result.kwargs}
        )  # It must fail before the commit.
        if run_at and timezone.is_naive(run_at):
            run_at = timezone.make_aware(run_at, timezone.get_default_timezone())
        add = partial(self._jobs.tasks[task.queue_name].add, payload, id=id, run_at=run_at)
        if database := self.options.get("DATABASE"):
            add(tx=connections[database])
        elif (
            connections[DEFAULT_DB_ALIAS].in_atomic_block and not _is_testing()
        ):  # A TestCase never commits.
            connections[DEFAULT_DB_ALIAS].on_commit(add)
        else:
            add()
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        queue, id = split_id(str(result_id))
        try:
            if (
                queue in self.queues
                and id.strip(".")
                and id.isprintable()
                and (job := self._jobs.tasks[queue].get(id))
            ):
                return result_of_job(self.alias, job)
        except (LookupError, PermanentError, QueenError) as error:
            if isinstance(error, QueenError) and error.status not in (
                400,
                414,
            ):  # The id may come from a visitor.
                raise
            raise TaskResultDoesNotExist(result_id) from error
        raise TaskResultDoesNotExist(result_id)

    def check(self, **kwargs: Any) -> Iterator[checks.Error]:
        try:
            for queue in self._jobs.tasks.values():
                for schedule in queue.options["schedules"].values():
                    find_task(cast("dict[str, str]", schedule["payload"])["task"])
        except (ImproperlyConfigured, LookupError) as error:
            yield checks.Error(str(error), id="queen_jobs.E001")

    @property
    def results(self) -> list[TaskResult]:
        """In tests: those of all enqueued tasks, oldest first."""
        fake = self._fake()
        return [
            result_of_job(self.alias, job)
            for added in fake.added()
            if (job := fake.tasks[added.queue].get(added.id))
        ]

    def run(self) -> None:
        """In tests: tries each waiting task once, whatever its delay, and raises what a task raises."""
        self._fake().run()

    def clear(self) -> None:
        """In tests: forgets all enqueued tasks."""
        self._fake()
        del _clients[self.alias, True]

    def _fake(self) -> FakeJobs:
        if not isinstance(jobs := self._jobs, FakeJobs):
            raise RuntimeError(
                "results, run and clear work only under Django's test runner or pytest-django"
            )
        return jobs
