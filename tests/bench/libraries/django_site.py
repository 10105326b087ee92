"""The manage.py of django.mjs: a site with as many empty tasks as the variable TASK_COUNT says."""

import os

import django
from django.conf import settings
from django.core.management import execute_from_command_line
from django.tasks import task


def declare(name: str) -> None:
    def function() -> None:
        pass

    function.__qualname__ = name
    task(function)


backend = {"BACKEND": "queen_jobs.django.Backend", "OPTIONS": {"QUEUE_PER_TASK": True}}
settings.configure(INSTALLED_APPS=["queen_jobs.django"], TASKS={"default": backend})
django.setup()
for number in range(int(os.environ["TASK_COUNT"])):
    declare(f"task{number}")
execute_from_command_line()
