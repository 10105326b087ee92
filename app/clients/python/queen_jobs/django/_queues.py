"""A backend's client, which has one of the package's tasks for each of the broker's queues."""

from collections.abc import Collection
from functools import partial
from typing import Any

from .._jobs import FakeJobs, Jobs
from .._tasks.task import Task
from .._tasks.tracing import span_subjects
from ._framework import DjangoTask
from ._registry import belongs_to, find_task, former_paths_of, paths_of
from ._routes import Route
from ._running import run_plain, span_subject_of
from ._settings import Options, check_settings, configuring, route_options_of


def _client_of(options: Options) -> Jobs:
    return Jobs(
        options.get("URL"),
        options.get("TOKEN"),
        intercept=options.get("INTERCEPT"),
        share_adds=options.get("SHARE_ADDS"),
    )


class Queues:
    def __init__(self, alias: str, names: Collection[str], options: Options, *, fake: bool) -> None:
        """`names` are those of Django's queues."""
        with configuring(f"TASKS[{alias!r}]"):
            check_settings(names, options)
            self.jobs = FakeJobs() if fake else _client_of(options)
        self.alias = alias
        self.options = options
        self.is_per_task = options.get("QUEUE_PER_TASK", False)
        self.shared = [Route(alias, name) for name in sorted(names)]
        self.by_name: dict[str, Route] = {}  # The routes that have been used.
        self._by_id_prefix = {route.id_prefix: route for route in self.shared}
        for route in self.shared:
            self.task_of(route)

    def route_of(self, task: DjangoTask) -> Route:
        has_own_queue = self.is_per_task and belongs_to(self.alias, task)
        return Route(self.alias, task.queue_name, task.module_path if has_own_queue else None)

    def route_of_id(self, prefix: str) -> Route | None:
        """Knows both forms, because two releases of an application read each other's ids."""
        if prefix not in self._by_id_prefix:
            self._by_id_prefix.update({route.id_prefix: route for route in self._own_routes()})
        return self._by_id_prefix.get(prefix)

    def served(self) -> list[Route]:
        """Returns what workers serve. A shared queue may have jobs from before QUEUE_PER_TASK."""
        return self.shared + self._own_routes() if self.is_per_task else self.shared

    def task_of(self, route: Route) -> Task[Any, ..., Any]:
        """Defines it at its first use, because a module can declare a task at any time."""
        if self.by_name.get(route.name) != route:
            with configuring(route.path or f"TASKS[{self.alias!r}]"):
                self._define(route)
        return self.jobs.tasks[route.name]

    def _define(self, route: Route) -> None:
        if self.by_name.get(route.name, route) != route:
            is_former = route.former_path or self.by_name[route.name].former_path
            advice = "check former_names" if is_former else "rename one of QUEUES"
            raise ValueError(f"two queues would be named {route.name}; {advice}")
        define = self.jobs.task(route.name, **route_options_of(route, self.options))
        define(partial(run_plain, route))
        span_subjects[route.name] = partial(span_subject_of, route)
        self.by_name[route.name] = route

    def _own_routes(self) -> list[Route]:
        """A task has one in each Django queue, where `using` or another release may send it."""
        names: list[tuple[str, str | None]] = []
        for path in paths_of(self.alias):
            with configuring(path):
                names += [(path, former) for former in (None, *former_paths_of(find_task(path)))]
        return [Route(self.alias, each.queue, *name) for each in self.shared for name in names]
