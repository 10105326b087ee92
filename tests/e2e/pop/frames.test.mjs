// A pop with frames=true: the binary answer, its numeric partitionId, and the answers that stay JSON.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { FRAMES_TYPE, readFrames } from '../../lib/pop_frames.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen({ env: { QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } });
const FRAMES = { frames: true, consumerGroup: 'g', subscriptionMode: 'all' };

function framed(answer) {
    assert.deepEqual([answer.status, answer.headers['content-type'], answer.headers['queen-warning']], [200, FRAMES_TYPE, undefined]);
    return readFrames(answer.body);
}

async function post(route, body) {
    const answer = await c.queen.post(`/api/v1/${route}`, body);
    assert.ok(answer.status < 300 && answer.json.success !== false, answer.text);
    return answer.json;
}

describe('the binary answer', () => {
    for (const encryptionEnabled of [false, true]) {
        it(`has the messages of the JSON answer, ${encryptionEnabled ? 'with' : 'without'} encryption`, async () => {
            const queue = unique(), headers = { type: 'é "\\', empty: '' };
            await c.queen.configure(queue, { encryptionEnabled });
            await post('push', { items: [{ queue, partition: 'pé', transactionId: 'a "é"', payload: { a: 1 }, headers, traceId: randomUUID() }, { queue, payload: null }] });
            await post('push', { items: Array.from({ length: 3000 }, (_, n) => ({ queue, partition: 'pé', payload: [n, 'x'.repeat(500)] })) });
            const all = { ...FRAMES, batch: 10000, partitions: 2, autoAck: true };
            const comparable = (messages) => messages
                .map(({ partitionId, consumerGroup, createdAt, ...same }) => ({ ...same, createdAt: createdAt.slice(0, 23) }))
                .sort((a, b) => a.partition.localeCompare(b.partition) || a.offset - b.offset);
            const { messages, ...members } = framed(await c.queen.pop(queue, all));
            const { json } = await c.queen.pop(queue, { ...all, frames: false, consumerGroup: 'other' });
            assert.deepEqual([messages.length, members], [3002, { frames: true, partitionsClaimed: 2 }]);
            assert.deepEqual(comparable(messages), comparable(json.messages));
        });
    }

    it('comes from every pop route, and after a wait', async () => {
        const namespace = unique(), queue = `${namespace}.t`, one = { ...FRAMES, batch: 1, autoAck: true };
        await c.queen.push(queue, ['a', 'b', 'c', 'd']);
        const answers = [await c.queen.pop(queue, one), await c.queen.popPartition(queue, 'Default', one), await c.queen.popDiscover({ namespace, ...one }),
            await c.queen.post(`/api/v1/pop/queues?${new URLSearchParams(one)}`, { queues: [{ queue }] })];
        const waiting = c.queen.pop(queue, { ...one, wait: true, timeout: 20000 });
        await quiet(c.instance);
        await c.queen.push(queue, ['e']);
        const messages = [...answers, await waiting].flatMap((answer) => framed(answer).messages);
        assert.deepEqual(messages.map((m) => [m.queue, m.transactionId, m.offset]), [...'abcde'].map((id, offset) => [queue, id, offset]));
        assert.equal((await c.queen.pop(queue, one)).status, 204);
    });

    it('reports conflation and the choice of autopilot', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        assert.ok(framed(await c.queen.pop(queue, { ...FRAMES, autopilot: true })).autopilot.batch > 0);
        const { conflation, messages } = framed(await c.queen.pop(queue, { ...FRAMES, consumerGroup: 'newest', conflation: true }));
        assert.deepEqual([conflation, messages.map((m) => m.offset)], [true, [1]]);
    });

    it('has a partitionId that the other routes take', async () => {
        const queue = unique(), target = unique();
        await c.queen.push(queue, ['a', 'b', 'c']);
        const { partitionId, leaseId } = framed(await c.queen.pop(queue, FRAMES)).messages[0];
        const of = (transactionId, status = 'completed') => ({ transactionId, partitionId, leaseId, status, consumerGroup: 'g' });
        assert.match(partitionId, /^\d{19}$/);
        assert.equal((await post('ack', of('a')))[0].success, true);
        await post('transaction', { operations: [{ type: 'ack', ...of('b') }, { type: 'link', queue: target, from: { partitionId, offset: 1 } }] });
        await c.queen.take(target, ['b']);
        assert.equal((await post('ack/batch', { consumerGroup: 'g', acknowledgments: [of('c', 'dlq')] }))[0].dlq, true);
        await post('traces', { partitionId, transactionId: 'a', data: {} });
        assert.equal((await c.queen.get(`/api/v1/traces/${partitionId}/a`)).json.traces.length, 1);
        assert.equal((await c.queen.get(`/api/v1/messages/${partitionId}/a`)).json.transactionId, 'a');
        assert.equal((await post(`messages/${partitionId}/c/retry`, {})).result, 'moved');
        assert.equal((await post('push', { items: [{ queue, payload: 1, expectedOffset: 4, partitionId }] }))[0].status, 'queued');
    });

    it('has a partitionId that a stream can claim, and gets back as it sent it', async () => {
        const queue = unique();
        const streams = async (route, body) => (await c.queen.post(`/streams/v1/${route}`, body)).json;
        const { query_id } = await streams('queries', { name: queue, source_queue: queue, config_hash: 'h' });
        await c.queen.push(queue, ['a']);
        const { partitionId, leaseId } = framed(await c.queen.pop(queue, FRAMES)).messages[0];
        const cycle = async (leaseId, count) => (await streams('cycle', {
            query_id, partition_id: partitionId, consumer_group: 'g', ack: { transactionId: '', leaseId, status: 'completed', count },
        })).success;
        assert.equal(await cycle(leaseId, 1), true);
        const claim = await streams('claim', { query_id, consumer_group: 'g', partition_ids: [partitionId] });
        assert.deepEqual(claim.partitions ?? claim, [{ partition_id: partitionId, partition: 'Default', status: 'claimed' }]);
        assert.equal(await cycle(claim.lease_id, 0), true);
    });

    it('has a partitionId that fences a seek', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a'], 'p');
        await c.queen.push(queue, ['b'], 'other');
        const idOf = async (partition) => framed(await c.queen.popPartition(queue, partition, FRAMES)).messages[0].partitionId;
        const seek = async (partitionId) => (await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/partitions/p/seek`, { toEnd: true, partitionId })).status;
        assert.deepEqual([await seek(await idOf('other')), await seek(await idOf('p'))], [400, 200]);
    });
});

describe('the answer stays JSON', () => {
    const lastOf = async (queue) => (await c.queen.pop(queue, { ...FRAMES, partitions: 10 })).json.messages.at(-1);

    it('for jobs', async () => {
        const queue = unique();
        await c.queen.configure(queue, { profile: 'jobs' });
        await c.queen.push(queue, ['a']);
        assert.equal((await lastOf(queue)).transactionId, 'a');
    });

    it('for a retry with its error', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryMode: 'later', retryDelay: 0 });
        await c.queen.push(queue, ['a']);
        await new Batch(c.queen, (await c.queen.pop(queue, { ...FRAMES, frames: false })).json).ack([['a', 'failed', 'broken']]);
        assert.equal((await c.queen.pop(queue, { ...FRAMES, wait: true, timeout: 20000 })).json.messages[0].lastError, 'broken');
    });

    it('as a whole, for a replay behind another message', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const { json } = await c.queen.pop(queue, { ...FRAMES, frames: false });
        await new Batch(c.queen, json).ack([['a', 'dlq']]);
        await c.queen.push(queue, ['b']);
        await post(`messages/${json.partitionId}/a/retry`, {});
        const pop = async (more) => (await c.queen.pop(queue, { ...FRAMES, autoAck: true, ...more })).text;
        const text = await pop({ consumerGroup: 'one' });
        assert.deepEqual(JSON.parse(text).messages.map((m) => m.replayOf?.transactionId), [undefined, undefined, 'a']);
        assert.equal(text.replaceAll('"one"', '"two"'), await pop({ consumerGroup: 'two', frames: false }));
    });

    it('for an id that a library would misread', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', '\ufeffb']);
        assert.equal((await lastOf(queue)).transactionId, '\ufeffb');
    });
});
