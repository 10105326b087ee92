"""One call of a handler: the `job` that it gets, and the outcome of whatever it does."""

import asyncio
import inspect
import threading
import time
from collections.abc import Awaitable, Callable, Generator
from concurrent.futures import Future
from contextlib import closing, nullcontext, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Literal, cast

from .._client.receipts import Receipts
from .._errors import JobCancelled, PermanentError, has_status, log
from .._http.broker import Broker, complete
from .._http.encoding import path_of, to_json
from .._http.threads import in_thread
from .._types import Delivery, Handler, RunningJob, postponement_of
from .django_connections import fresh_shared_connections, with_fresh_connections
from .loop_guard import LoopGuard
from .loops import HandlerLoop, run_in_own_loop
from .signature import takes_job

LEASE_LOST = "the job was cancelled, or its lease has expired"

# The mark of an async handler's attempt. The tasks that the handler starts inherit it.
_owner: ContextVar[object] = ContextVar("owner")


@dataclass
class Outcome:
    status: Literal["completed", "failed", "dlq", "retry"]
    result_json: str | None = None
    error: BaseException | None = None
    delay_seconds: float | None = None

    def take_error(self) -> BaseException | None:
        """Removes the error, whose traceback leads back to this outcome.

        That cycle would keep the handler's locals until a full garbage collection.
        """
        error = self.error
        self.error = None
        return error


class _Reported:
    """Lets code that a plain handler runs in an event loop of its own await `progress` too."""

    def __await__(self) -> Generator[None]:
        yield from ()


