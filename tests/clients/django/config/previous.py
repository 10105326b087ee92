"""The site's previous release, which has neither QUEUE_PER_TASK nor the app search."""
from .switched import *  # noqa: F401, F403
from .switched import INSTALLED_APPS, TASKS

INSTALLED_APPS.remove("search")
del TASKS["default"]["OPTIONS"]["QUEUE_PER_TASK"]
del TASKS["default"]["OPTIONS"]["TASK_OPTIONS"]
