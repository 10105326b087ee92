"""Django's task, with Queen's options for the task and for one call."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from datetime import datetime
from typing import Any, TypedDict

from .._checks import check_names, check_range
from .._client.input import item_of
from .._client.limits import check_flow_limits, check_key
from .._http.encoding import present
from .._task_types import TaskOptions
from .._types import MAX_POSTPONE_SECONDS, Flow
from ._framework import DjangoTask

DJANGO_FIELDS = [each.name for each in fields(DjangoTask)]


class Debounce(TypedDict):
    """The task runs once, this many seconds after its last call with this key."""

    key: str
    seconds: float


@dataclass(frozen=True, init=False)
class Task(DjangoTask):
    """What `@task` returns with this backend. Its additions need QUEUE_PER_TASK.

    Example::

        @task(retry_limit=9)
        def index(page): ...

        index.using(unique_key="page-7").enqueue(7)
    """

    options: Mapping[str, Any] = field(hash=False, repr=False)
    """The decorator's keywords that are Queen's."""
    call_options: Mapping[str, Any] = field(hash=False, repr=False)
    """Those of `using`."""
    # Whether `run_after` only tells of a result's call, so that a new call may debounce.
    _is_time_recorded: bool = field(compare=False, repr=False)

    def __init__(self, **keywords: Any) -> None:
        """Takes the decorator's keywords, or the fields of a task to copy."""
        inherited = {name: keywords.pop(name) for name in DJANGO_FIELDS if name in keywords}
        call_options = keywords.pop("call_options", {})
        copied_options = keywords.pop("options", {})
        object.__setattr__(self, "_is_time_recorded", keywords.pop("_is_time_recorded", False))
        check_names(keywords, TaskOptions, "a task")
        object.__setattr__(self, "options", {**copied_options, **keywords})
        object.__setattr__(self, "call_options", call_options)
        super().__init__(**inherited)
        if call_options:
            self._check_call(**call_options)

    def using(
        self,
        *,
        unique_key: str | None = None,
        flow: Flow | None = None,
        debounce: Debounce | None = None,
        **changes: Any,
    ) -> Task:
        """Returns a copy of the task, whose calls have these options.

        Args:
            unique_key: Nothing is added while a call of this task with this key waits.
            flow: Makes the call wait for other jobs with the same flow key.
            debounce: A `key` and `seconds`. Each call with that key replaces the waiting one.
            **changes: Django's `queue_name`, `run_after` and `backend`.

        Raises:
            TypeError, ValueError: An option is wrong, or two exclude each other.
            InvalidTask: The backend cannot run the task with these options.
        """
        task: Task = super().using(**changes)
        if self._is_time_recorded and changes.get("run_after") is not None:
            task = replace(task, _is_time_recorded=False)
        elif self._is_time_recorded and debounce is not None:
            unset: dict[str, Any] = {"run_after": None}  # `using` takes None for no change.
            task = replace(task, _is_time_recorded=False, **unset)
        added = present(unique_key=unique_key, flow=flow, debounce=debounce)
        return replace(task, call_options={**self.call_options, **added}) if added else task

    def _check_call(self, debounce: Debounce | None = None, **add_options: Any) -> None:
        """The job may be sent after the commit, which is too late for an error."""
        if not isinstance(add_options.get("unique_key", ""), str):
            raise TypeError("unique_key must be a string")
        item = item_of(self.queue_name, None, **add_options)
        if "flow" in item:
            check_key("flow.key", item["flow"]["key"])
            check_flow_limits(item["flow"])
        if debounce is None:
            return
        if add_options or self.run_after:
            raise TypeError("debounce cannot be combined with run_after, unique_key or flow")
        check_names(debounce, Debounce, "debounce")
        if not isinstance(debounce.get("key"), str) or "seconds" not in debounce:
            raise TypeError('debounce must have the form {"key": "page-7", "seconds": 60}')
        check_key("debounce.key", debounce["key"])
        check_range("debounce.seconds", debounce["seconds"], 0, MAX_POSTPONE_SECONDS)


def options_of(task: DjangoTask) -> dict[str, Any]:
    """A task of another backend has only a priority. Django's default of 0 counts as unset."""
    options = task.options if isinstance(task, Task) else {}
    return {**options, **present(priority=task.priority or None)}


def with_recorded_time(task: DjangoTask, run_after: datetime | None) -> DjangoTask:
    """For the result of a deferred call."""
    task = task.using(run_after=run_after)
    return replace(task, _is_time_recorded=True) if isinstance(task, Task) else task


def call_options_of(task: DjangoTask) -> Mapping[str, Any]:
    return task.call_options if isinstance(task, Task) else {}
