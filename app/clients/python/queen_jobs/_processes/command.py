"""What `python -m queen_jobs work` and `manage.py queen_worker` share. The parent and its children all run this."""

import importlib
import io
import operator
import os
import re
import sys
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable
from typing import Any

from .._checks import check_range
from .._client.core import Core
from .._errors import FailedInChild
from .._execution.loops import run_in_own_loop
from .._types import Around, OnError, RunningJob
from .._worker.stopping import stop_requests
from .._worker.work_options import MAX_JOBS, QueueWork, WorkOptions
from .channel import VARIABLE
from .child import serve
from .probe import start_probe
from .supervisor import Supervisor


class CannotWork(Exception):
    """Ends the command without a traceback."""


def add_arguments(parser: ArgumentParser) -> None:
    add = parser.add_argument
    cores = (
        len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    )
    add(
        "--processes",
        type=int,
        default=cores,
        metavar="N",
        help="child processes, each with one job at a time (default: one a core)",
    )
    add("--queues", type=lambda text: text.split(","), metavar="A,B", help="run only these queues")
    add(
        "--timeout-seconds",
        type=float,
        default=3600,
        metavar="S",
        help="for tasks without a timeout of their own (default: 3600)",
    )
    add(
        "--grace-seconds",
        type=float,
        metavar="S",
        help="a stop gives running jobs back after this time (default: no limit)",
    )
    add(
        "--lease-seconds",
        type=float,
        default=60,
        metavar="S",
        help="a killed worker's jobs run again after this time (default: 60)",
    )
    add("--around", metavar="MODULE:NAME", help="a function (job, run) that wraps each attempt")
    add("--on-error", metavar="MODULE:NAME", help="a function (error, job) that gets each failure")
    add(
        "--health",
        type=_address_of,
        metavar="HOST:PORT",
        help="answer HTTP probes with 200 or 503, such as on 0.0.0.0:8081",
    )


def _address_of(text: str) -> tuple[str, int]:
    host, _, port = text.rpartition(":")
    if not (host and port.isdecimal() and 0 < int(port) < 65536):
        raise ArgumentTypeError(
            "must be HOST:PORT with a port from 1 to 65535, such as 127.0.0.1:8081"
        )
    return host.strip("[]"), int(port)


def load(target: str) -> Any:
    """An error inside the module keeps its traceback."""
    if not re.fullmatch(r"\w[\w.-]*:[\w.]+", target):
        raise CannotWork(f"{target} must have the form MODULE:NAME, such as shop.tasks:jobs")
    path, name = target.split(":")
    try:
        module = importlib.import_module(path)
    except ModuleNotFoundError as error:
        if not f"{path}.".startswith(f"{error.name}."):
            raise
        raise CannotWork(f"there is no module {path}") from None
    try:
        return operator.attrgetter(name)(module)
    except AttributeError:
        raise CannotWork(f"the module {path} has no {name}") from None


def _function_of(target: str | None) -> Any:
    function = target and load(target)
    if target is not None and not callable(function):
        raise CannotWork(f"{target} is not a function")
    return function


def work(
    client: Core,
    records_of: Callable[[Around | None], list[QueueWork]],
    given: Namespace,
    on_lost: OnError | None = None,
) -> None:
    """`on_lost` gets the failures that no child can report: timeouts and crashes."""
    records, on_error = records_of(_function_of(given.around)), _function_of(given.on_error)
    handlers = {record.queue: record.handler for record in records}
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)  # A kill must not lose what jobs have printed.
    if descriptor := os.environ.pop(VARIABLE, None):
        with stop_requests(
            None
        ):  # systemd signals every process, but only the parent decides when a job ends.
            return run_in_own_loop(
                serve(int(descriptor), client.broker, handlers, on_error), contain=False
            )

    def report(error: BaseException, job: RunningJob) -> object:
        if isinstance(error, FailedInChild):
            return None
        if on_lost:
            on_lost(error, job)
        return on_error and on_error(error, job)

    if unknown := set(given.queues or ()) - handlers.keys():
        raise CannotWork(
            f"--queues names {unknown.pop()!r}, but the queues are {', '.join(handlers)}"
        )
    try:
        check_range("--processes", given.processes, 1, MAX_JOBS)
        options = WorkOptions(
            given.processes,
            given.timeout_seconds,
            given.grace_seconds,
            given.lease_seconds,
            contain=False,
            hold_slots=True,
            on_error=report,
        )
    except ValueError as error:
        raise CannotWork(error) from None
    with stop_requests(None) as signals:
        supervisor = Supervisor(
            client,
            [record for record in records if record.queue in (given.queues or handlers)],
            options,
            signals,
        )
        try:
            if given.health:
                start_probe(given.health, supervisor.healthy)
        except OSError as error:
            raise CannotWork(f"--health cannot listen: {error}") from None
        if failure := run_in_own_loop(supervisor.run(), contain=False):
            raise CannotWork(failure)
