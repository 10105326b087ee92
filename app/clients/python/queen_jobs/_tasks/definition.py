"""A task's options, checked and with the broker's names."""

from collections.abc import Callable, Mapping
from typing import Any

from .._checks import check_names, check_range
from .._client.core import Core
from .._client.input import camel_case, headers_of
from .._execution.signature import names_job
from .._http.encoding import name_of, present, to_json
from .._task_types import (
    QueueOptions,
    RateLimit,
    Schedule,
    TaskOptions,
)
from .former_names import names_of
from .schema import Schema

RANGES = {
    "timeout_seconds": (0.001, 2_000_000),
    "concurrency": (1, 1000),
    "priority": (-1_000_000, 1_000_000),
}


class Definition:
    """What the package knows of a task beyond its public attributes."""

    def __init__(
        self, core: Core, name: str, function: Callable[..., object], options: TaskOptions
    ) -> None:
        given = _checked(options)
        self.core = core
        self.name = name_of(name)
        self.names = names_of(self.name, given.get("former_names", ()))
        self.takes_job = names_job(function)
        self.schema = Schema(given["schema"]) if "schema" in given else None
        self.queue_options = camel_case(
            {option: given[option] for option in QueueOptions.__annotations__ if option in given}
        )
        self.schedules = {
            name_of(key): self.schedule_of(schedule)
            for key, schedule in given.get("schedules", {}).items()
        }

    def dump(self, payload: object) -> object:
        """Returns the payload as plain JSON."""
        if self.schema:
            return self.schema.dump(payload)
        if hasattr(payload, "model_dump"):
            model = type(payload).__name__
            raise TypeError(
                f"to take a model, the task {self.name} needs the option schema={model}"
            )
        return payload

    def load(self, data: object) -> object:
        """Returns the payload as the function takes it. Raises ValueError if it does not fit."""
        return self.schema.load(data) if self.schema else data

    def schedule_of(self, schedule: Mapping[str, Any]) -> dict[str, object]:
        check_names(schedule, Schedule, "a schedule")
        times = present(**schedule)
        if ("cron" in times) == ("every_seconds" in times):
            raise TypeError("a schedule needs either cron or every_seconds")
        payload = self.dump(times.pop("payload", None))
        headers = headers_of(times.pop("headers", None))
        to_json(payload)  # A bad payload must raise now, and not later in the worker.
        return {"payload": payload, **camel_case(times), **headers}


def _checked(options: TaskOptions) -> dict[str, Any]:
    """Returns the options that are not None."""
    check_names(options, TaskOptions, "a task")
    given = present(**options)
    for option, (least, most) in RANGES.items():
        if option in given:
            check_range(option, given[option], least, most)
    check_names(given.get("rate_limit", {}), RateLimit, "rate_limit")
    if not isinstance(given.get("schedules", {}), Mapping):
        raise TypeError(
            'schedules must be a dict by key, such as {"nightly": {"cron": "0 2 * * *"}}'
        )
    return given
