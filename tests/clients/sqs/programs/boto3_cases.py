"""What boto3 sees of FIFO queues, batches, attributes, tags and errors. TOKENS has a token for each role."""
import hashlib
import json
import os
import struct
import unittest

import boto3
from botocore.exceptions import ClientError

from queues import sqs

ENDPOINT = os.environ["AWS_ENDPOINT_URL"]
TOKENS = json.loads(os.environ["TOKENS"])
AWKWARD = ' <a href="b">&amp;\r\n\té \U0001f41d '
errors = sqs.exceptions


def client_with(token):
    return boto3.client("sqs", endpoint_url=ENDPOINT, aws_access_key_id="queen", aws_secret_access_key="queen", aws_session_token=token)


def receive(url, count, **more):
    messages = []
    while len(messages) < count:
        messages += sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=min(10, count - len(messages)), WaitTimeSeconds=20, **more)[
            "Messages"]
    return messages


def entries(messages, **more):
    return [{"Id": str(i), "ReceiptHandle": message["ReceiptHandle"], **more} for i, message in enumerate(messages)]


def bodies(messages):
    return sorted(message["Body"] for message in messages)


def digest_of(attributes):
    def sized(data):
        return struct.pack(">I", len(data)) + data

    digest = hashlib.md5()
    for name, value in sorted(attributes.items()):
        digest.update(sized(name.encode()) + sized(value["DataType"].encode()))
        digest.update(b"\2" + sized(value["BinaryValue"]) if "BinaryValue" in value else b"\1" + sized(value["StringValue"].encode()))
    return digest.hexdigest()


