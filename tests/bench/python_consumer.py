"""Consumes with Queen MQ's client. Prints a line when it starts, then each payload with the time of its arrival."""
import argparse
import asyncio
import json
import time
from typing import Any, Union

from queen import Queen

Message = dict[str, Any]


async def handle(received: Union[Message, list[Message]]) -> None:
    now_ms = 1000 * time.monotonic()
    for message in received if isinstance(received, list) else [received]:
        print(json.dumps([message["data"], now_ms]), flush=True)


async def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("url", "queue", "group"):
        parser.add_argument(name)
    parser.add_argument("consumers", type=int)
    parser.add_argument("sizes", choices=["defaults", "single"])
    args = parser.parse_args()
    async with Queen(url=args.url) as queen:
        source = queen.queue(args.queue).group(args.group).concurrency(args.consumers)
        if args.sizes == "single":
            source = source.batch(1).partitions(1)
        print("started", flush=True)
        await source.consume(handle)


if __name__ == "__main__":
    asyncio.run(main())
