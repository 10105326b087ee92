"""Runs a worker's command, and reads the events that its jobs print."""
import subprocess
import sys
from pathlib import Path

from case import PATIENCE_SECONDS, until


class Command:
    def __init__(self, add_cleanup, log, *args, **options):
        self._log = Path(log)
        with self._log.open("a") as output:
            self.process = subprocess.Popen([sys.executable, *args], stdout=output, stderr=output, start_new_session=True, **options)
        add_cleanup(self.process.wait)
        add_cleanup(self.process.kill)

    def output(self):
        return self._log.read_text()

    def events(self, *start):
        """The other words of each line that starts with these."""
        return [words[len(start):] for words in map(str.split, self.output().splitlines()) if tuple(words[:len(start)]) == start]

    def event(self, *start):
        try:
            until(lambda: self.events(*start))
        except AssertionError:
            raise AssertionError(f"no {start} in:\n{self.output()}") from None
        return self.events(*start)[0]

    def status(self):
        return self.process.wait(PATIENCE_SECONDS)
