"""Django's tasks framework, or before Django 6 its backport.

A project on Django 6 may use both, as Wagtail does. The backport's decorator then makes Django's
tasks, because it asks the backend for their class.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any, TypeAlias

if TYPE_CHECKING or find_spec("django.tasks"):
    from django.tasks import base, signals, task_backends
    from django.tasks.backends.base import BaseTaskBackend
    from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
    from django.utils.json import normalize_json
elif find_spec("django_tasks"):
    import django_tasks.checks  # noqa: F401 (it makes Django call the backend's checks)
    from django_tasks import base, signals, task_backends
    from django_tasks.backends.base import BaseTaskBackend
    from django_tasks.exceptions import InvalidTaskError as InvalidTask
    from django_tasks.exceptions import TaskResultDoesNotExist
    from django_tasks.utils import normalize_json
else:
    raise ImportError("queen_jobs.django needs Django 6, or django-tasks 0.12 or later")

if TYPE_CHECKING:  # These are generic only in django-stubs.
    DjangoTask: TypeAlias = base.Task[..., Any]
    DjangoResult: TypeAlias = base.TaskResult[..., Any]
    DjangoContext: TypeAlias = base.TaskContext[..., Any]
else:
    DjangoTask = base.Task
    DjangoResult = base.TaskResult
    DjangoContext = base.TaskContext

TaskError: TypeAlias = base.TaskError
TaskResultStatus: TypeAlias = base.TaskResultStatus

__all__ = [
    "BaseTaskBackend",
    "DjangoContext",
    "DjangoResult",
    "DjangoTask",
    "InvalidTask",
    "TaskError",
    "TaskResultDoesNotExist",
    "TaskResultStatus",
    "normalize_json",
    "signals",
    "task_backends",
]
