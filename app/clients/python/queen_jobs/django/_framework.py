"""Names for those classes of Django's tasks that are generic only in django-stubs."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
# ruff: noqa: UP040 (a class cannot extend the alias of a type statement)
from typing import TYPE_CHECKING, Any, TypeAlias

from django.tasks import base

if TYPE_CHECKING:
    DjangoTask: TypeAlias = base.Task[..., Any]
    DjangoResult: TypeAlias = base.TaskResult[..., Any]
    DjangoContext: TypeAlias = base.TaskContext[..., Any]
else:
    DjangoTask = base.Task
    DjangoResult = base.TaskResult
    DjangoContext = base.TaskContext
