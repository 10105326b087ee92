"""What the tests of this project share."""
import os

import httpx
from case import PATIENCE_SECONDS, jobs
from django.conf import settings
from django.test import override_settings

OPTIONS = settings.TASKS["default"]["OPTIONS"]
IS_PER_TASK = OPTIONS.get("QUEUE_PER_TASK", False)
broker = httpx.Client(base_url=f"{os.environ['QUEEN_URL']}/api/v1", timeout=PATIENCE_SECONDS)


def with_options(queues=("default", "mail"), **options):
    """Replaces the backend's OPTIONS. Only QUEUE_PER_TASK keeps its value by default."""
    changes = {"QUEUES": queues, "OPTIONS": {"QUEUE_PER_TASK": IS_PER_TASK, **options}}
    return override_settings(TASKS={"default": {**settings.TASKS["default"], **changes}})


def job_of(result):
    """Returns the queue and the id of its job."""
    prefix, id = result.id.split(":")
    is_shared = prefix == result.task.queue_name
    return prefix if is_shared else f"{result.task.queue_name}.{result.task.module_path}", id


def ended(result):
    jobs.wait(*job_of(result), PATIENCE_SECONDS)
    result.refresh()
    return result


def options_of(queue):
    return broker.get(f"resources/queues/{queue}").json().get("options", {})
