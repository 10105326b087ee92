"""An empty task of Celery. As a program, it adds the backlog."""

from celery import Celery
from tally import NUMBERS, ended
from valkey_server import URL, filling

app = Celery(broker=URL)


# Like the others, it acks a job after its end.
@app.task(name="mark", acks_late=True, ignore_result=True)
def mark(number: int) -> None:
    ended[number] = 1


if __name__ == "__main__":
    with filling():
        for number in NUMBERS:
            mark.delay(number)
