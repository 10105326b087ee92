"""manage.py queen_worker"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import os
from argparse import ArgumentParser, Namespace
from contextlib import suppress
from dataclasses import replace
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import DatabaseError, connections
from django.db.backends.signals import connection_created
from django.tasks import task_backends

from queen_jobs._execution.signature import is_async
from queen_jobs._jobs import core_of
from queen_jobs._processes.channel import VARIABLE
from queen_jobs._processes.command import CannotWork, add_arguments, work
from queen_jobs._types import Around, RunningJob
from queen_jobs._worker.work_options import QueueWork
from queen_jobs.django._backend import Backend, queues_of
from queen_jobs.django._discovery import discover
from queen_jobs.django._queues import Queues
from queen_jobs.django._registry import declared
from queen_jobs.django._running import record_for, report_lost
from queen_jobs.django._stranded import watch_for_stranded_jobs

CHECK_CLIENT = """select set_config('client_connection_check_interval', '1s', false)
    where current_setting('client_connection_check_interval', true) = '0'"""


def end_queries_with_process(connection: Any, **kwargs: object) -> None:
    """Otherwise a killed child's query runs on, and its locks and receipt block the retry."""
    if connection.vendor == "postgresql" and connection.autocommit:
        # A server on Windows refuses the setting.
        with suppress(DatabaseError), connection.cursor() as cursor:
            cursor.execute(CHECK_CLIENT)


class Command(BaseCommand):
    """The worker of one backend."""

    help: str = "Runs tasks in child processes, until SIGTERM or Ctrl-C."

    def add_arguments(self, parser: ArgumentParser) -> None:
        """Adds --backend, and the options of `python -m queen_jobs work`."""
        parser.add_argument("--backend", default="default", help="its name in TASKS")
        add_arguments(parser)

    def handle(self, backend: str, **options: Any) -> None:
        """Runs the worker.

        Raises:
            CommandError: An option is wrong, or the worker cannot go on.
        """
        is_ours = backend in task_backends and isinstance(task_backends[backend], Backend)
        if not is_ours:
            raise CommandError(
                f"TASKS[{backend!r}] must have the BACKEND queen_jobs.django.Backend"
            )
        queues = queues_of(task_backends[backend])
        if core_of(queues.jobs).is_fake:
            raise CommandError("a test has no worker; call the backend's run()")
        discover()
        connections.close_all()  # In the parent, they would only stay idle.
        connection_created.connect(end_queries_with_process)
        try:
            _work(queues, Namespace(**options))
        except CannotWork as error:
            raise CommandError(error) from None


def _work(queues: Queues, given: Namespace) -> None:
    def records_of(around: Around | None) -> list[QueueWork]:
        return [record_for(route, queues.task_of(route), around) for route in queues.served()]

    def on_lost(error: BaseException, job: RunningJob) -> None:
        report_lost(queues.by_name[job.queue], error, job)

    def names_of(name: str) -> list[str]:
        route = queues.by_name[name]
        return [route.queue, replace(route, former_path=None).name, name]

    def has_async_task(name: str) -> bool:
        """Any task can be sent to a shared queue."""
        path = queues.by_name[name].path
        return path in async_paths if path else bool(async_paths)

    is_parent = VARIABLE not in os.environ
    if is_parent and queues.is_per_task:
        watch_for_stranded_jobs(queues)
    async_paths = {path for path, task in declared.items() if is_async(task.func)}
    work(
        core_of(queues.jobs),
        records_of,
        given,
        on_lost,
        names_of=names_of,
        has_async_task=has_async_task,
    )
