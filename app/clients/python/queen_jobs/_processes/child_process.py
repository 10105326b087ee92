"""One child process, as the worker sees it: its start, its job, and how it is stopped.

A child runs the worker's own command line again. It is no fork, so it shares no connection, lock
or thread with another process. It leads a session, so Ctrl-C does not reach it, and what its jobs
have started is killed with it.
"""

import asyncio
import fcntl
import math
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import AsyncIterator, Callable
from contextlib import ExitStack, asynccontextmanager, suppress

from .._http.threads import in_thread
from .channel import INTERRUPT, VARIABLE, Channel, Message, encode
from .stacks import MAX_STACK_LENGTH

# The steps of a stop, each counted from its beginning.
INTERRUPT_SECONDS = 1.0  # Until then, a job that watches `job.signal` can end in its own way.
TERMINATE_SECONDS = 1.5  # Frees a job that still waits for a subprocess, as in os.system.
KILL_SECONDS = 2.0

# A child has failed to start if it ends within this time of being ready, without having had a job.
SOUND_SECONDS = 10

_DIRECTORY = os.getcwd()  # The application may change it.


class Child:
    def __init__(
        self, process: subprocess.Popen[bytes], channel: Channel, stops: socket.socket
    ) -> None:
        self.pid = process.pid
        self.channel = channel
        self.ready_at: float | None = None
        self.stop_reason: str | None = None
        self.has_span = False  # Whether it sends the span of its stopped job itself.
        self.is_spent = False  # Whether it has reached its limit of jobs or memory.
        self.jobs_left = math.inf  # Before its limit, including the running one.
        self.lacks: frozenset[str] = frozenset()  # The worker's queues that its code does not have.
        self.stack = ""  # Of its job, at the timeout.
        self._stops = stops
        self._dump = b""  # The stack as faulthandler writes it.
        asyncio.get_running_loop().add_reader(stops, self._read_dump)
        self._has_obeyed = False  # Whether its job has ended after a stop.
        self._answer: asyncio.Future[Message | None] | None = None  # For its latest job.
        self._deadlines: list[asyncio.TimerHandle] = []
        # The socket alone does not show the exit, because a job's own forks may keep it open.
        self.exit = asyncio.wrap_future(in_thread(process.wait))
        self.exit.add_done_callback(lambda _: channel.close())

    def ask(self, **message: object) -> asyncio.Future[Message | None]:
        """Sends a job. The result is the child's answer, or None if the child ends first."""
        self._answer = asyncio.get_running_loop().create_future()
        self.channel.send(**message)
        return self._answer

    def note(self, message: Message) -> None:
        """Keeps what the child says about itself."""
        if "stack" in message:
            self.stack = message["stack"]
        elif "flushed" in message:
            self.has_span = True
        elif "spent" in message:
            self.is_spent = True
        elif "stopped" in message:
            self.has_span = True
            self.stop_reason = message["stopped"]
            self._has_obeyed = True

    def end_job(self, answer: Message | None) -> None:
        if self._answer and not self._answer.done():
            self._answer.set_result(answer)

    def stop_job(self, reason: str, *, timed_out: bool) -> None:
        """Tells the job to stop, and uses more force for as long as it does not."""
        self.stop_reason = reason
        with suppress(OSError):
            self._stops.send(encode(stop=reason, timed_out=timed_out))
        self._after(INTERRUPT_SECONDS, lambda: self._urge(self.pid, INTERRUPT))
        self._after(TERMINATE_SECONDS, lambda: self._urge(-self.pid, signal.SIGTERM))
        self.kill_after(KILL_SECONDS)

    def kill_after(self, seconds: float, reason: str | None = None) -> None:
        self._after(seconds, lambda: self.kill(reason))

    def spare(self) -> None:
        """Cancels every signal that is yet to be sent."""
        while self._deadlines:
            self._deadlines.pop().cancel()

    def kill(self, reason: str | None = None) -> None:
        self.stop_reason = self.stop_reason or reason
        self.spare()
        _send_signal(-self.pid, signal.SIGKILL)

    def close(self) -> None:
        self.kill()
        self.exit.get_loop().remove_reader(self._stops)
        self.stack = self.stack or self._dump.decode(errors="replace")
        self.end_job(None)

    def was_sound(self) -> bool:
        """Whether its start has succeeded."""
        if self._answer:
            return True
        return self.ready_at is not None and time.monotonic() - self.ready_at > SOUND_SECONDS

    def fate(self) -> str:
        """How it has ended, as the end of a sentence."""
        if self.stop_reason:
            return f"was ended ({self.stop_reason})"
        code = self.exit.result()
        if code < 0:
            return f"was killed by signal {-code} ({signal.strsignal(-code)})"
        return f"exited with status {code}"

    def _read_dump(self) -> None:
        """A deep stack fills the socket, and the job is interrupted only after its last line."""
        try:
            text = self._stops.recv(MAX_STACK_LENGTH)
        except ConnectionError:  # The child has ended without reading its stop.
            text = b""
        self._dump = (self._dump + text)[:MAX_STACK_LENGTH]
        if not text:
            self.exit.get_loop().remove_reader(self._stops)

    def _after(self, seconds: float, call: Callable[[], None]) -> None:
        self._deadlines.append(asyncio.get_running_loop().call_later(seconds, call))

    def _urge(self, target: int, number: int) -> None:
        if not self._has_obeyed:  # Otherwise the signal would disturb the child's exit handlers.
            _send_signal(target, number)


def _send_signal(target: int, number: int) -> None:
    """A negative target is a process group."""
    with suppress(ProcessLookupError, PermissionError):  # macOS refuses a group of zombies.
        os.kill(target, number)


def _kill_when_closed(pipe: int, group: int) -> None:
    """When the worker dies, its pipe closes and the kernel kills the group. That needs no GIL."""
    if sys.platform == "linux":
        fcntl.fcntl(pipe, fcntl.F_SETOWN, -group)
        fcntl.fcntl(pipe, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(pipe, fcntl.F_SETFL, os.O_ASYNC)


def _spawn(for_jobs: int, for_stops: int, lifeline: int) -> subprocess.Popen[bytes]:
    """asyncio's subprocesses would depend on the application's event loop policy."""
    return subprocess.Popen(
        [sys.executable, *sys.orig_argv[1:]],
        env={**os.environ, VARIABLE: f"{for_jobs},{for_stops}"},
        cwd=_DIRECTORY,
        stdin=subprocess.DEVNULL,
        pass_fds=(for_jobs, for_stops, lifeline),
        start_new_session=True,
    )


@asynccontextmanager
async def new_child() -> AsyncIterator[Child]:
    with ExitStack() as stack:
        our_jobs, their_jobs = map(stack.enter_context, socket.socketpair())
        our_stops, their_stops = map(stack.enter_context, socket.socketpair())
        our_stops.setblocking(False)
        lifeline, held = os.pipe()
        stack.callback(os.close, lifeline)
        stack.callback(os.close, held)
        channel = await Channel.open(our_jobs)
        stack.callback(channel.close)
        with their_jobs, their_stops:
            process = _spawn(their_jobs.fileno(), their_stops.fileno(), lifeline)
        _kill_when_closed(lifeline, process.pid)
        child = Child(process, channel, our_stops)
        stack.callback(child.close)
        yield child
