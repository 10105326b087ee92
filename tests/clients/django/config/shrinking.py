"""A process that starts while the file `without_search` exists loads a release without that app."""
import os

from .switched import *  # noqa: F401, F403
from .switched import INSTALLED_APPS, TASKS

if os.path.exists("without_search"):
    INSTALLED_APPS.remove("search")
    del TASKS["default"]["OPTIONS"]["TASK_OPTIONS"]
