"""Tasks that workers import through the views, and that the tests import before those."""
import os

import shop.dotted  # noqa: F401
from django.tasks import task


@task
def process_id():
    return os.getpid()


def with_long_path(last_letter):
    def function():
        return last_letter

    function.__qualname__ = "ü" * 300 + last_letter
    return task(function)


long_a = with_long_path("a")
long_b = with_long_path("b")
