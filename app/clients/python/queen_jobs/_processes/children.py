"""Starts, replaces and ends the worker's child processes.

A child runs the worker's own command line again. It is no fork, so it shares no connection, lock
or thread with another process. It leads a session, so Ctrl-C does not reach it, and what its jobs
have started is killed with it.
"""

import asyncio
import fcntl
import os
import signal
import socket
import sys
import time
from collections.abc import AsyncIterator, Callable
from contextlib import ExitStack, asynccontextmanager, suppress
from typing import Any

from .._errors import log
from .._http.broker import backoff_seconds
from .channel import VARIABLE, Channel

START_SECONDS = 120  # For loading the application.
REPORT_SECONDS = 10  # For on_error.
EXIT_SECONDS = 2  # For the last on_error and for exit handlers, such as those that send traces.
# A child has failed to start if it ends within this time of being ready, without having had a job.
SOUND_SECONDS = 10
MAX_FAILED_STARTS = 3  # In a row.

_DIRECTORY = os.getcwd()  # The application may change it.


class Child:
    def __init__(self, process: asyncio.subprocess.Process, channel: Channel) -> None:
        self.process = process
        self.channel = channel
        self.ready_at: float | None = None
        self.stop_reason: str | None = None
        self.has_span = False  # Whether it sends the span of its stopped job itself.
        self._answer: asyncio.Future[dict[str, Any] | None] | None = None  # For its latest job.
        self._deadlines: list[asyncio.TimerHandle] = []
        # The socket alone does not show the exit, because a job's own forks may keep it open.
        self._exit = asyncio.create_task(process.wait())
        self._exit.add_done_callback(lambda _: channel.close())

    async def ask(self, **message: object) -> dict[str, Any] | None:
        """Sends a job. Returns the child's answer, or None if the child ends first."""
        self._answer = asyncio.get_running_loop().create_future()
        self.has_span = False
        self.channel.send(**message)
        return await self._answer

    def has_job(self) -> bool:
        return self._answer is not None and not self._answer.done()

    def end_job(self, answer: dict[str, Any] | None) -> None:
        if self._answer and self.has_job():
            self._answer.set_result(answer)

    def kill_after(self, seconds: float, reason: str | None = None) -> None:
        self._deadlines.append(asyncio.get_running_loop().call_later(seconds, self.kill, reason))

    def spare(self) -> None:
        """Cancels every earlier `kill_after`."""
        while self._deadlines:
            self._deadlines.pop().cancel()

    def kill(self, reason: str | None = None) -> None:
        self.stop_reason = self.stop_reason or reason
        self.spare()
        with suppress(ProcessLookupError, PermissionError):  # macOS refuses a group of zombies.
            os.killpg(self.process.pid, signal.SIGKILL)

    def was_sound(self) -> bool:
        """Whether its start has succeeded."""
        if self._answer:
            return True
        return self.ready_at is not None and time.monotonic() - self.ready_at > SOUND_SECONDS

    def fate(self) -> str:
        """How it has ended, as the end of a sentence."""
        if self.stop_reason:
            return f"was ended ({self.stop_reason})"
        code = self.process.returncode or 0
        if code < 0:
            return f"was killed by signal {-code} ({signal.strsignal(-code)})"
        return f"exited with status {code}"


