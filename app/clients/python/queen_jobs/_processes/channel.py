"""The two sockets between the worker and one of its child processes.

A message is its length and a dict in the format of marshal, which costs far less than JSON.

On the first socket, the child sends `ready`, gets a `job`, and sends the `outcome`. It then sends
`ready` again, or `spent` if it has reached a limit. That goes into the outcome's message, unless
the child must report a failure first. A job that was told to stop ends with `stopped` alone.
The first `ready` also has `max_jobs`, and the `queues` of the code that this child has loaded.

The second socket carries one `stop`, which a thread of the child waits for. That thread sends the
job's `stack`, and `flushed` when the job's span is sent. Both go over the first socket, because
faulthandler writes plain text to the second.
"""

import asyncio
import marshal
import signal
import socket
import struct
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any, cast

VARIABLE = "QUEEN_JOBS_CHANNEL"  # Marks a child, and names its ends of the sockets.

# Raises JobCancelled in a child that has got a `stop`. Applications rarely use a real-time signal.
INTERRUPT: int = signal.SIGRTMIN + 9 if sys.platform == "linux" else signal.SIGUSR2

_LENGTH = struct.Struct("Q")

Message = dict[str, Any]


def encode(**message: object) -> bytes:
    body = marshal.dumps(message)
    return _LENGTH.pack(len(body)) + body


class Channel(asyncio.Protocol):
    """The worker's end. A stream would cost each job another turn of the loop."""

    _transport: asyncio.Transport

    def __init__(self) -> None:
        self.on_message: Callable[[Message], None] = lambda message: None
        self.closed = asyncio.Event()  # By either end.
        self._unread = bytearray()

    @classmethod
    async def open(cls, end: socket.socket) -> Channel:
        _, channel = await asyncio.get_running_loop().create_connection(cls, sock=end)
        return channel

    def send(self, **message: object) -> None:
        if not self._transport.is_closing():
            self._transport.write(encode(**message))

    def close(self) -> None:
        self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)

    def data_received(self, data: bytes) -> None:
        self._unread += data
        while len(self._unread) >= _LENGTH.size:
            [length] = _LENGTH.unpack_from(self._unread)
            end = _LENGTH.size + length
            if len(self._unread) < end:
                return
            message = marshal.loads(self._unread[_LENGTH.size : end])
            del self._unread[:end]
            self.on_message(message)

    def connection_lost(self, error: Exception | None) -> None:
        self.closed.set()


class BlockingChannel:
    """The child's end. Any thread may send."""

    def __init__(self, descriptor: int) -> None:
        self.descriptor = descriptor
        self._socket = socket.socket(fileno=descriptor)
        self._socket.set_inheritable(False)
        self._socket.setblocking(True)  # The application may have set a default timeout.
        self._reader = self._socket.makefile("rb")
        self._sending = threading.Lock()

    def watch(self, loop: asyncio.AbstractEventLoop, on_readable: Callable[[], None]) -> None:
        loop.add_reader(self.descriptor, on_readable)
        self._socket.setblocking(True)  # uvloop makes what it watches non-blocking.

    def send(self, **message: object) -> None:
        with self._sending, suppress(OSError):  # Either end is closed.
            self._socket.sendall(encode(**message))

    def receive(self) -> Message | None:
        """Returns None once the worker's end is closed."""
        try:
            [length] = _LENGTH.unpack(self._reader.read(_LENGTH.size))
            return cast(Message, marshal.loads(self._reader.read(length)))
        except ConnectionError, EOFError, struct.error:
            return None

    def close(self) -> None:
        self._reader.close()
        self._socket.close()
