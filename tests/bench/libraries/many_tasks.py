"""The worker of worker_start.mjs. It answers when its first job runs, and works until it is killed."""

import json

from queen_jobs import Jobs


def handle(payload: object) -> None:
    print("true", flush=True)


settings = json.loads(input())
jobs = Jobs(url=settings["url"])
jobs.work([jobs.task(name, retry_limit=5)(handle) for name in settings["names"]])
