"""The two sockets between the worker and one of its child processes. A message is a line of JSON.

On the first socket, the child sends `ready`, gets a `job`, and sends the `outcome`. It then sends
`ready` again, or `spent` if it has reached a limit. That goes into the outcome's message, unless
the child must report a failure first. A job that was told to stop ends with `stopped` alone.

The second socket carries one `stop`, which a thread of the child waits for. That thread sends the
job's `stack`, and `flushed` when the job's span is sent. Both go over the first socket, because
faulthandler writes plain text to the second.
"""

import asyncio
import json
import signal
import socket
import sys
import threading
from contextlib import suppress
from typing import Any

VARIABLE = "QUEEN_JOBS_CHANNEL"  # Marks a child, and names its ends of the sockets.

# Raises JobCancelled in a child that has got a `stop`. Applications rarely use a real-time signal.
INTERRUPT: int = signal.SIGRTMIN + 9 if sys.platform == "linux" else signal.SIGUSR2

Message = dict[str, Any]


def encode(**message: object) -> bytes:
    return json.dumps(message).encode() + b"\n"


def _decode(line: bytes) -> Message | None:
    return json.loads(line.decode()) if line.endswith(b"\n") else None


class Channel:
    """The worker's end."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    @classmethod
    async def open(cls, end: socket.socket) -> "Channel":
        reader, writer = await asyncio.open_connection(sock=end, limit=sys.maxsize)
        return cls(reader, writer)

    def send(self, **message: object) -> None:
        if not self._writer.is_closing():
            self._writer.write(encode(**message))

    async def receive(self) -> Message | None:
        """Returns None once either end is closed."""
        try:
            return _decode(await self._reader.readline())
        except OSError:
            return None

    def close(self) -> None:
        self._writer.transport.abort()


class BlockingChannel:
    """The child's end. Any thread may send."""

    def __init__(self, descriptor: int) -> None:
        self.descriptor = descriptor
        self._socket = socket.socket(fileno=descriptor)
        self._socket.set_inheritable(False)
        self._socket.setblocking(True)  # The application may have set a default timeout.
        self._lines = self._socket.makefile("rb")
        self._sending = threading.Lock()

    def send(self, **message: object) -> None:
        with self._sending, suppress(OSError):  # Either end is closed.
            self._socket.sendall(encode(**message))

    def receive(self) -> Message | None:
        """Returns None once the worker's end is closed."""
        try:
            return _decode(self._lines.readline())
        except ConnectionError:
            return None

    def close(self) -> None:
        self._lines.close()
        self._socket.close()
