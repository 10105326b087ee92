"""The opt-in binary bodies of pushes and transactions, and the request for framed pops."""
import itertools
import json
import uuid

from scenario import TOKENS, URL, VERSION_1, Scenario, data, items, pick, since_2, unique

if not VERSION_1:
    from queen.http import HttpClient
    from queen.http.push_binary import PushBatch, encode_push_binary, encode_push_frames, encode_transaction_frames

VALUES = [{"nested": [1, None]}, "žluť 👑", None, 2**70, "x" * 200_000]
ZSTD, COUNTS, IDS, FRAMES = 1, 2, 4, 8


@since_2
class ClientOptions(Scenario):
    def assert_sent(self, magic, flags):
        self.assertEqual(self.responses[-1].request.content[:5], magic + bytes([flags]))

    async def test_a_binary_push_is_stored_and_deduplicated_like_json(self):
        for compression, flags in [(False, IDS), (True, FRAMES)]:
            with self.subTest(compression=compression):
                name = unique()
                queue = self.connect(binary_push=True, push_compression=compression).queue(name).partition("ü")
                pushed = await queue.push([{"data": value, "transactionId": f"t{n}"} for n, value in enumerate(VALUES)])
                self.assert_sent(b"QPB1", flags)
                again = await queue.push([{"data": "again", "transactionId": "t1"}, {"data": "new"}])
                self.assertEqual([result["status"] for result in pushed + again], ["queued"] * 5 + ["duplicate", "queued"])
                self.assertEqual(again[0]["message_id"], pushed[1]["message_id"])
                messages = await self.take(self.queue(name), 6)
                self.assertEqual(data(messages), VALUES + ["new"])
                self.assertEqual([pick(m, "id", "transactionId", "partition", "producerSub") for m in messages],
                                 [[r["message_id"], r["transaction_id"], "ü", "python-read-write"] for r in pushed + again[1:]])
                await self.complete(messages)
                await self.assert_drained(name=name)

    async def test_buffered_binary_pushes_and_json_ones_share_a_partition(self):
        client, trace_id = self.connect(binary_push=True, push_compression=True), str(uuid.uuid4())
        await client.queue(self.name).buffer({"message_count": 20}).push(items(range(50)))
        await client.flush_all_buffers()
        self.assert_sent(b"QPB1", FRAMES)
        # The binary body has no room for a trace id, so the client sends this one as JSON.
        await client.queue(self.name).push({"data": 50, "traceId": trace_id})
        messages = await self.stored()
        self.assertEqual((data(messages), messages[-1]["traceId"]), (list(range(51)), trace_id))

    async def test_a_binary_transaction_answers_in_the_callers_order_and_commits_once(self):
        client, out = self.connect(binary_push=True, push_compression=True), unique()
        await self.queue().push({"data": "in"})
        [message] = await self.take(self.queue(), 1)

        def step():
            return (client.transaction().queue(out).push(items(VALUES)).ack(message).queue(out).push({"data": "last"})
                    .kv.incr(self.name, "steps", forever=True).timer(out).key("k").payload(0).after_ms(3_600_000).schedule())

        result = await step().commit()
        self.assert_sent(b"QTB1", 0)
        self.assertEqual([pick(r, "index", "type") for r in result["results"]],
                         [[n, kind] for n, kind in enumerate(["push"] * 5 + ["ack", "push", "kv", "timer"])])
        with self.assertRaises(Exception):
            await step().commit()
        self.assertEqual(self.responses[-1].json()["reason"], "rejected_ack")
        self.assertEqual((data(await self.stored(out)), (await client.kv.get(self.name, "steps"))["value"]), (VALUES + ["last"], 1))
        self.assertTrue(await client.timers.peek(out, "k"))
        await self.assert_drained()

    async def test_the_client_finds_the_failed_guard_of_a_binary_transaction(self):
        client, reasons = self.connect(binary_push=True, push_compression=True), []
        lock = client.lock(self.name, ttl_seconds=300).on_lost(reasons.append)
        await lock.acquire()
        await client.locks.release(self.name, token=lock.token)
        self.assertFalse(await client.transaction().guard(lock).queue(self.name).push(items("abc")).commit())
        self.assert_sent(b"QTB1", 0)
        self.assertEqual((reasons, await self.stored()), (["guard"], []))

    async def test_a_client_that_asks_for_framed_pops_gets_its_messages(self):
        await self.queue().push(items(VALUES))
        messages = await self.take(self.connect(framed_pop=True).queue(self.name), len(VALUES))
        self.assertEqual((self.responses[-1].url.params["frames"], data(messages)), ("true", VALUES))
        await self.complete(messages)
        await self.assert_drained()


