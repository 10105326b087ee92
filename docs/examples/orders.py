"""An order pipeline with the queen-mq client: every valid order becomes exactly one invoice.

    python orders.py setup   creates the queue, with pauses between retries
    python orders.py place   pushes sample orders
    python orders.py bill    consumes until SIGTERM or Ctrl-C; start as many as you like

QUEEN_URL is the broker's address, and QUEEN_TOKEN an optional bearer token.
"""
import argparse
import asyncio
import os
import signal
import sys
from typing import Any

from queen import Queen

ORDERS = "shop.orders"
INVOICES = "shop.invoices"
GROUP = "billing"

Json = dict[str, Any]


async def make_invoice(order: Json) -> Json:
    """Replace this with your own work. It can run more than once for an order, but only one result is committed."""
    if order["cents"] <= 0:
        raise ValueError("the amount must be positive")
    return {"order": order["id"], "cents": order["cents"], "tax": order["cents"] // 5}


async def setup(queen: Queen) -> None:
    # A failed order is retried after 0.25, 0.5 and 1 s. Then it becomes a dead letter, and the customer's next order follows.
    retries = {"retry_limit": 3, "retry_scope": "message", "retry_delay": 250, "retry_backoff": 2}
    await queen.queue(ORDERS).config({"lease_time": 60, **retries}).create()


async def place(queen: Queen) -> None:
    for number, customer, cents in [(1, "ada", 3000), (2, "ada", -100), (3, "ada", 700), (4, "bob", 1250)]:
        order = {"id": f"order-{number}", "cents": cents}
        # The partition keeps a customer's orders in sequence. The transactionId makes a repeated push a duplicate.
        await queen.queue(ORDERS).partition(customer).push({"transactionId": order["id"], "data": order})


async def bill_order(queen: Queen, message: Json) -> bool:
    try:
        invoice = await make_invoice(message["data"])
    except Exception as error:  # The broker retries the order, then keeps it as a dead letter.
        await queen.ack(message, "failed", {"group": GROUP, "error": str(error)})
        return False
    # The ack and the invoice commit together, so no order is lost or billed twice.
    step = queen.transaction().ack(message, "completed", {"consumer_group": GROUP})
    step.queue(INVOICES).partition(message["partition"]).push({"data": invoice})
    return bool(await step.commit())


async def bill_batch(queen: Queen, batch: list[Json], stop: asyncio.Event) -> None:
    done = 0
    try:
        for message in batch:
            renewal = await queen.renew(message)  # Each order gets at least 60 s.
            if stop.is_set() or not (isinstance(renewal, dict) and renewal["success"]):
                break
            billed = await bill_order(queen, message)
            print(message["transactionId"], "billed" if billed else "failed", flush=True)
            if not billed:
                break
            done += 1
    except Exception as error:
        # commit() raises after a rollback or an outage. Whether it committed or not, the next pop starts at the first unbilled order.
        print(f"commit not confirmed: {error!r}", file=sys.stderr)
        await asyncio.sleep(1)
    if done < len(batch):
        # "retry" frees the partition at once and uses up no retry. The broker refuses it if the lease has already ended.
        await queen.ack(batch[done:], "retry", {"group": GROUP})


async def bill(queen: Queen) -> None:
    stop = asyncio.Event()

    def request_stop() -> None:
        print("stopping", file=sys.stderr)
        stop.set()

    # These replace the handlers of Queen(), which exit in the middle of a batch.
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, request_stop)

    # The poll is short and never cancelled, because an answer that is already on its way carries a lease.
    orders = queen.queue(ORDERS).group(GROUP).batch(10).partitions(1).timeout_millis(5000)
    while not stop.is_set():
        if batch := await orders.pop():
            await bill_batch(queen, batch, stop)
        else:
            await asyncio.sleep(0.5)  # pop() also returns nothing after an error, which it prints.


async def main() -> None:
    commands = {"setup": setup, "place": place, "bill": bill}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", nargs="+", choices=commands)
    names = parser.parse_args().command
    # The client itself repeats a request after 429, 5xx or a lost connection.
    async with Queen(url=os.environ.get("QUEEN_URL", "http://127.0.0.1:6632"), bearer_token=os.environ.get("QUEEN_TOKEN")) as queen:
        for name in names:
            await commands[name](queen)


if __name__ == "__main__":
    asyncio.run(main())
