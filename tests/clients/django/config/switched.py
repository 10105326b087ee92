"""The page's settings, with the QUEUE_OPTIONS that the site had before QUEUE_PER_TASK."""
from .settings import *  # noqa: F401, F403
from .settings import TASKS

queue_options = TASKS["default"]["OPTIONS"]["QUEUE_OPTIONS"]
queue_options["default"] = {"retry_limit": 1, "retry_delay": 1}
queue_options["mail"]["schedules"] = {
    "nightly": {"cron": "0 2 * * *", "task": "shop.tasks.send", "args": ["sales@example.com"]},
}
