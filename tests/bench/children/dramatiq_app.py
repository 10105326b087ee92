"""An empty actor of Dramatiq. As a program, it adds the backlog."""

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from tally import NUMBERS, ended
from valkey_server import URL, filling

dramatiq.set_broker(RedisBroker(url=URL))


@dramatiq.actor
def mark(number: int) -> None:
    ended[number] = 1


if __name__ == "__main__":
    with filling():
        for number in NUMBERS:
            mark.send(number)
