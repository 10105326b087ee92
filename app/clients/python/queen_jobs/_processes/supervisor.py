"""The parent process of the command `work`. It runs the worker, and decides when to give up."""

import asyncio
import functools
import sys
import time
from collections.abc import Awaitable, Callable

from .._client.core import Core
from .._errors import has_status
from .._http.broker import Broker
from .._http.encoding import path_of
from .._worker.work_options import QueueWork, WorkOptions
from .._worker.worker import Worker
from .child_attempt import ChildAttempt
from .children import Children

TOKEN_CHECKS_PER_LEASE = 6
STOP_AT_ONCE = 2  # So many requests to stop end the grace, as a second signal does.


class Supervisor:
    def __init__(
        self,
        client: Core,
        records: list[QueueWork],
        options: WorkOptions,
        signals: Callable[[], int],
    ) -> None:
        self._client = client
        self._records = records
        self._options = options
        self._signals = signals
        queues = frozenset(record.queue for record in records)
        self._children = Children(options.concurrency, queues, self._stop_requests)
        self._worker: Worker | None = None
        self._refusal: str | None = None

    def healthy(self) -> bool:
        return self._worker is not None and self._worker.healthy()

    async def run(self) -> str | None:
        """Returns why it has given up, or None after a signal."""
        self._worker = Worker(
            self._client.broker,
            self._client.group,
            self._records,
            self._options,
            self._stop_requests,
            functools.partial(ChildAttempt, self._children),
            self._children,
        )
        token_watch = asyncio.create_task(self._watch_token())
        try:
            await self._worker.work(self._with_children)
        finally:
            token_watch.cancel()
        return self._refusal or self._children.failure

    def _stop_requests(self) -> int:
        if self._refusal:
            return STOP_AT_ONCE  # Without a token, no job can be acked.
        children_have_failed = self._children.failure is not None
        return self._signals() or int(children_have_failed)

    async def _with_children(self, serve: Callable[[], Awaitable[None]]) -> None:
        try:
            await self._children.start()
            if not self._stop_requests():
                queues = ", ".join(record.queue for record in self._records)
                count = self._options.concurrency
                print(f"Running the jobs of {queues}, {count} at a time", file=sys.stderr)
                await serve()
        finally:
            await self._children.close()

    async def _watch_token(self) -> None:
        """Gives up after a lease's length of nothing but 401s.

        A restart may bring a new token, but would not help in an outage.
        """
        broker = self._client.broker.in_background()
        seconds = self._options.lease_seconds
        refused_since = time.monotonic()
        while True:
            await asyncio.sleep(seconds / TOKEN_CHECKS_PER_LEASE)
            error = await self._try_token(broker)
            if error is None:
                refused_since = time.monotonic()
            elif time.monotonic() - refused_since >= seconds:
                self._refusal = f"the token has been refused for {seconds:g} seconds: {error}"

    async def _try_token(self, broker: Broker) -> Exception | None:
        """Returns the error if the broker refuses the token."""
        if self.healthy():
            return None
        try:
            await broker.request("GET", path_of("resources/queues", self._records[0].queue))
        except Exception as error:
            if has_status(error, 401):
                return error
        return None
