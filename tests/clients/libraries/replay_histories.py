"""Makes the recorded calls of Node's local queue on Python's, which must give the same results.

tests/libraries/local_queue_history.mjs records them, and checks the invariants.
"""
import json
import re
import sys
from pathlib import Path

from queen_jobs._worker.local_queue import LocalQueue


def snake_case(name):
    return re.sub("[A-Z]", r"_\g<0>", name).lower()


def renamed(fields):
    return {snake_case(name): value for name, value in fields.items()}


class Record:
    """Stands for a source or a job."""

    def __init__(self, id, fields):
        self.id = id
        vars(self).update(renamed(fields))


class Replay:
    def __init__(self, history):
        self.sources = [Record(id, fields | {"isReady": True}) for id, fields in enumerate(history["sources"])]
        self.queue = LocalQueue(self.sources, history["concurrency"])
        self.jobs = {}
        self.reservations = []

    def call(self, method, arguments):
        match [method, *arguments]:
            case ["job", id, fields]:
                self.jobs[id] = Record(id, fields | {"source": self.sources[fields["source"]]})
            case ["reserve", options, now]:
                return self.reserve(options, now)
            case ["close", id, queue]:
                self.queue.close(self.reservations[id], queue)
            case ["noteRoundTrip", ms]:
                self.queue.note_round_trip(ms)
            case ["start"]:
                job = self.queue.start()
                return job and job.id
            case ["takeOverdue", now]:
                return [job.id for job in self.queue.take_overdue(now)]
            case _:
                id, *times = arguments
                getattr(self.queue, snake_case(method))(self.jobs[id], *times)
        return None

    def reserve(self, options, now):
        reservation = self.queue.reserve(now, **renamed(options))
        if not reservation:
            return None
        self.reservations.append(reservation)
        return [[source.id, jobs] for source, jobs in reservation.entries.items()]


def main():
    calls = 0
    for seed, history in enumerate(json.loads(Path(sys.argv[1]).read_text()), start=1):
        replay = Replay(history)
        for method, arguments, expected in history["calls"]:
            result = replay.call(method, arguments)
            assert result == expected, f"seed {seed}: {method}{arguments} gave {result}, not {expected}"
            calls += 1
    print(calls)


main()