class Cases(unittest.TestCase):
    def queue(self, suffix="", **attributes):
        return sqs.create_queue(QueueName=self._testMethodName + suffix, Attributes={"VisibilityTimeout": "3600", **attributes})["QueueUrl"]

    def assert_counts(self, url, *expected):
        names = ["ApproximateNumberOfMessages" + end for end in ("", "NotVisible", "Delayed")]
        found = sqs.get_queue_attributes(QueueUrl=url, AttributeNames=names)["Attributes"]
        self.assertEqual(tuple(int(found[name]) for name in names), expected)

    def assert_refused(self, code, call, **arguments):
        with self.assertRaises(ClientError) as caught:
            call(**arguments)
        self.assertEqual(caught.exception.response["Error"]["Code"], code)

    def test_urls(self):
        urls = [self.queue(f"-{i}") for i in range(3)]
        self.assertEqual(urls[0], f"{ENDPOINT}/000000000000/test_urls-0")
        self.assertEqual(sqs.get_queue_url(QueueName="test_urls-1")["QueueUrl"], urls[1])
        pages = sqs.get_paginator("list_queues").paginate(QueueNamePrefix="test_urls", PaginationConfig={"PageSize": 2})
        self.assertEqual([page["QueueUrls"] for page in pages], [urls[:2], urls[2:]])

    def test_resource(self):
        self.queue()
        queue = boto3.resource("sqs", endpoint_url=ENDPOINT).get_queue_by_name(QueueName="test_resource")
        self.assertEqual(queue.attributes["VisibilityTimeout"], "3600")
        queue.send_message(MessageBody='{"n": 1.50}')
        [message] = queue.receive_messages(WaitTimeSeconds=20)
        self.assertEqual(message.body, '{"n": 1.50}')
        message.delete()
        self.assert_counts(queue.url, 0, 0, 0)

    def test_fifo(self):
        url = self.queue(".fifo", FifoQueue="true", ContentBasedDeduplication="true")
        sent = [sqs.send_message(QueueUrl=url, MessageBody=body, MessageGroupId=body[0]) for body in ["a0", "b0", "a1", "a0", "b1"]]
        self.assertEqual(sent[3]["MessageId"], sent[0]["MessageId"])
        self.assertLess(int(sent[0]["SequenceNumber"]), int(sent[2]["SequenceNumber"]))
        for turn in "01":
            messages = receive(url, 2, MessageSystemAttributeNames=["All"])
            self.assertEqual(bodies(messages), ["a" + turn, "b" + turn])
            self.assertEqual(sorted(message["Attributes"]["MessageGroupId"] for message in messages), ["a", "b"])
            self.assertNotIn("Messages", sqs.receive_message(QueueUrl=url))
            self.assertEqual(len(sqs.delete_message_batch(QueueUrl=url, Entries=entries(messages))["Successful"]), 2)
        self.assert_counts(url, 0, 0, 0)

    def test_batches(self):
        url = self.queue()
        batch = [{"Id": str(i), "MessageBody": str(i), "DelaySeconds": {8: 900, 9: 901}.get(i, 0)} for i in range(10)]
        sent = sqs.send_message_batch(QueueUrl=url, Entries=batch)
        self.assertEqual([(entry["Id"], entry["Code"], entry["SenderFault"]) for entry in sent["Failed"]],
                         [("9", "InvalidParameterValue", True)])
        self.assert_counts(url, 8, 0, 1)
        messages = receive(url, 8)
        self.assertEqual({m["Body"]: m["MessageId"] for m in messages}, {e["Id"]: e["MessageId"] for e in sent["Successful"][:8]})
        sqs.change_message_visibility_batch(QueueUrl=url, Entries=entries(messages[2:5], VisibilityTimeout=0))
        again = receive(url, 3, MessageSystemAttributeNames=["ApproximateReceiveCount"])
        self.assertEqual(bodies(again), bodies(messages[2:5]))
        self.assertEqual([message["Attributes"]["ApproximateReceiveCount"] for message in again], ["2"] * 3)
        deleted = sqs.delete_message_batch(QueueUrl=url, Entries=entries([*messages[5:], *again, *messages[:2], {"ReceiptHandle": "?"}]))
        self.assertEqual([(entry["Id"], entry["Code"]) for entry in deleted["Failed"]], [("8", "ReceiptHandleIsInvalid")])
        self.assert_counts(url, 0, 0, 1)
        sqs.purge_queue(QueueUrl=url)
        self.assert_counts(url, 0, 0, 0)

    def test_attributes(self):
        url = self.queue()
        small = {
            "plain": {"DataType": "String", "StringValue": "text"},
            "Mixed.Case": {"DataType": "String.html", "StringValue": AWKWARD},
            "count": {"DataType": "Number.int", "StringValue": "12"},
            "bytes": {"DataType": "Binary", "BinaryValue": bytes(range(256))},
        }
        for attributes in small, {**small, "large": {"DataType": "String", "StringValue": "x" * 20000}}:
            sent = sqs.send_message(QueueUrl=url, MessageBody=AWKWARD, MessageAttributes=attributes)
            [message] = receive(url, 1, MessageAttributeNames=["All"])
            self.assertEqual((message["Body"], message["MessageAttributes"]), (AWKWARD, attributes))
            self.assertEqual({sent["MD5OfMessageBody"], message["MD5OfBody"]}, {hashlib.md5(AWKWARD.encode()).hexdigest()})
            self.assertEqual({sent["MD5OfMessageAttributes"], message["MD5OfMessageAttributes"]}, {digest_of(attributes)})

    def test_tags(self):
        url = sqs.create_queue(QueueName="tagged", tags={"team": "shop", "old": "1"})["QueueUrl"]
        sqs.tag_queue(QueueUrl=url, Tags={"Cost center": "é 7"})
        sqs.untag_queue(QueueUrl=url, TagKeys=["old"])
        self.assertEqual(sqs.list_queue_tags(QueueUrl=url)["Tags"], {"team": "shop", "Cost center": "é 7"})

    def test_errors(self):
        url = self.queue()
        entry = {"Id": "a", "MessageBody": "x"}
        for error, call, arguments in [
            (errors.QueueDoesNotExist, sqs.get_queue_url, {"QueueName": "missing"}),
            (errors.QueueDoesNotExist, sqs.receive_message, {"QueueUrl": url + "-missing"}),
            (errors.QueueNameExists, sqs.create_queue, {"QueueName": "test_errors", "Attributes": {"VisibilityTimeout": "1"}}),
            (errors.InvalidAttributeName, sqs.set_queue_attributes, {"QueueUrl": url, "Attributes": {"Colour": "red"}}),
            (errors.InvalidAttributeValue, sqs.set_queue_attributes, {"QueueUrl": url, "Attributes": {"DelaySeconds": "901"}}),
            (errors.InvalidMessageContents, sqs.send_message, {"QueueUrl": url, "MessageBody": "\0"}),
            (errors.EmptyBatchRequest, sqs.send_message_batch, {"QueueUrl": url, "Entries": []}),
            (errors.BatchEntryIdsNotDistinct, sqs.send_message_batch, {"QueueUrl": url, "Entries": [entry] * 2}),
            (errors.InvalidBatchEntryId, sqs.send_message_batch, {"QueueUrl": url, "Entries": [{**entry, "Id": "a b"}]}),
            (errors.TooManyEntriesInBatchRequest, sqs.send_message_batch,
             {"QueueUrl": url, "Entries": [{**entry, "Id": str(i)} for i in range(11)]}),
            (errors.BatchRequestTooLong, sqs.send_message_batch,
             {"QueueUrl": url, "Entries": [{"Id": name, "MessageBody": "x" * 600000} for name in "ab"]}),
            (errors.ReceiptHandleIsInvalid, sqs.delete_message, {"QueueUrl": url, "ReceiptHandle": "?"}),
            (errors.UnsupportedOperation, sqs.remove_permission, {"QueueUrl": url, "Label": "a"}),
        ]:
            with self.subTest(error.__name__):
                self.assertRaises(error, call, **arguments)
        self.assert_counts(url, 0, 0, 0)
        sqs.delete_queue(QueueUrl=url)
        self.assertRaises(errors.QueueDoesNotExist, sqs.get_queue_url, QueueName="test_errors")

    def test_tokens(self):
        url = self.queue()
        producer = client_with(TOKENS["write-only"])
        producer.send_message(QueueUrl=producer.get_queue_url(QueueName="test_tokens")["QueueUrl"], MessageBody="x")
        self.assert_refused("AccessDenied", producer.receive_message, QueueUrl=url)
        for token in None, "not-a-token":
            self.assert_refused("InvalidClientTokenId", client_with(token).receive_message, QueueUrl=url)
        self.assert_counts(url, 1, 0, 0)


unittest.main()
