"""A backend for the tasks framework of Django 6.

As an installed app, it adds the command queen_worker.
"""

from ._backend import Backend
from ._running import Context

__all__ = ["Backend", "Context"]