class Attempt:
    ends_when_stopped = False  # If so, the ack waits for its end, so that no retry can overlap it.
    stack_at_timeout = ""  # Only a child process reports one.

    def __init__(
        self, broker: Broker, delivery: Delivery, work: Handler, last: bool, *, fake: bool = False
    ) -> None:
        """With `fake`, a result that is not JSON fails the job, and no connection is closed."""
        self._fake = fake
        self._broker = broker
        self._delivery = delivery
        self._work = work
        receipts = Receipts(delivery)
        self.job = RunningJob(
            id=delivery["transactionId"],
            attempt=delivery["deliveryAttempt"],
            progress=self._progress,
            queue=delivery["queue"],
            last_attempt=last,
            payload=delivery["data"],
            headers=cast("dict[str, str]", delivery.get("headers") or {}),
            _attempt=self,
            _once=receipts.pretend if fake else receipts.once,
            _is_real=not fake,
        )
        self.broker_url = broker.url
        self.consumer_group = delivery.get("consumerGroup")
        self.stop_reason: str | None = None
        self.timed_out = False
        self.on_stop: Callable[[], None] | None = None  # Runs in the thread that calls `stop`.
        self.started_at: float | None = None  # A blocked loop delays an async handler's start.
        self.ended = False
        self.outcome: Outcome | None = None  # From the handler's end.
        self._mark = object()  # Unlike the attempt, it keeps no payload alive.
        self._request_loop: asyncio.AbstractEventLoop | None = None  # The worker's.
        self._task: asyncio.Task[Any] | None = None  # That of an async handler, while it runs.
        self._task_thread: int | None = None
        self._unsent: list[object] = []  # Its latest progress.
        self._reports: asyncio.Task[None] | None = None

    async def run(self, handler_loop: HandlerLoop | None = None) -> Outcome:
        """Returns any exception in the outcome.

        With a blocking broker, a plain handler runs in the caller's thread.
        """
        if self._broker.blocks:
            begun = self._call()
        elif inspect.iscoroutinefunction(self._work):
            begun = None
        elif handler_loop:
            begun = await handler_loop.in_thread(lambda: with_fresh_connections(self._call))
        else:
            begun = await asyncio.wrap_future(in_thread(lambda: with_fresh_connections(self._call)))
        if isinstance(begun, Outcome):
            return begun
        if handler_loop:
            self._request_loop = asyncio.get_running_loop()
            return await handler_loop.start(lambda: self._run_in_worker(begun, handler_loop))
        rest = self._run_guarded(begun)
        if self._broker.blocks:
            return in_thread(lambda: run_in_own_loop(rest)).result()
        return await asyncio.create_task(rest)

    @property
    def uses_handler_loop(self) -> bool:
        return self._request_loop is not None

    def is_in_transit(self) -> bool:
        """Whether its handler has yet to start, or has ended. Other acks then wait a moment."""
        return self.ended or self.started_at is None

    def start_plain[T](self, call: Callable[[], T]) -> Future[T]:
        """Starts a task's plain function from the event loop, as inside an async `around`."""
        return in_thread(call)

    def wait_in_plain[T](self, future: Future[T]) -> T:
        """Lets that function wait for the event loop."""
        return future.result()

    def owns(self, task: asyncio.Task[Any]) -> bool:
        """Whether it is the handler's task, or was started from it. Any thread may call it."""
        return task is self._task or task.get_context().get(_owner) is self._mark

    def stop(self, reason: str, *, timed_out: bool = False) -> None:
        """Tells the handler to stop. Any thread may call it."""
        if self.ended or self.stop_reason:
            return
        self.timed_out = timed_out
        self.stop_reason = reason
        self.job.signal.set()
        task = self._task  # The handler's thread may reset it.
        if task:
            with suppress(RuntimeError):  # The loop is closed.
                task.get_loop().call_soon_threadsafe(task.cancel, reason)
        if self.on_stop:
            with suppress(Exception):  # A broken tracer must not keep the job from its outcome.
                self.on_stop()

    def _call(self) -> object:
        """Returns the Outcome, or what remains to be awaited."""
        try:
            self._raise_if_stopped()
            self.started_at = time.monotonic()
            self._raise_if_stopped()  # Another thread may have just given it back as unstarted.
            payload = self._delivery["data"]
            result = self._work(payload, self.job) if takes_job(self._work) else self._work(payload)
            return result if _is_pending(result) else self._end(self._success_of(result))
        except BaseException as error:
            in_main_thread = threading.current_thread() is threading.main_thread()
            is_ctrl_c = isinstance(error, KeyboardInterrupt) and in_main_thread and not self._task
            if is_ctrl_c:
                raise
            return self._end(_failure_of(error))

    async def _run_in_worker(self, begun: object, handler_loop: HandlerLoop) -> Outcome:
        """A loop that shuts down cancels every task, so what a handler does then is no outcome."""
        if handler_loop.is_closing():
            return Outcome("retry")
        _owner.set(self._mark)
        outcome = await self._run_in_task(begun)
        return Outcome("retry") if handler_loop.is_closing() else outcome

    async def _run_guarded(self, begun: object) -> Outcome:
        with closing(LoopGuard(asyncio.get_running_loop(), enabled=True)) as guard:
            guard.cover_current_task()
            return await self._run_in_task(begun)

    async def _run_in_task(self, begun: object) -> Outcome:
        """`begun` is what the handler has returned, or None if it is yet to be called."""
        self._task = asyncio.current_task()
        self._task_thread = threading.get_ident()
        outcome = None
        try:
            async with nullcontext() if self._fake else fresh_shared_connections():
                if begun is None:
                    begun = self._call()
                outcome = begun if isinstance(begun, Outcome) else await self._await(begun)
        except asyncio.CancelledError as error:
            return outcome or self._end(_failure_of(error))
        return outcome

    async def _await(self, result: Any) -> Outcome:
        try:
            while _is_pending(result):
                self._raise_if_stopped()
                if isinstance(result, Future):
                    result = asyncio.wrap_future(result)
                result = await result
            return self._end(self._success_of(result))
        except BaseException as error:
            return self._end(_failure_of(error))

    def _success_of(self, result: object) -> Outcome:
        if inspect.isgenerator(result) or inspect.isasyncgen(result):
            raise TypeError("a handler cannot be a generator, because its body would not run")
        try:
            return Outcome("completed", None if result is None else to_json(result))
        except Exception as error:
            loss = not_stored("result", self._delivery, error)
            if self._fake:
                raise TypeError(loss) from error
            log.warning(loss)
            return Outcome("completed")  # The work is done, so it must not run again.

    def _end(self, outcome: Outcome) -> Outcome:
        """A postponement stands even if the handler has caught its exception."""
        self.ended = True
        self._task = None
        delay = postponement_of(self.job)
        self.outcome = outcome if delay is None else Outcome("retry", delay_seconds=delay)
        return self.outcome

    def _raise_if_stopped(self) -> None:
        if self.stop_reason:
            raise JobCancelled(self.stop_reason)

    def _is_in_loop(self) -> bool:
        return threading.get_ident() == self._task_thread

    def _progress(self, value: object) -> Awaitable[None]:
        self._raise_if_stopped()
        if not self._is_in_loop():
            self._report_now(self._broker.with_mode(blocks=True), value)
            self._raise_if_stopped()
            return _Reported()
        self._unsent = [value]
        if not self._reports or self._reports.done():
            self._reports = asyncio.create_task(self._report_unsent())
        return asyncio.shield(self._reports)

    def _report_now(self, broker: Broker, value: object) -> None:
        """`broker` is a blocking copy, for this report alone."""
        complete(self._report(broker, value))

    async def _report_unsent(self) -> None:
        """Reports go one at a time, so that a handler need not await them."""
        while self._unsent and not self.ended and not self.stop_reason:
            report = self._report(self._broker.with_mode(blocks=False), self._unsent.pop())
            if self._request_loop:
                sending = asyncio.run_coroutine_threadsafe(report, self._request_loop)
                await asyncio.wrap_future(sending)
            else:
                await report

    async def _report(self, broker: Broker, value: object) -> None:
        job = self._delivery
        report = {
            "leaseId": job["leaseId"],
            "consumerGroup": job["consumerGroup"],
            "offset": job["offset"],
            "progress": value,
        }
        try:
            await broker.request(
                "POST", f"{path_of('jobs', job['queue'], job['transactionId'])}/progress", report
            )
        except Exception as error:
            if has_status(error, 409):
                self.stop(LEASE_LOST)
            else:
                log.warning(not_stored("progress", job, error))  # It must not fail the job.


def _is_pending(result: object) -> bool:
    return result is not None and (inspect.isawaitable(result) or isinstance(result, Future))


def not_stored(what: str, job: Delivery, error: Exception) -> str:
    name = f"job {job['transactionId']} of {job['queue']}"
    return f"The {what} of a job was not stored: {error} ({name})"


def _failure_of(error: BaseException) -> Outcome:
    return Outcome("dlq" if isinstance(error, PermanentError) else "failed", error=error)
