"""The benchmark's own Valkey, which Dramatiq and Celery use in turn."""

import os
from collections.abc import Iterator
from contextlib import contextmanager

from redis import Redis

URL = f"redis://127.0.0.1:{os.environ['BENCH_VALKEY_PORT']}"


@contextmanager
def filling() -> Iterator[None]:
    """Empties the server. The adds of a backlog are not measured, so they skip the fsync."""
    server = Redis.from_url(URL)
    server.flushall()
    server.config_set("appendfsync", "no")
    yield
    server.config_set("appendfsync", "always")
