"""Adds the job for one call of a task: now, in the caller's transaction, or after its commit."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import copy
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from django.db import DEFAULT_DB_ALIAS, connections
from django.utils.timezone import get_default_timezone, is_naive, make_aware

from .._http.encoding import to_json
from .._jobs import core_of
from ._deferring import deferred
from ._framework import DjangoTask
from ._queues import Queues
from ._results import ENQUEUED_AT, RUN_AFTER, TaskResult, new_result, time_of, update
from ._routes import digest_of
from ._task import call_options_of

JOB_ID_LENGTH = 32


@dataclass
class _CommitHook:
    """Holds a result until the commit. Django drops it at a rollback, also to a savepoint."""

    result: TaskResult
    send: Callable[[], None] | None  # None if the transaction itself has the job.

    def __call__(self) -> None:
        if self.send:
            self.send()


class Call:
    def __init__(self, queues: Queues, task: DjangoTask, args: object, kwargs: object) -> None:
        self._queues = queues
        self._route = queues.route_of(task)
        self._target = queues.task_of(self._route)
        self._options = dict(call_options_of(task))
        self._debounce = self._options.pop("debounce", None)
        self._job_id = self._new_job_id()
        now = datetime.now(UTC).isoformat()
        self._headers = {ENQUEUED_AT: now}
        result = new_result(task, self._route.result_id(self._job_id), args, kwargs)
        self._result = update(result, enqueued_at=time_of(now))
        self._payload = self._route.payload_of(task.module_path, result.args, result.kwargs)
        to_json(self._payload)  # A bad argument must fail before the commit.

    def enqueue(self) -> TaskResult:
        connection = _connection_of(self._queues)
        is_test = core_of(self._queues.jobs).is_fake  # A TestCase never commits.
        will_commit = connection.in_atomic_block and not is_test
        # SQL has no function that debounces.
        joins_transaction = self._queues.options.get("DATABASE") and not self._debounce
        if joins_transaction:
            self._add(tx=connection)
            # Without autocommit, Django would keep the hook beyond the commit.
            if will_commit and connection.commit_on_exit:
                connection.on_commit(_CommitHook(self._result, send=None))
        elif will_commit:
            send = deferred(core_of(self._queues.jobs).broker, self._send)
            connection.on_commit(_CommitHook(self._result, send))
        else:
            self._send()
        return self._result

    def _new_job_id(self) -> str:
        if self._debounce:
            return digest_of(self._debounce["key"], JOB_ID_LENGTH)
        return uuid.uuid4().hex

    def _send(self) -> None:
        if self._debounce:
            self._target.debounce(
                self._job_id,
                self._payload,
                headers=self._headers,
                delay_seconds=self._debounce["seconds"],
            )
        else:
            self._add()

    def _add(self, **transaction: Any) -> None:
        run_at = self._result.task.run_after
        if run_at and is_naive(run_at):
            run_at = make_aware(run_at, get_default_timezone())
        headers = {**self._headers, RUN_AFTER: run_at.isoformat()} if run_at else self._headers
        job_id = self._target.add(
            self._payload,
            id=self._job_id,
            run_at=run_at,
            headers=headers,
            **self._options,
            **transaction,
        )
        update(self._result, id=self._route.result_id(job_id))  # A unique key can find another.


def uncommitted_result(queues: Queues, result_id: str) -> TaskResult | None:
    """Finds a call of this thread's open transaction, which the broker cannot see yet."""
    for _, hook, *_ in reversed(_connection_of(queues).run_on_commit):
        if isinstance(hook, _CommitHook) and hook.result.id == result_id:
            return copy.copy(hook.result)
    return None


def _connection_of(queues: Queues) -> Any:
    return connections[queues.options.get("DATABASE") or DEFAULT_DB_ALIAS]
