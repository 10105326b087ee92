"""The parent process of the command `work`. It runs the worker, and decides when that must give up."""

import asyncio
import functools
import sys
import time
from collections.abc import Callable

from .._client.core import Core
from .._errors import has_status
from .._http.encoding import path_of
from .._worker.work_options import QueueWork, WorkOptions
from .._worker.worker import CHECK_SECONDS, Worker
from .child_attempt import ChildAttempt
from .children import Children

TOKEN_CHECKS_PER_LEASE = 6


class Supervisor:
    def __init__(
        self,
        client: Core,
        records: list[QueueWork],
        options: WorkOptions,
        signals: Callable[[], int],
    ) -> None:
        self._client, self._records, self._options, self._signals = (
            client,
            records,
            options,
            signals,
        )
        self._worker: Worker | None = None
        self._refusal: str | None = None

    def healthy(self) -> bool:
        return self._worker is not None and self._worker.healthy()

    async def run(self) -> str | None:
        """Returns why it has given up, or None after a signal."""

        def stop_requests() -> int:
            return (
                2 if self._refusal else self._signals() or bool(children.failure)
            )  # Without a token, no job can be acked.

        children: Children = Children(self._options.concurrency, stop_requests)
        token_watch = asyncio.create_task(self._watch_token())
        try:
            while not children.have_started() and not stop_requests():
                await asyncio.sleep(CHECK_SECONDS)
            if not stop_requests():
                queues = ", ".join(record.queue for record in self._records)
                print(
                    f"Running the jobs of {queues}, {self._options.concurrency} at a time",
                    file=sys.stderr,
                )
                self._worker = Worker(
                    self._client.broker,
                    self._client.groups.given,
                    self._records,
                    self._options,
                    stop_requests,
                    functools.partial(ChildAttempt, children, asyncio.get_running_loop()),
                )
                work = asyncio.create_task(self._worker.work())
                while not work.done():
                    await asyncio.wait([work], timeout=CHECK_SECONDS)
                    children.changed.set()  # A job that waits for a child must notice a stop.
                work.result()
        finally:
            token_watch.cancel()
            await children.close()
        return self._refusal or children.failure

    async def _watch_token(self) -> None:
        """A restart may bring a new token. It would not help in an outage, so only an unbroken run of 401s counts."""
        broker, seconds = self._client.broker.with_mode(blocks=False), self._options.lease_seconds
        since = time.monotonic()
        while True:
            await asyncio.sleep(seconds / TOKEN_CHECKS_PER_LEASE)
            try:
                if not self.healthy():
                    await broker.request("GET", path_of("resources/queues", self._records[0].queue))
            except Exception as error:
                if has_status(error, 401):
                    if time.monotonic() - since >= seconds:
                        self._refusal = (
                            f"the token has been refused for {seconds:g} seconds: {error}"
                        )
                    continue
            since = time.monotonic()
