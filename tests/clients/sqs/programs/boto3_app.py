"""A producer and a worker with nothing but boto3. sqs_frameworks.test.mjs describes the commands."""
import json
import os
import sys
from urllib.error import HTTPError
from urllib.request import urlopen

from queues import sqs

url = sqs.create_queue(QueueName="plain")["QueueUrl"]

if sys.argv[1] == "send":
    for job in map(json.loads, sys.stdin):
        sqs.send_message(QueueUrl=url, MessageBody=job["text"], DelaySeconds=job["delay"])
        print("sent", flush=True)
    sys.exit()

while True:
    for message in sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20).get("Messages", []):
        try:
            urlopen(os.environ["HANDLER"], message["Body"].encode()).close()
        except HTTPError:
            sqs.change_message_visibility(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=0)
        else:
            sqs.delete_message(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])
