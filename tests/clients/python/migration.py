"""A program for Queen MQ that sets no option. Prints what it saw as JSON; migration.test.mjs judges that."""
import asyncio
import json
import sys
import time

import queen


async def first_delivery(client):
    """What a new group receives of a message from before its first pop and one from after it."""
    await client.queue("events").create()
    await client.queue("events").push({"data": "before"})

    async def pop():
        return [message["data"] for message in await client.queue("events").group("audit").wait(False).pop()]

    received = await pop()
    await client.queue("events").push({"data": "after"})
    return received + await pop()


async def retries(client):
    """The seconds between the attempts of a message that fails twice."""
    await client.queue("orders").create()
    await client.queue("orders").push({"data": "order"})
    attempts, stop = [], asyncio.Event()

    async def handle(_message):
        attempts.append(time.monotonic())
        if len(attempts) <= 2:
            raise ConnectionError("the database is down")
        stop.set()

    await client.queue("orders").each().consume(handle, signal=stop)
    return [later - earlier for earlier, later in zip(attempts, attempts[1:])]


async def main(url):
    client = queen.Queen(url)
    try:
        print(json.dumps({"received": await first_delivery(client), "pauses": await retries(client)}))
    finally:
        await client.close()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
