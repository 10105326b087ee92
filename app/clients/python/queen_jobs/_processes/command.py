"""What `python -m queen_jobs work` and `manage.py queen_worker` share.

The parent and its children all run this.
"""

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
from .._execution.loops import run_in_own_loop
from .._types import Around, OnError, RunningJob
from .._worker.stopping import stop_requests
from .._worker.work_options import MAX_JOBS, MAX_QUEUES, QueueWork, WorkOptions
from .channel import VARIABLE
from .child import JobServer
from .child_process import INTERRUPT_SECONDS
from .limits import Limits, warn_if_out_of_reach
from .probe import start_probe
from .supervisor import Supervisor

NamesOf = Callable[[str], list[str]]
"""Returns the names by which --queues and --exclude-queues select one of the broker's queues."""


class CannotWork(Exception):
    """Ends the command without a traceback."""


def add_arguments(parser: ArgumentParser) -> None:
    add = parser.add_argument
    add(
        "--processes",
        type=int,
        default=os.process_cpu_count() or 1,
        metavar="N",
        help="child processes, each with one job at a time (default: one a core)",
    )
    add("--queues", type=_list_of, metavar="A,B", help="run only these queues")
    add("--exclude-queues", type=_list_of, metavar="A,B", help="run all queues but these")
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
    add(
        "--max-jobs-per-child",
        type=_limit_of,
        metavar="N",
        help="replace a child after this many jobs (default: no limit)",
    )
    add(
        "--max-memory-per-child",
        type=_limit_of,
        metavar="MIB",
        help="replace a child that has more resident memory after a job (default: no limit)",
    )
    add("--around", metavar="MODULE:NAME", help="a function (job, run) that wraps each attempt")
    add("--on-error", metavar="MODULE:NAME", help="a function (error, job) that gets each failure")
    add(
        "--pin-loop",
        action="store_true",
        help="keep each child's event loop in one thread, even if it must then pause",
    )
    add(
        "--health",
        type=_address_of,
        metavar="HOST:PORT",
        help="answer HTTP probes with 200 or 503, such as on 0.0.0.0:8081",
    )


def _list_of(text: str) -> list[str]:
    return text.split(",")


def _limit_of(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise ArgumentTypeError("must be a whole number of at least 1, without a unit")
    return int(text)


def _address_of(text: str) -> tuple[str, int]:
    host, _, port = text.rpartition(":")
    is_port = port.isdecimal() and 0 < int(port) < 65536
    if not (host and is_port):
        raise ArgumentTypeError(
            "must be HOST:PORT with a port from 1 to 65535, such as 127.0.0.1:8081"
        )
    return host.strip("[]"), int(port)


def load(target: str) -> Any:
    """Imports MODULE:NAME. An error inside the module keeps its traceback."""
    if not re.fullmatch(r"\w[\w.-]*:[\w.]+", target):
        raise CannotWork(f"{target} must have the form MODULE:NAME, such as shop.tasks:jobs")
    path, name = target.split(":")
    try:
        module = importlib.import_module(path)
    except ModuleNotFoundError as error:
        is_target_missing = f"{path}.".startswith(f"{error.name}.")
        if not is_target_missing:
            raise
        raise CannotWork(f"there is no module {path}") from None
    try:
        return operator.attrgetter(name)(module)
    except AttributeError:
        raise CannotWork(f"the module {path} has no {name}") from None


def _function_of(target: str | None) -> Any:
    if target is None:
        return None
    function = load(target) if target else None
    if not callable(function):
        raise CannotWork(f"{target} is not a function")
    return function


def work(
    client: Core,
    records_of: Callable[[Around | None], list[QueueWork]],
    given: Namespace,
    on_lost: OnError | None = None,
    names_of: NamesOf = lambda queue: [queue],
    *,
    has_async_task: Callable[[str], bool],
) -> None:
    """Runs this process as the parent or as a child.

    `on_lost` gets the failures that no child can report: timeouts and crashes.
    `has_async_task` takes the name of one of the broker's queues.
    """
    records = records_of(_function_of(given.around))
    on_error = _function_of(given.on_error)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)  # A kill must not lose what jobs have printed.
    descriptors = os.environ.pop(VARIABLE, None)
    if descriptors:
        handlers = {record.queue: record.handler for record in records}
        limits = Limits(given.max_jobs_per_child, given.max_memory_per_child)
        queues = [queue for queue in handlers if _is_chosen(names_of(queue), given)]
        # systemd signals every process, but only the parent decides when a job ends.
        with stop_requests(None):
            JobServer(
                descriptors,
                client.broker,
                handlers,
                on_error,
                limits,
                pin_loop=given.pin_loop,
                has_async_tasks=any(map(has_async_task, queues)),
            ).serve()
        return
    chosen = _choose(records, given, names_of)
    options = _options_of(given, _parent_reporter(on_error, on_lost))
    warn_if_out_of_reach(given.max_memory_per_child)
    _run_parent(client, chosen, options, given.health)


def _run_parent(
    client: Core, records: list[QueueWork], options: WorkOptions, health: tuple[str, int] | None
) -> None:
    with stop_requests(None) as signals:
        supervisor = Supervisor(client, records, options, signals)
        if health:
            try:
                start_probe(health, supervisor.healthy)
            except OSError as error:
                raise CannotWork(f"--health cannot listen: {error}") from None
        failure = run_in_own_loop(supervisor.run(), contain=False)
        if failure:
            raise CannotWork(failure)


def _choose(records: list[QueueWork], given: Namespace, names_of: NamesOf) -> list[QueueWork]:
    known = dict.fromkeys(name for record in records for name in names_of(record.queue))
    for option, names in ("--queues", given.queues), ("--exclude-queues", given.exclude_queues):
        for name in names or []:
            if name not in known:
                raise CannotWork(f"{option} names {name!r}, but the queues are {', '.join(known)}")
    chosen = [record for record in records if _is_chosen(names_of(record.queue), given)]
    if not chosen:
        raise CannotWork("--exclude-queues leaves no queue to run")
    if len(chosen) > MAX_QUEUES:
        raise CannotWork(f"a worker runs at most {MAX_QUEUES} queues; choose some with --queues")
    return chosen


def _is_chosen(names: list[str], given: Namespace) -> bool:
    is_included = not given.queues or any(name in given.queues for name in names)
    return is_included and set(names).isdisjoint(given.exclude_queues or [])


def _parent_reporter(on_error: OnError | None, on_lost: OnError | None) -> OnError:
    def report(error: BaseException, job: RunningJob) -> object:
        if on_lost:
            on_lost(error, job)
        return on_error(error, job) if on_error else None

    return report


def _options_of(given: Namespace, on_error: OnError) -> WorkOptions:
    try:
        check_range("--processes", given.processes, 1, MAX_JOBS)
        return WorkOptions(
            concurrency=given.processes,
            timeout_seconds=given.timeout_seconds,
            grace_seconds=given.grace_seconds,
            lease_seconds=given.lease_seconds,
            contain=False,
            hold_slots=True,
            on_error=on_error,
            interrupt_seconds=INTERRUPT_SECONDS,
        )
    except ValueError as error:
        raise CannotWork(error) from None
