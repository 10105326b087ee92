// The move of a message to its SQS dead-letter queue, on two hosts and with lost connections.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { blocked, hold } from '../../lib/hold.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { countJobRows, makeJobsDue } from '../../lib/internals/job_rows.mjs';
import { lockQueueSql } from '../../lib/internals/log_locks.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { purgeHashes } from '../../lib/internals/txns.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { ackMixed } from '../../lib/mixed_acks.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { Sqs, useSqs } from '../../lib/sqs.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';

const env = { QUEEN_SQS: 'true', QUEEN_FALLBACK_POLL_MS: '60000' };
const arn = ({ name }) => `arn:aws:sqs:us-east-1:000000000000:${name}`;
const policy = (target, maxReceiveCount = 1) => ({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: arn(target), maxReceiveCount }) });

/* The messages are visible again at once. */
const receive = async (sqs, { QueueUrl }, rest) => (await sqs.ok('ReceiveMessage',
    { QueueUrl, MaxNumberOfMessages: 10, VisibilityTimeout: 0, AttributeNames: ['All'], MessageAttributeNames: ['All'], ...rest })).Messages ?? [];
const ids = (messages) => messages.map((m) => m.MessageId);

describe('redrive', () => {
    const c = useSqs({ env: { ...env, QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    const far = useFarHost(c, { workers: 1, env: { ...env, JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
    const farAs = async (claims) => new Sqs(far.queen, { token: await sign({ role: 'read-write', exp: 4e9, ...claims }) });
    before(async () => {
        far.sqs = await farAs({ sub: 'receiver' });
    });
    const stored = (queue) => appendedCount(c.instance, queue.name);
    const merge = (queue, options) => c.queen.configure(queue.name, options, { mode: 'merge' });

    async function pair(fifo, maxReceiveCount) {
        const kind = fifo ? { FifoQueue: 'true' } : {}, target = await c.sqs.create(kind), source = await c.sqs.create({ ...kind, ...policy(target, maxReceiveCount) });
        const send = async (rest, sqs = c.sqs) => (await sqs.ok('SendMessage',
            { QueueUrl: source.QueueUrl, MessageBody: 'body', ...fifo && { MessageGroupId: 'g', MessageDeduplicationId: unique() }, ...rest })).MessageId;
        /* Sends a message that the next receive moves. */
        const spoil = async (rest) => {
            const id = await send(rest);
            assert.deepEqual(ids(await receive(c.sqs, source)), [id]);
            return id;
        };
        return { source, target, send, spoil };
    }

    async function assertMoved({ source, target }, messageIds) {
        const { Attributes } = await c.sqs.ok('GetQueueAttributes', { QueueUrl: source.QueueUrl, AttributeNames: ['All'] });
        assert.deepEqual([Attributes.ApproximateNumberOfMessages, Attributes.ApproximateNumberOfMessagesNotVisible], ['0', '0']);
        assert.equal(await stored(target), messageIds.length);
        assert.deepEqual(ids(await receive(c.sqs, target)).sort(), [...messageIds].sort());
    }

    for (const [kind, fifo] of [['standard', false], ['FIFO', true]]) {
        it(`keeps everything of a ${kind} message, and needs no access to the target`, async () => {
            const { source, target, send } = await pair(fifo, 2), confined = await farAs({ sub: 'receiver', queues: [source.name] });
            const MessageAttributes = { plain: { DataType: 'String', StringValue: 'v' }, Large: { DataType: 'Binary', BinaryValue: Buffer.alloc(fifo ? 9000 : 9).toString('base64') } };
            await send({ MessageBody: ' {"a": 1}\r', MessageGroupId: 'g', MessageAttributes }, await farAs({ sub: 'sender' }));
            const [first] = await receive(confined, source);
            assert.equal((await receive(confined, source)).length, 1);
            assert.deepEqual(await receive(confined, source), []);
            assert.equal((await confined.call('ReceiveMessage', { QueueUrl: target.QueueUrl })).status, 403);

            const [copy] = await receive(c.sqs, target), lasting = ({ MessageId, Body, MessageAttributes: all, Attributes: a }) =>
                [MessageId, Body, all, a.SenderId, a.SentTimestamp, a.MessageGroupId];
            assert.deepEqual(lasting(copy), lasting(first));
            assert.deepEqual([copy.Attributes.SenderId, copy.Attributes.ApproximateReceiveCount, copy.Attributes.DeadLetterQueueSourceArn], ['sender', '3', arn(source)]);
        });

        it(`wakes a poll of a ${kind} target, and counts an ack and a push`, async () => {
            const queues = await pair(fifo), id = await queues.spoil(), poll = receive(c.sqs, queues.target, { WaitTimeSeconds: 20 });
            await quiet(c.instance);
            const earlier = await c.queen.servedCounters();
            assert.deepEqual(await receive(c.sqs, queues.source), []);
            assert.deepEqual(ids(await poll), [id]);
            const later = await c.queen.servedCounters();
            assert.deepEqual([later.ack_items - earlier.ack_items, later.push_messages - earlier.push_messages], [1, 1]);
            await assertMoved(queues, [id]);
        });

        for (const when of ['before', 'during', 'after']) {
            it(`moves a ${kind} message once if the connection breaks ${when} the statement`, async () => {
                const queues = await pair(fifo), id = await queues.spoil(), poll = receive(far.sqs, queues.target, { WaitTimeSeconds: 20 });
                await quiet(c.instance, far.instance);
                far.relay.cut('sqs_redrive', when);
                assert.deepEqual(await receive(far.sqs, queues.source, { VisibilityTimeout: 600 }), []);
                assert.equal(far.relay.hits, 1);
                assert.deepEqual(ids(await poll), [id]);
                await assertMoved(queues, [id]);
            });
        }

        it(`copies no ${kind} message whose lease has ended meanwhile`, async () => {
            const queues = await pair(fifo), { source, target } = queues, id = await queues.spoil();
            const release = await hold(c.instance, lockQueueSql(target.name)), moving = receive(c.sqs, source, { VisibilityTimeout: 600 });
            await blocked(c.instance, 1);
            await (fifo ? expireLeases(c.instance, source.name) : makeJobsDue(c.instance, source.name, 'running'));
            const [again] = (await c.queen.pop(source.name, { leaseSeconds: 600 }).finally(release)).json.messages;
            assert.equal(again.transactionId, id);
            assert.deepEqual(await moving, []);
            assert.equal(await stored(target), 0);
        });

        it(`finishes the move of an old ${kind} message after the client has left`, async () => {
            const queues = await pair(fifo), id = await queues.spoil(), leave = new AbortController();
            await purgeHashes(c.instance, queues.source.name);
            const release = await hold(c.instance, lockQueueSql(queues.target.name)), workers = c.instance.pids().worker;
            const moving = receive(c.sqs.with({ signal: leave.signal }), queues.source, { VisibilityTimeout: 600 });
            await blocked(c.instance, 1);
            leave.abort();
            await assert.rejects(moving);
            await quiet(c.instance).finally(release);
            await until(async () => await stored(queues.target) === 1, 'the copy is stored');
            await assertMoved(queues, [id]);
            assert.deepEqual(c.instance.pids().worker, workers);
        });
    }

    it('goes on with the next message of a group, and keeps the group\'s order in the target', async () => {
        const { source, target, send } = await pair(true), sent = [await send(), await send(), await send()];
        for (const id of [...sent, undefined]) assert.equal((await receive(c.sqs, source))[0]?.MessageId, id);
        assert.deepEqual((await c.queen.popPartition(target.name, 'g', { batch: 10 })).json.messages.map((m) => m.transactionId), sent);
    });

    it('moves each message once while two hosts receive', async () => {
        const queues = await pair(false), sent = await Promise.all(Array.from({ length: 10 }, () => queues.send()));
        await until(async () => {
            await Promise.all([c.sqs, far.sqs, c.sqs, far.sqs].map((sqs) => receive(sqs, queues.source, { MaxNumberOfMessages: 3 })));
            return await stored(queues.target) >= sent.length;
        }, 'all are moved');
        await assertMoved(queues, sent);
    });

    it('counts only its own receives for the policy of a dead-letter queue', async () => {
        const last = await c.sqs.create(), middle = await c.sqs.create(policy(last, 2)), first = await c.sqs.create(policy(middle, 3)), counts = [];
        await c.sqs.ok('SendMessage', { QueueUrl: first.QueueUrl, MessageBody: 'body' });
        for (const queue of [first, first, first, first, middle, middle, middle, last]) counts.push((await receive(c.sqs, queue))[0]?.Attributes.ApproximateReceiveCount);
        assert.deepEqual(counts, ['1', '2', '3', undefined, '4', '5', undefined, '6']);
        assert.equal((await receive(c.sqs, last))[0].Attributes.DeadLetterQueueSourceArn, arn(first));
    });

    it('copies a native message unchanged into a native queue that has its id already', async () => {
        const target = { name: unique() }, traceId = randomUUID();
        await c.queen.configure(target.name, { profile: 'jobs' });
        await c.queen.push(target.name, ['id']);
        const source = await c.sqs.create(policy(target));
        await c.queen.pushItems([{ queue: source.name, transactionId: 'id', payload: '{"a":1}', traceId, headers: { own: 'v' } }]);
        assert.deepEqual([ids(await receive(c.sqs, source)), await receive(c.sqs, source)], [['id'], []]);
        const [, copy] = (await c.queen.take(target.name, ['id', 'id'], { batch: 2, partitions: 2 })).messages;
        assert.deepEqual([copy.data, copy.traceId, copy.headers.own, copy.headers['aws.source']], ['{"a":1}', traceId, 'v', source.name]);
    });

    it('moves an old retry of a native ordered queue into the same partition of another', async () => {
        const source = { name: unique() }, target = { name: unique() };
        await c.queen.configure(source.name, { retryMode: 'later', retryDelay: 0 });
        await c.queen.configure(target.name);
        source.QueueUrl = c.sqs.url(source.name);
        await c.sqs.ok('SetQueueAttributes', { QueueUrl: source.QueueUrl, Attributes: policy(target) });
        await c.queen.push(source.name, ['a', 'b'], 'p');
        await ackMixed(await c.queen.take(source.name, ['a', 'b'], { batch: 2 }), [['a', 'failed'], ['b', 'completed']]);
        await purgeHashes(c.instance, source.name);
        await makeJobsDue(c.instance, source.name, 'retrying');
        await until(async () => (await receive(c.sqs, source)).length === 0 && await stored(target) > 0, 'the retry is moved');
        assert.deepEqual((await c.queen.popPartition(target.name, 'p', { batch: 2 })).json.messages.map((m) => m.transactionId), ['a']);
        assert.equal(await countJobRows(c.instance, source.name), 0);
    });

    it('delivers the message if the target is gone, and does not create it', async () => {
        const { source, target, spoil } = await pair(false), id = await spoil();
        await c.queen.delete(target.name);
        assert.deepEqual(ids(await receive(c.sqs, source)), [id]);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${target.name}`)).status, 404);
        await until(() => c.instance.log('worker').includes(target.name), 'the log names the target');
    });

    it('delivers the message while the target is at its maxSize', async () => {
        const queues = await pair(false), { source, target } = queues, id = await queues.spoil();
        await merge(target, { maxSize: 1 });
        await c.queen.push(target.name, ['filler']);
        assert.deepEqual(ids(await receive(c.sqs, source)), [id]);
        await (await c.queen.take(target.name, ['filler'])).complete();
        assert.deepEqual([await receive(c.sqs, source), ids(await receive(c.sqs, target))], [[], [id]]);
    });

    for (const end of ['source', 'target']) {
        it(`encrypts the copy if the ${end} is encrypted`, async () => {
            const queues = await pair(false), secret = randomUUID();
            await merge(queues[end], { encryptionEnabled: true });
            const id = await queues.spoil({ MessageBody: secret });
            if (end === 'target') assert.deepEqual(ids(await receive(far.sqs, queues.source)), [id], 'a host without the key delivers it');
            assert.deepEqual(await receive(c.sqs, queues.source), []);
            assert.equal((await receive(c.sqs, queues.target))[0].Body, secret);
            assert.deepEqual(await receive(far.sqs, queues.target), [], 'a host without the key cannot read it');
        });
    }

    /* Runs the statement instead of storing a copy, until end(). */
    async function failMoves(t, statement) {
        await c.instance.psql('drop sequence if exists public.tries; create sequence public.tries');
        const remove = await beforeWrites(c.instance, [WRITES.segment], `perform nextval('public.tries'); ${statement}`);
        let removed;
        const end = () => removed ??= remove();
        t.after(end);
        return { end, tries: async () => Number(await c.instance.psql('select last_value * is_called::int from public.tries')) };
    }

    it('tries no other move after one has failed, because each could take as long', async (t) => {
        const { source, send } = await pair(false), sent = [await send(), await send(), await send()];
        assert.deepEqual(ids(await receive(c.sqs, source)), sent);
        const moves = await failMoves(t, "raise 'refused'");
        assert.deepEqual([ids(await receive(c.sqs, source, { VisibilityTimeout: 600 })).sort(), await moves.tries()], [[...sent].sort(), 1]);
    });

    it('delivers no message whose visibility timeout has passed during a move', async (t) => {
        const queues = await pair(true), id = await queues.spoil(), moves = await failMoves(t, "perform pg_sleep(1); raise 'refused'");
        assert.deepEqual(await receive(c.sqs, queues.source, { VisibilityTimeout: 1 }), []);
        await moves.end();
        await until(async () => (await receive(c.sqs, queues.source)).length === 0 && await stored(queues.target) > 0, 'it is moved');
        await assertMoved(queues, [id]);
    });

    it('delivers the message while the disk is full, and moves it afterwards', async (t) => {
        const queues = await pair(true), id = await queues.spoil(), moves = await failMoves(t, 'raise disk_full');
        for (let i = 0; i < 2; i++) assert.deepEqual(ids(await receive(c.sqs, queues.source)), [id]);
        await until(() => /not moved.*storage_full/.test(c.instance.log('worker')), 'the log says why');
        await moves.end();
        await until(async () => (await receive(c.sqs, queues.source)).length === 0, 'it is moved');
        await assertMoved(queues, [id]);
    });
});