def _kill_when_closed(pipe: int, group: int) -> None:
    """When the worker dies, its pipe closes and the kernel kills the group. That needs no GIL."""
    if sys.platform == "linux":
        fcntl.fcntl(pipe, fcntl.F_SETOWN, -group)
        fcntl.fcntl(pipe, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(pipe, fcntl.F_SETFL, os.O_ASYNC)


@asynccontextmanager
async def _new_child() -> AsyncIterator[Child]:
    with ExitStack() as stack:
        ours, theirs = socket.socketpair()
        stack.enter_context(ours)
        stack.enter_context(theirs)
        lifeline, held = os.pipe()
        stack.callback(os.close, lifeline)
        stack.callback(os.close, held)
        channel = await Channel.open(ours)
        stack.callback(channel.close)
        process = await asyncio.create_subprocess_exec(
            sys.executable,
            *sys.orig_argv[1:],
            env={**os.environ, VARIABLE: str(theirs.fileno())},
            cwd=_DIRECTORY,
            stdin=asyncio.subprocess.DEVNULL,
            pass_fds=(theirs.fileno(), lifeline),
            start_new_session=True,
        )
        theirs.close()
        child = Child(process, channel)
        try:
            _kill_when_closed(lifeline, process.pid)
            yield child
        finally:
            child.kill()
            child.end_job(None)


class Children:
    def __init__(self, count: int, is_stopping: Callable[[], object]) -> None:
        self.failure: str | None = None  # Why the worker must exit.
        self._is_stopping = is_stopping
        self._closed = False
        self._all: set[Child] = set()
        self._idle: list[Child] = []
        self.changed = asyncio.Event()  # Makes each `take` look again.
        self._keepers = [asyncio.create_task(self._keep_one()) for _ in range(count)]

    def have_started(self) -> bool:
        return len(self._idle) == len(self._keepers)

    async def take(self, gives_up: Callable[[], object]) -> Child | None:
        """Waits for an idle child. Returns None if the caller gives up, or the worker stops."""
        while not (gives_up() or self._is_stopping()):
            if self._idle:
                return self._idle.pop()
            self.changed.clear()
            await self.changed.wait()
        return None

    async def close(self) -> None:
        self._closed = True
        for child in self._idle:
            child.channel.close()
        for child in self._all:
            child.kill_after(EXIT_SECONDS if child.ready_at else 0)
        await asyncio.wait(self._keepers, timeout=2 * EXIT_SECONDS + 1)

    def _are_needed(self) -> bool:
        return not (self._closed or self._is_stopping())

    async def _keep_one(self) -> None:
        """Keeps one child running, and replaces it when it ends."""
        failures = 0
        while self._are_needed():
            fate, has_started = await self._run_one()
            failures = 0 if has_started else failures + 1
            if not self._are_needed():
                return
            if failures == MAX_FAILED_STARTS:
                self.failure = f"{failures} child processes in a row did not start; the last {fate}"
                return
            log.warning("A child process %s, and is replaced", fate)
            await asyncio.sleep(backoff_seconds(failures) if failures else 0)

    async def _run_one(self) -> tuple[str, bool]:
        """Runs a new child until it ends. Returns its fate, and whether its start had succeeded."""
        try:
            async with _new_child() as child:
                self._all.add(child)
                await self._listen(child)
                await self._retire(child)
        except OSError as error:
            return f"could not be created: {error}", False
        return child.fate(), child.was_sound()

    async def _listen(self, child: Child) -> None:
        """Returns when the child can take no more jobs."""
        start_seconds = 0 if self._closed else START_SECONDS
        child.kill_after(start_seconds, f"it was not ready after {START_SECONDS} seconds")
        while message := await child.channel.receive():
            if self._closed:
                return
            if "flushed" in message:
                child.has_span = True
                continue
            if "stopped" in message:
                child.has_span = True
                # The job may have left threads or processes behind, so its child is not used again.
                child.stop_reason = message["stopped"]
                return
            child.spare()
            if "ready" in message:
                child.ready_at = time.monotonic()
                self._idle.append(child)
                self.changed.set()
            elif child.has_job():
                reason = f"on_error ran longer than {REPORT_SECONDS} seconds"
                child.kill_after(REPORT_SECONDS, reason)
                child.end_job(message)

    async def _retire(self, child: Child) -> None:
        if child in self._idle:
            self._idle.remove(child)
        child.channel.close()
        child.kill_after(EXIT_SECONDS)
        await child.process.wait()
        self._all.remove(child)
