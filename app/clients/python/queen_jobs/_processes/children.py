"""Starts, replaces and ends the worker's child processes.

A child runs the worker's own command line again. It is no fork, so it shares no connection, lock or thread with another process.
It leads a session, so Ctrl-C does not reach it, and what its jobs have started is killed with it.
"""

import asyncio
import fcntl
import os
import signal
import socket
import sys
import time
from collections.abc import AsyncIterator, Callable
from contextlib import ExitStack, asynccontextmanager, closing, suppress
from typing import Any

from .._errors import log
from .._http.broker import backoff_seconds
from .channel import VARIABLE, Channel

START_SECONDS = 120  # For loading the application.
REPORT_SECONDS = 10  # For on_error.
EXIT_SECONDS = 2  # For the last on_error and for exit handlers, such as those that send traces.
SOUND_SECONDS = (
    10  # A child that ends sooner after it was ready, and has had no job, has failed to start.
)
MAX_FAILED_STARTS = 3  # In a row.

_DIRECTORY = os.getcwd()  # The application may change it.


class Child:
    def __init__(self, process: asyncio.subprocess.Process, channel: Channel) -> None:
        self.process, self.channel = process, channel
        self.answer: asyncio.Future[dict[str, Any] | None] | None = (
            None  # For its latest job. None is the answer of a dead child.
        )
        self.ready_at: float | None = None
        self.stop_reason: str | None = None
        self._deadlines: list[asyncio.TimerHandle] = []
        self._exit = asyncio.create_task(process.wait())
        self._exit.add_done_callback(
            lambda _: channel.close()
        )  # A job's own forks may keep the socket open.

    def kill_after(self, seconds: float, reason: str | None = None) -> None:
        self._deadlines.append(asyncio.get_running_loop().call_later(seconds, self.kill, reason))

    def spare(self) -> None:
        while self._deadlines:
            self._deadlines.pop().cancel()

    def kill(self, reason: str | None = None) -> None:
        self.stop_reason = self.stop_reason or reason
        self.spare()
        with suppress(ProcessLookupError, PermissionError):  # macOS refuses a group of zombies.
            os.killpg(self.process.pid, signal.SIGKILL)

    def was_sound(self) -> bool:
        return bool(
            self.answer or (self.ready_at and time.monotonic() - self.ready_at > SOUND_SECONDS)
        )

    def fate(self) -> str:
        if self.stop_reason:
            return f"was ended ({self.stop_reason})"
        code = self.process.returncode or 0
        return (
            f"was killed by signal {-code} ({signal.strsignal(-code)})"
            if code < 0
            else f"exited with status {code}"
        )


@asynccontextmanager
async def _new_child() -> AsyncIterator[Child]:
    with ExitStack() as stack:
        ours, theirs = map(stack.enter_context, socket.socketpair())
        lifeline, held = os.pipe()
        stack.callback(os.close, lifeline)
        stack.callback(os.close, held)
        channel = stack.enter_context(closing(await Channel.open(ours)))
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
            if (
                sys.platform == "linux"
            ):  # When the worker dies, the pipe closes and the kernel kills the group. That needs no GIL.
                fcntl.fcntl(lifeline, fcntl.F_SETOWN, -process.pid)
                fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
                fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)
            yield child
        finally:
            child.kill()
            if child.answer and not child.answer.done():
                child.answer.set_result(None)


class Children:
    def __init__(self, count: int, is_stopping: Callable[[], object]) -> None:
        self.failure: str | None = None  # Why the worker must exit.
        self._is_stopping, self._closed = is_stopping, False
        self._all: set[Child] = set()
        self._idle: list[Child] = []
        self.changed = asyncio.Event()  # Makes each `take` look again.
        self._keepers = [asyncio.create_task(self._keep_one()) for _ in range(count)]

    def have_started(self) -> bool:
        return len(self._idle) == len(self._keepers)

    async def take(self, gives_up: Callable[[], object]) -> Child | None:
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

    async def _keep_one(self) -> None:
        failures = 0
        while not (self._closed or self._is_stopping()):
            try:
                async with _new_child() as child:
                    await self._listen(child)
                fate, has_started = child.fate(), child.was_sound()
            except OSError as error:
                fate, has_started = f"could not be created: {error}", False
            failures = 0 if has_started else failures + 1
            if self._closed or self._is_stopping():
                return
            if failures == MAX_FAILED_STARTS:
                self.failure = f"{failures} child processes in a row did not start; the last {fate}"
                return
            log.warning("A child process %s, and is replaced", fate)
            await asyncio.sleep(backoff_seconds(failures) if failures else 0)

    async def _listen(self, child: Child) -> None:
        """Returns when the child has ended."""
        self._all.add(child)
        child.kill_after(
            0 if self._closed else START_SECONDS, f"it was not ready after {START_SECONDS} seconds"
        )
        while (message := await child.channel.receive()) and not self._closed:
            if (
                "stopped" in message
            ):  # The job may have left threads or processes behind, so its child is not used again.
                child.stop_reason = message["stopped"]
                break
            child.spare()
            if "ready" in message:
                child.ready_at = time.monotonic()
                self._idle.append(child)
                self.changed.set()
            elif child.answer and not child.answer.done():
                child.kill_after(
                    REPORT_SECONDS, f"on_error ran longer than {REPORT_SECONDS} seconds"
                )
                child.answer.set_result(message)
        if child in self._idle:
            self._idle.remove(child)
        child.channel.close()
        child.kill_after(EXIT_SECONDS)
        await child.process.wait()
        self._all.remove(child)