@since_2
class Encoders(Scenario):
    """The client's options reach three combinations of flags. Its encoders produce the others."""

    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.http = HttpClient(base_url=URL, bearer_token=TOKENS["read-write"])
        self.addAsyncCleanup(self.http.close)

    def batches(self, name, with_ids):
        """Two partitions. An empty transaction id leaves the choice to the broker or the encoder."""
        payloads = [json.dumps(value).encode() for value in VALUES]
        return [PushBatch(name, "a", payloads[:2], ["t0", ""] if with_ids else None), PushBatch(name, "b", payloads[2:])]

    async def assert_stored(self, name, with_ids):
        messages = sorted(await self.stored(name), key=lambda message: message["partition"])
        self.assertEqual((data(messages), [m["partition"] for m in messages]), (VALUES, list("aabbb")))
        ids = [m["id"] for m in messages]
        self.assertEqual([m["transactionId"] for m in messages], ["t0", *ids[1:]] if with_ids else ids)

    async def test_every_combination_of_push_flags(self):
        sent = set()
        for form, counts, with_ids in itertools.product(["plain", "zstd", "frames"], [False, True], [False, True]):
            with self.subTest(form=form, counts=counts, with_ids=with_ids):
                name = unique()
                batches = self.batches(name, with_ids)
                body = (encode_push_frames(batches, counts=counts) if form == "frames"
                        else encode_push_binary(batches, compress=form == "zstd", counts=counts))
                sent.add(body[4])
                answer = await self.http.post("/api/v1/push", body)
                if counts:
                    self.assertEqual(pick(answer, "count", "queued", "duplicate"), [5, 5, 0])
                else:
                    self.assertEqual([pick(result, "index", "status") for result in answer], [[n, "queued"] for n in range(5)])
                await self.assert_stored(name, with_ids)
        self.assertEqual(sent, {*range((ZSTD | COUNTS | IDS) + 1), FRAMES, FRAMES | COUNTS})

    async def test_every_combination_of_transaction_flags(self):
        for counts, with_head in itertools.product([False, True], repeat=2):
            with self.subTest(counts=counts, with_head=with_head):
                source, out, head = unique(), unique(), None
                if with_head:
                    await self.queue(source).push({"data": "in"})
                    [message] = await self.take(self.queue(source), 1)
                    ack = {"type": "ack", "status": "completed", **{k: message[k] for k in ("transactionId", "partitionId", "leaseId")}}
                    head = json.dumps({"operations": [ack], "kv": [self.client.kv.op.put(out, "k", 1, forever=True)]}).encode()
                body = encode_transaction_frames(head, self.batches(out, with_ids=True), counts=counts)
                answer = await self.http.post("/api/v1/transaction", body)
                kinds = [result["type"] for result in answer["results"]]
                if counts:
                    self.assertEqual((pick(answer, "pushed", "duplicate", "acked"), kinds), ([5, 0, int(with_head)], ["kv"] * with_head))
                else:
                    self.assertEqual(kinds, ["ack"] * with_head + ["push"] * 5 + ["kv"] * with_head)
                await self.assert_stored(out, with_ids=True)
                if with_head:
                    await self.assert_drained(name=source)
