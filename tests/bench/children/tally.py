"""A file in which the jobs of all processes mark their end, each in a byte of its own."""

import mmap
import os

with open(os.environ["BENCH_TALLY"], "r+b") as file:
    ended = mmap.mmap(file.fileno(), 0)

NUMBERS = range(len(ended))
