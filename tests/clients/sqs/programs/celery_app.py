"""Tasks for `celery worker`, and their producer. sqs_frameworks.test.mjs describes the commands."""
import json
import os
import sys
from urllib.error import HTTPError
from urllib.request import urlopen

from celery import Celery
from celery.exceptions import Reject

app = Celery("shop")
app.config_from_object("celeryconfig")


@app.task(name="usual", autoretry_for=[HTTPError], default_retry_delay=1)
def usual(text):
    urlopen(os.environ["HANDLER"], text.encode()).close()


# By default Celery deletes a message before its task runs, so no broker could deliver it again.
@app.task(name="late", acks_late=True)
def late(text):
    try:
        urlopen(os.environ["HANDLER"], text.encode()).close()
    except HTTPError as error:
        raise Reject(str(error), requeue=False)


if __name__ == "__main__":
    for job in map(json.loads, sys.stdin):
        try:
            (late if job.get("late") else usual).apply_async([job["text"]], countdown=job["delay"] or None)
            print("sent", flush=True)
        except Exception as error:
            print(repr(error), flush=True)
