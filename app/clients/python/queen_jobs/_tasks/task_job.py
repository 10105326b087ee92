"""Turns the broker's report of a job into a TaskJob."""

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, cast

from .._task_types import TaskJob
from .definition import Definition

APPLICATION_FIELDS = ("data", "result", "progress", "headers")  # Their contents keep their names.


def task_job_of(definition: Definition, answer: Mapping[str, Any]) -> TaskJob[Any]:
    job: dict[str, Any] = {
        "queue": definition.name,
        "run_at": None,
        "progress": None,
        "result": None,
        **_snake_case(answer),
    }
    job["id"] = job.pop("transaction_id")
    job["payload"] = job.pop("data", None)
    job["headers"] = job.get("headers") or {}
    with suppress(ValueError):  # A job that has died of its payload must still be readable.
        job["payload"] = definition.load(job["payload"])
    return cast("TaskJob[Any]", job)


def _snake_case(value: Any) -> Any:
    if isinstance(value, list):
        return [_snake_case(each) for each in value]
    if not isinstance(value, Mapping):
        return value
    renamed = {}
    for name, field in value.items():
        new_name = re.sub("[A-Z]", r"_\g<0>", name).lower()
        renamed[new_name] = field if name in APPLICATION_FIELDS else _snake_case(field)
    return renamed
