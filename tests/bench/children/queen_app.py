"""An empty task of Queen. As a program, it adds the backlog."""

import os

from queen_jobs import Jobs
from tally import NUMBERS, ended

BATCH = 5000

jobs = Jobs()


@jobs.task(os.environ["BENCH_QUEUE"])
def mark(number: int) -> None:
    ended[number] = 1


if __name__ == "__main__":
    for first in NUMBERS[::BATCH]:
        mark.add_many([{"payload": number} for number in NUMBERS[first:][:BATCH]])
