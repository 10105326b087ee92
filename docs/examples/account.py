"""An account whose balance is the sum of its events, over plain HTTP, for Python 3.15 or later. See ../recipes/snapshots.md.

    python3 account.py show ACCOUNT          prints the balance
    python3 account.py book ACCOUNT CENTS    appends a deposit, or a withdrawal if CENTS is negative
    python3 account.py snapshot ACCOUNT      saves the balance, and deletes the events that it covers

QUEEN_URL is the broker's address, and QUEEN_TOKEN an optional bearer token.
"""
import json
import os
import random
import re
import sys
import time
import uuid
from http.client import HTTPException
from typing import Any, TypedDict
from urllib.error import HTTPError
from urllib.request import Request, urlopen

URL = os.environ.get("QUEEN_URL", "http://127.0.0.1:6632")
TOKEN = os.environ.get("QUEEN_TOKEN")
QUEUE = "ledger"
SNAPSHOTS = "ledger-snapshots"  # a namespace of the key/value store
PAGE_SIZE = 500
REQUEST_ATTEMPTS = 5
CONFLICT_ATTEMPTS = 20


class State(TypedDict):
    """The balance after all events before nextOffset. A snapshot is a stored State."""

    balance: int
    nextOffset: int
    partitionId: str | None
    previousTs: str | None  # the time of the last of those events


class AccountError(Exception):
    pass


NEW_ACCOUNT = State(balance=0, nextOffset=0, partitionId=None, previousTs=None)


def send(path: str, body: object) -> tuple[int, str, str]:
    """Returns the status, the text and Retry-After. The status is 0 without an answer."""
    headers = {"Content-Type": "application/json"}
    if TOKEN:
        headers["Authorization"] = f"Bearer {TOKEN}"
    try:
        try:
            reply = urlopen(Request(f"{URL}/api/v1/{path}", json.dumps(body).encode(), headers), timeout=60)
        except HTTPError as error_reply:
            reply = error_reply
        with reply:
            return reply.status, reply.read().decode(), reply.headers.get("Retry-After", "")
    except (OSError, HTTPException) as error:
        return 0, str(error), ""


def post(path: str, body: object) -> tuple[bool, Any]:
    """Returns whether the status was 409, and the answer.

    Repeats the request after 429, 5xx or a lost connection, which is safe for each call of this program.
    """
    for attempt in range(1, REQUEST_ATTEMPTS + 1):
        status, text, retry_after = send(path, body)
        if status in (200, 201, 409):
            return status == 409, json.loads(text)
        is_temporary = status in (0, 429) or status >= 500
        if not is_temporary or attempt == REQUEST_ATTEMPTS:
            break
        time.sleep(int(retry_after) if retry_after.isdigit() else 2**attempt / 8)
    raise AccountError(f"{path}: {status} {text}")


def catch_up(account: str, state: State) -> State | None:
    """Applies the events after a state, page by page.

    Returns None if some of those events are deleted, or a restore has lost some of the state's.
    """
    while True:
        previous_ts = state.get("previousTs")
        place = {"offset": state["nextOffset"], "partitionId": state["partitionId"], "previousTs": previous_ts}
        entry = {"queue": QUEUE, "partition": account, "limit": PAGE_SIZE, **place}
        _, answer = post("fetch", {"entries": [entry]})
        page = answer["entries"][0]
        error = page.get("error")
        if error == "UNKNOWN_TOPIC_OR_PARTITION":
            return NEW_ACCOUNT  # the first push creates the queue
        if error in ("OFFSET_OUT_OF_RANGE", "HISTORY_CHANGED"):
            return None
        if error == "PARTITION_REPLACED":
            state = NEW_ACCOUNT  # the account was erased, and its offsets start again
            continue
        if error:
            raise AccountError(f"fetch: {error}")

        balance = state["balance"] + sum(record["payload"]["cents"] for record in page["records"])
        if page["records"]:
            previous_ts = page["records"][-1]["ts"]
        state = State(
            balance=balance, nextOffset=page["nextOffset"], partitionId=page["partitionId"], previousTs=previous_ts
        )
        if not page["hasMore"]:
            return state


def load(account: str) -> tuple[State, int]:
    """Reads the snapshot and the events after it. Also returns the snapshot's version, or 0 without one.

    If another writer truncates meanwhile, it has saved a newer snapshot to start from.
    """
    for _attempt in range(CONFLICT_ATTEMPTS):
        _, answer = post("kv", [{"op": "get", "ns": SNAPSHOTS, "key": account}])
        snapshot = answer["results"][0]
        state = catch_up(account, snapshot["value"] if snapshot["found"] else NEW_ACCOUNT)
        if state:
            return state, snapshot["version"] if snapshot["found"] else 0
    raise AccountError("events are missing, and no snapshot covers them")


def book(account: str, cents: int) -> int:
    """Appends an event only to the history that it was decided on, and returns the new balance.

    After a conflict, it loads and decides again.
    """
    transaction_id = str(uuid.uuid4())  # makes the repeat of a stored push a duplicate
    for attempt in range(CONFLICT_ATTEMPTS):
        state, _ = load(account)
        if state["balance"] + cents < 0:
            raise AccountError(f"the balance is only {state['balance']}")

        item = {"queue": QUEUE, "partition": account, "transactionId": transaction_id, "payload": {"cents": cents}}
        condition = {
            "expectedOffset": state["nextOffset"],
            "partitionId": state["partitionId"],
            "previousTs": state["previousTs"],
        }
        conflict, answer = post("push", {"items": [{**item, **condition}]})
        if not conflict:
            if answer[0]["status"] not in ("queued", "duplicate"):
                raise AccountError(f"push: {json.dumps(answer)}")
            return state["balance"] + cents
        time.sleep(random.random() * 0.02 * (attempt + 1))  # so that rivals do not meet again
    raise AccountError("other writers keep changing the account")


def save_snapshot(account: str) -> str:
    """Saves a snapshot, and only then deletes the events that it covers. Returns what was done."""
    for _attempt in range(CONFLICT_ATTEMPTS):
        state, version = load(account)
        if state["nextOffset"] == 0:
            return "no events"

        # Without expect, a slow writer could replace a newer snapshot whose events are gone.
        put = {"op": "put", "ns": SNAPSHOTS, "key": account, "value": state, "forever": True, "expect": version}
        _, answer = post("kv", [put])
        if not answer["results"][0]["applied"]:
            continue

        cut = {"partition": account, "beforeOffset": state["nextOffset"], "partitionId": state["partitionId"]}
        conflict, answer = post(f"queues/{QUEUE}/truncate", cut)
        outcome = f"not truncated: {answer['error']}" if conflict else "truncated"
        return f"snapshot at offset {state['nextOffset']}, {outcome}"
    raise AccountError("other writers keep changing the snapshot")


def main(args: list[str]) -> str:
    match args:
        case ["show", account]:
            state, _ = load(account)
            return f"balance {state['balance']}"
        case ["book", account, cents] if re.fullmatch(r"-?\d{1,15}", cents):
            return f"balance {book(account, int(cents))}"
        case ["snapshot", account]:
            return save_snapshot(account)
    raise AccountError("usage: account.py show ACCOUNT | book ACCOUNT CENTS | snapshot ACCOUNT")


if __name__ == "__main__":
    try:
        print(main(sys.argv[1:]))
    except AccountError as failure:
        sys.exit(str(failure))
