"""A backend for Django's tasks.

As an installed app, it adds the command queen_worker.
"""

from ._backend import Backend
from ._results import TaskResult
from ._running import Context
from ._task import Task

__all__ = ["Backend", "Context", "Task", "TaskResult"]
