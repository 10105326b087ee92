// The queue option retentionBytes, with the keeper's retention, and the reports of a queue's size.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { measureQueues, sizedSegments } from '../../lib/internals/retention_bytes.mjs';
import { segmentCount } from '../../lib/internals/segments.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { drain, newQueue, pushEvents } from '../../lib/readers.mjs';
import { finish } from '../ctl/program.mjs';

const LARGE = 5e9;
const limitOf = (retentionBytes) => ({ retentionEnabled: true, retentionBytes });

describe('retentionBytes', { concurrency: true }, () => {
    const c = useQueen({ env: { RETENTION_INTERVAL: '200' } });
    const configure = (queue, options, rest) => c.queen.post('/api/v1/configure', { queue, options, ...rest });
    const described = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;
    const leaves = (queue, count) => until(async () => await segmentCount(c.instance, queue) === count, `${count} segments are left`);
    const bytesOf = async (queue) => (await sizedSegments(c.instance, (await described(queue)).partitions.map(({ id }) => id)))
        .reduce((sum, { bytes }) => sum + bytes, 0);
    const idsOf = async (queue, parameters) => (await drain(c.queen, queue, parameters)).map((message) => message.transactionId).sort();

    /* Each message compresses to between 7,500 and 10,200 bytes, so 21,000 bytes hold two. */
    async function pushLarge(queue, ids, partitionOf = () => undefined) {
        for (const id of ids) await pushEvents(c.queen, queue, [[id, randomBytes(7500).toString('base64'), partitionOf(id)]]);
    }

    it('deletes the oldest messages of all partitions, and counts the unread ones as expired', async () => {
        const queue = await newQueue(c.queen, limitOf(21000));
        const group = { consumerGroup: 'slow', subscriptionMode: 'all' };
        await c.queen.nothing(queue, group);
        await pushLarge(queue, ['a1', 'b2', 'a3', 'c4', 'b5'], (id) => id[0]);
        await leaves(queue, 2);
        assert.deepEqual(await idsOf(queue, group), ['b5', 'c4']);
        assert.equal((await c.queen.get(`/api/v1/consumer-groups?queue=${queue}`)).json[0].expiredUnread, 3);
        assert.match((await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).text, /size limit has deleted 3 messages.*raise retentionBytes/);
        const bytes = await bytesOf(queue);
        await until(async () => (await described(queue)).retainedBytes === bytes, 'the queue reports its exact size');
    });

    it('counts what is left of a segment after a truncation', async () => {
        const queue = await newQueue(c.queen, limitOf(LARGE));
        const isCounted = async () => (await described(queue)).retainedBytes === await bytesOf(queue);
        await pushEvents(c.queen, queue, ['a', 'b', 'c'].map((id) => [id, randomBytes(600).toString('base64')]));
        await until(isCounted, 'the push is counted');
        const before = await bytesOf(queue);
        await c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'Default', beforeOffset: 2, force: true });
        assert.ok(await bytesOf(queue) < before);
        await until(isCounted, 'the truncation is counted');
    });

    it('deletes jobs that have not run, and lets a running one finish', async () => {
        const queue = await newQueue(c.queen, { profile: 'jobs' });
        await pushLarge(queue, ['j1', 'j2', 'j3', 'j4']);
        const running = await c.queen.take(queue, ['j1'], { batch: 1 });
        await c.queen.configure(queue, { retentionBytes: 21000 });
        await leaves(queue, 2);
        assert.deepEqual(await idsOf(queue), ['j3', 'j4']);
        assert.equal((await running.ack([['j1', 'completed']])).length, 1);
        assert.equal((await described(queue)).totals.pending, 0);
    });

    it('passes to a new reader, unless that has a limit of its own', async () => {
        const from = await newQueue(c.queen, limitOf(LARGE));
        const optionsOf = async (options) => (await described(await newQueue(c.queen, { from, ...options }))).options;
        assert.equal((await optionsOf({})).retentionBytes, LARGE);
        assert.equal((await optionsOf(limitOf(7))).retentionBytes, 7);
        assert.equal((await optionsOf({ retentionEnabled: false })).retentionBytes, undefined);
    });

    it('leaves a reader by null, also in a call that repeats its source', async () => {
        const from = await newQueue(c.queen, limitOf(LARGE));
        const reader = await newQueue(c.queen, { from });
        assert.equal((await configure(reader, { from })).json.options.retentionBytes, LARGE);
        for (const queue of [reader, unique()]) {
            assert.equal((await configure(queue, { from, retentionBytes: null })).json.options.retentionBytes, undefined);
        }
    });

    it('warns when it has no effect or changes, and outlasts a replace', async () => {
        const queue = unique();
        const warning = async (options, rest) => (await configure(queue, options, rest)).headers['queen-warning'];
        assert.match(await warning({ retentionBytes: LARGE }), /retentionBytes has no effect until retentionEnabled is true/);
        assert.match(await warning({ profile: 'jobs' }), /has left retentionEnabled off, because retentionBytes would then delete/);
        assert.equal(await warning({ retentionEnabled: true, completedRetentionSeconds: 0, retentionKeepLast: 1 }), undefined);
        assert.match(await warning({ retentionBytes: 1000 }), /retentionBytes was lowered from 5000000000 to 1000/);
        assert.match(await warning({ profile: 'none' }, { mode: 'replace' }), /retentionBytes 1000 is no longer in effect/);
        assert.equal((await described(queue)).options.retentionBytes, 1000);
    });

    it('refuses an invalid value', async () => {
        const queue = await newQueue(c.queen, limitOf(LARGE));
        for (const retentionBytes of [-1, 0.5, 2 ** 53, '5G', true]) {
            const { status, json } = await c.queen.post('/api/v1/configure', { queue, options: { retentionBytes } });
            assert.equal(status, 400);
            assert.match(json.error, /retentionBytes must be .*(9007199254740991|such as 5GB)/);
        }
    });

    it('goes through queenctl configure, an export and an apply', async () => {
        const queue = unique();
        await finish(c, ['configure', queue, 'retentionEnabled=true', `retentionBytes=${LARGE}`]);
        const file = JSON.parse((await finish(c, ['export', queue])).out);
        assert.equal(file.queues[queue].options.retentionBytes, LARGE);
        file.queues[queue].options.retentionBytes = 2 * LARGE;
        await finish(c, ['apply', '-'], { input: JSON.stringify(file), warns: true });
        assert.equal((await described(queue)).options.retentionBytes, 2 * LARGE);
        delete file.queues[queue].options.retentionBytes;
        assert.match((await finish(c, ['apply', '-'], { input: JSON.stringify(file), warns: true })).err, /retentionBytes 10000000000 is no longer in effect/);
    });

    it('shows which queue is the largest, with or without a limit', async () => {
        const name = unique();
        const [small, large] = [`${name}-a`, `${name}-b`];
        await c.queen.configure(small, { ...limitOf(LARGE), paused: true });
        await pushLarge(small, ['a']);
        await pushLarge(large, ['a', 'b']);
        const [smallBytes, largeBytes] = [await bytesOf(small), await bytesOf(large)];
        await until(async () => (await described(small)).retainedBytes === smallBytes, 'the limited queue is counted');
        await until(() => measureQueues(c.instance), 'the queues are measured');

        const lines = (await finish(c, ['queues', '--search', name, '--sort', 'bytes'])).out.trimEnd().split('\n');
        assert.deepEqual(lines.map((line) => line.replace(/ .* /, ' ')), ['QUEUE BYTES', `${large} ${largeBytes}`, `${small} ${smallBytes}`]);
        assert.equal(new Set(lines.map((line) => line.length)).size, 1, 'the column is aligned behind STATE');
        const listed = async (...words) => (await finish(c, ['queues', '--search', ...words])).out;
        assert.match(await listed(large), /OLDEST\n.*s\n$/, 'a size alone adds no column');
        assert.match(await listed(large, '--sort', 'bytes'), new RegExp(`OLDEST +BYTES\\n.* ${largeBytes}\\n$`));
        assert.match(await listed(name), /STATE +BYTES\n/, 'a limit adds it');
        const samples = [[small, smallBytes], [large, largeBytes]].map(([queue, bytes]) => `\nqueen_queue_retained_bytes{queue="${queue}"} ${bytes}\n`);
        await until(async () => {
            const { text } = await c.queen.get('/metrics/prometheus');
            return samples.every((sample) => text.includes(sample));
        }, 'the metric has both queues');
    });
});
