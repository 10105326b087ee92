"""A job's life, and calls with rules across fields, through the client of openapi-python-client. It must pass mypy and run."""
import os

from queen_api import Client, models
from queen_api.api.jobs import cancel_job, get_job, report_job_progress
from queen_api.api.keyvalue_and_locks import put_key
from queen_api.api.messaging import ack, commit_transaction, pop, push
from queen_api.api.queues import configure_queue
from queen_api.api.schedules import put_schedule

client = Client(os.environ["QUEEN_URL"])
QUEUE = "python"


def read(id: str, wait: bool = False) -> models.Job:
    job = get_job.sync(QUEUE, id, client=client, wait=wait)
    assert isinstance(job, models.Job), job
    return job


options = models.QueueOptions.from_dict({"profile": "jobs"})
configured = configure_queue.sync(client=client, body=models.ConfigureQueueBody(queue=QUEUE, options=options))
assert isinstance(configured, models.ConfigureQueueResponse200), configured
pushed = push.sync(client=client, body=models.PushBody(items=[
    models.PushItem(queue=QUEUE, transaction_id="now", payload={"to": "ada"}),
    models.PushItem(queue=QUEUE, transaction_id="later", payload=1, delay_seconds=3600)]))
assert isinstance(pushed, list) and [result.status.value for result in pushed] == ["queued", "queued"], pushed
batch = pop.sync(QUEUE, client=client, wait=True)
assert isinstance(batch, models.Batch), batch
[message] = batch.messages
assert message.data == {"to": "ada"} and message.lease_id, message
lease = str(message.lease_id)
report_job_progress.sync(QUEUE, "now", client=client, body=models.ReportJobProgressBody(lease_id=lease, progress=40))
assert read("now").progress == 40
ack.sync(client=client, body=models.AckBody(transaction_id="now", partition_id=message.partition_id, lease_id=lease, result={"sent": True}))
done = read("now", wait=True)
assert (done.state, done.result) == (models.JobState.COMPLETED, {"sent": True}), done
cancel_job.sync(QUEUE, "later", client=client)
assert read("later").state == models.JobState.CANCELLED

count = models.KvOperation(op=models.KvOperationOp.INCR, ns=QUEUE, key="count", delta=1, ttl_seconds=60)
transaction = models.CommitTransactionBody.from_dict({
    "operations": [{"type": "push", "queue": QUEUE, "payload": {}}], "kv": [count.to_dict()]})
committed = commit_transaction.sync(client=client, body=transaction)
assert isinstance(committed, models.CommitTransactionResponse200) and committed.success, committed
stored = put_key.sync(QUEUE, "a", client=client, body=models.PutKeyBody(value=1, ttl_seconds=60))
assert isinstance(stored, models.KvResult), stored
schedule = put_schedule.sync(QUEUE, "nightly", client=client, body=models.ScheduleDefinition(cron="0 2 * * *", payload={}))
assert isinstance(schedule, models.Schedule), schedule
