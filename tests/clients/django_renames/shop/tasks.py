"""The release `old` has send and index. `unlisted` has renamed them, and `listed` says so."""
import os

from django.tasks import task

RELEASE = os.environ["RELEASE"]
SCHEDULES = {} if os.environ.get("SHARED") else {"schedules": {"leap": {"cron": "0 0 29 2 *", "args": ["all"]}}}

if RELEASE == "old":

    @task(queue_name="mail", **SCHEDULES)
    def send(to):
        return f"Sent to {to}"

    @task()
    def index():
        return "Indexed"

else:

    @task(queue_name="mail", former_names=["shop.tasks.send"] if RELEASE == "listed" else [], **SCHEDULES)
    def notify(to):
        return f"Notified {to}"

    @task()
    def reindex():
        return "Reindexed"
