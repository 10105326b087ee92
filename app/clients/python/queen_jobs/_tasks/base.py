"""What Task and AsyncTask share: a function with a definition, and the decorator that makes it."""

import functools
import inspect
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Concatenate

from .._client.blocking_calls import BlockingCalls
from .._client.calls import Calls
from .._task_types import (
    TaskOptions,
)
from .definition import Definition

Client = Calls | BlockingCalls


class BaseTask[T, **P, R]:
    def __init__(
        self,
        client: Client,
        name: str,
        function: Callable[Concatenate[T, P], R],
        options: TaskOptions,
    ) -> None:
        self._client = client
        self._core = client._core  # noqa: SLF001
        self._definition = Definition(self._core, name, function, options)
        self.name: str = self._definition.name
        self.options: TaskOptions = options
        self.function: Callable[..., R] = function
        functools.update_wrapper(self, function, updated=())

    if TYPE_CHECKING:

        def __call__(self, payload: T, /, *args: P.args, **kwargs: P.kwargs) -> R: ...
    else:

        def __call__(self, /, *args, **kwargs):
            return self.function(*args, **kwargs)

    def __repr__(self) -> str:
        return f"<task {self.name}>"

    def __reduce__(self) -> str:
        """Like a function, a task is pickled by name and is never copied."""
        return self.function.__qualname__


AnyTask = BaseTask[Any, Any, Any]


def definition_of(task: AnyTask) -> Definition:
    return task._definition  # noqa: SLF001


def client_of(task: AnyTask) -> Client:
    return task._client  # noqa: SLF001


def decorator_of[SomeTask: AnyTask](
    kind: type[SomeTask], client: Client, tasks: dict[str, Any], name: str, options: TaskOptions
) -> Callable[[Any], SomeTask]:
    """A function may be defined again, as when its module is reloaded."""
    if not isinstance(name, str):
        raise TypeError('a task needs the name of its queue, as in @jobs.task("mail")')

    def define(function: Any) -> SomeTask:
        is_taken = name in tasks and _origin_of(tasks[name].function) != _origin_of(function)
        if is_taken:
            raise ValueError(
                f"the task {name} is defined twice; the first has {tasks[name].function!r}"
            )
        task = kind(client, name, function, options)
        tasks[name] = task
        return task

    return define


def _origin_of(function: Any) -> object:
    function = inspect.unwrap(function)
    if hasattr(function, "__code__"):
        return function.__code__.co_filename, function.__qualname__
    return type(function)
