"""An empty task of Celery. As a program, it adds the backlog."""

from celery import Celery
from tally import NUMBERS, ended
from valkey_server import URL, filling

app = Celery(broker=URL)


@app.task(name="mark", ignore_result=True)
def mark(number: int) -> None:
    ended[number] = 1


if __name__ == "__main__":
    with filling():
        for number in NUMBERS:
            mark.delay(number)
