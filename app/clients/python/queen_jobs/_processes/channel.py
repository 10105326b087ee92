"""The socket between the worker and one of its child processes. Each message is a line of JSON.

The child sends `ready`, gets a `job`, and sends the `outcome`. After `on_error`, it sends `ready`
again. If a `stop` or a refused progress report has ended the job, it sends only `stopped`.
"""

import asyncio
import json
import socket
import sys
from typing import Any

VARIABLE = "QUEEN_JOBS_CHANNEL"  # Marks a child, and names its end of the socket.


class Channel:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    @classmethod
    async def open(cls, end: socket.socket) -> "Channel":
        end.set_inheritable(False)
        reader, writer = await asyncio.open_connection(sock=end, limit=sys.maxsize)
        return cls(reader, writer)

    def send(self, **message: object) -> None:
        if not self._writer.is_closing():
            self._writer.write(json.dumps(message).encode() + b"\n")

    async def receive(self) -> dict[str, Any] | None:
        """Returns None once either end is closed."""
        try:
            line = await self._reader.readline()
        except OSError:
            return None
        return json.loads(line) if line.endswith(b"\n") else None

    def close(self) -> None:
        self._writer.transport.abort()
