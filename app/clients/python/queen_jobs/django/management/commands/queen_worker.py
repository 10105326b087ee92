"""manage.py queen_worker"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from argparse import ArgumentParser, Namespace
from contextlib import suppress
from functools import partial
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import DatabaseError, connections
from django.db.backends.signals import connection_created
from django.tasks import DEFAULT_TASK_BACKEND_ALIAS, task_backends

from queen_jobs._jobs import core_of
from queen_jobs._processes.command import CannotWork, add_arguments, work
from queen_jobs.django import Backend
from queen_jobs.django._registry import discover
from queen_jobs.django._running import records_of, report_lost

CHECK_CLIENT = """select set_config('client_connection_check_interval', '1s', false)
    where current_setting('client_connection_check_interval', true) = '0'"""


def end_queries_with_process(connection: Any, **kwargs: object) -> None:
    """Otherwise a killed child's query runs on, and its locks and receipt block the retry."""
    if connection.vendor == "postgresql" and connection.autocommit:
        with (
            suppress(DatabaseError),
            connection.cursor() as cursor,
        ):  # A server on Windows refuses it.
            cursor.execute(CHECK_CLIENT)


class Command(BaseCommand):
    help = "Runs tasks in child processes, until SIGTERM or Ctrl-C."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument(
            "--backend", default=DEFAULT_TASK_BACKEND_ALIAS, help="its name in TASKS"
        )
        add_arguments(parser)

    def handle(self, backend: str, **options: Any) -> None:
        if backend not in task_backends or not isinstance(task_backends[backend], Backend):
            raise CommandError(
                f"TASKS[{backend!r}] must have the BACKEND queen_jobs.django.Backend"
            )
        jobs = task_backends[backend]._jobs
        if core_of(jobs).is_fake:
            raise CommandError("a test has no worker; call the backend's run()")
        discover()
        connections.close_all()  # Tasks run in other threads, so these would only stay idle.
        connection_created.connect(end_queries_with_process)
        try:
            work(
                core_of(jobs),
                partial(records_of, backend, jobs),
                Namespace(**options),
                partial(report_lost, backend),
            )
        except CannotWork as error:
            raise CommandError(error) from None
