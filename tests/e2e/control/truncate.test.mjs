// Truncating a partition: what goes, what goes on, and when it is refused.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { enforceSizes } from '../../lib/internals/retention_bytes.mjs';
import { damageSegments, repeatSegment } from '../../lib/internals/segments.mjs';
import { cleanUpIdle, lockLastSegmentSql, storedBlobs } from '../../lib/internals/truncation.mjs';
import { purgeHashes } from '../../lib/internals/txns.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, newQueue, placeOf } from '../../lib/readers.mjs';
import { finish } from '../ctl/program.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1, leaseSeconds: 900 };
const DAY_MS = 86400000;
const TENANT = { 'x-queen-tenant': '00000000-0000-4000-8000-00000000000b' };
const ENCRYPTED_MARK = Buffer.from('28b52ffd2000010000', 'hex');

describe('truncating a partition', () => {
    // Without the registry, every ack has to find its hashes.
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_ACK_REGISTRY: '0', QUEEN_ENCRYPTION_KEY: randomBytes(32).toString('hex') } });

    const send = (queue, beforeOffset, more, options) => c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'p', beforeOffset, ...more }, options);
    async function truncate(...request) {
        const answer = await send(...request);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }
    const get = async (path) => (await c.queen.get(`/api/v1/${path}`)).json;
    const fetchAt = async (queue, offset, partition = 'p') => (await c.queen.post('/api/v1/fetch', { entries: [{ queue, partition, offset }] })).json.entries[0];
    const stored = async (queue) => (await fetchAt(queue, (await fetchAt(queue, 0)).logStartOffset)).records.map(({ transactionId }) => transactionId).join('');
    const groupOf = async (queue, name = 'g') => (await get(`consumer-groups?queue=${queue}`)).find((group) => group.name === name);
    const holdsText = async (queue, text) => (await storedBlobs(c.instance, queue)).some((blob) => blob.includes(text));

    /* Each letter is a message, and each word a segment. Segments this small are stored uncompressed. */
    async function filled(words, options = {}) {
        const queue = unique();
        await c.queen.configure(queue, options);
        for (const word of words.split(' ')) await c.queen.push(queue, [...word], 'p');
        return queue;
    }

    it('deletes exactly the earlier messages from every route and from storage, and keeps the others as they were', async () => {
        const queue = await filled('ab cde f', { retentionKeepLast: 100 });
        await c.queen.push(queue, ['x'], 'neighbour');
        const { records, partitionId } = await fetchAt(queue, 0);
        assert.ok(await holdsText(queue, '{"t":"c"}'));
        const expected = { success: true, queue, partition: 'p', partitionId, deleted: 3, logStartOffset: 3, highWatermark: 6, unfinished: [], deadLettersKept: 0 };
        assert.deepEqual(await truncate(queue, 3, { dryRun: true }), { ...expected, dryRun: true });
        assert.equal(await stored(queue), 'abcdef');
        assert.deepEqual(await truncate(queue, 3), { ...expected, dryRun: false });

        assert.deepEqual((await fetchAt(queue, 3)).records, records.slice(3));
        assert.equal((await fetchAt(queue, 2)).error, 'OFFSET_OUT_OF_RANGE');
        assert.equal(await holdsText(queue, '{"t":"c"}'), false);
        assert.deepEqual((await get(`messages?queue=${queue}`)).messages.map(({ transactionId }) => transactionId).sort(), [...'defx']);
        for (const [id, status] of [['c', 404], ['d', 200]]) assert.equal((await c.queen.get(`/api/v1/messages/${partitionId}/${id}`)).status, status);
        const { entries } = (await c.queen.post('/api/v1/fetch/offsets', { entries: [{ queue, partition: 'p', timestamp: '2000-01-01T00:00:00Z' }] })).json;
        assert.equal(entries[0].offset, 3);
        const { totals } = await get(`resources/queues/${queue}`);
        assert.deepEqual([totals.total, totals.pending], [4, 4]);
        assert.doesNotMatch(JSON.stringify(await get(`resources/queues/${queue}/why`)), /expired_unread|lostAt/);
        const batch = (await c.queen.popPartition(queue, 'p', { ...G, batch: 10 })).json.messages;
        assert.deepEqual(batch.map(({ transactionId, offset }) => transactionId + offset), ['d3', 'e4', 'f5']);
    });

    it('is harmless to repeat, and lets offsets and deduplication go on', async () => {
        const queue = await filled('abcd');
        for (const [beforeOffset, deleted, start] of [[0, 0, 0], [1, 1, 1], [1, 0, 1], [3, 2, 3], [2, 0, 3], [4, 1, 4], [4, 0, 4]]) {
            const answer = await truncate(queue, beforeOffset);
            assert.deepEqual([answer.deleted, answer.logStartOffset, await stored(queue)], [deleted, start, 'abcd'.slice(start)]);
            const { json } = await c.queen.pushItems([...'ad'].map((transactionId) => ({ queue, partition: 'p', transactionId, payload: { t: transactionId } })));
            assert.deepEqual(json.map(({ status }) => status), ['duplicate', 'duplicate']);
        }
        const { json } = await c.queen.pushItems([{ queue, partition: 'p', payload: 1, expectedOffset: 4 }]);
        assert.deepEqual([json[0].status, json[0].offset], ['queued', 4]);
    });

    it('keeps the offsets of a partition that it has emptied, however long that is idle', async () => {
        const queue = await filled('ab');
        await c.queen.push(queue, ['x'], 'cleared');
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear?partition=cleared`);
        await truncate(queue, 2);
        await cleanUpIdle(c.instance, queue);
        assert.deepEqual([(await fetchAt(queue, 0)).highWatermark, (await fetchAt(queue, 0, 'cleared')).highWatermark], [2, 1]);
    });

    it('names the groups that are behind, until they have finished', async () => {
        const queue = await filled('a bcd');
        const held = await c.queen.take(queue, [...'abc'], { ...G, batch: 3 });
        const slow = await c.queen.take(queue, [...'abc'], { ...G, consumerGroup: 'slow "one"', batch: 3 });
        await held.ack([['a', 'completed']]);
        for (const dryRun of [true, false]) {
            const { status, json } = await send(queue, 2, { dryRun });
            assert.deepEqual([status, json.code, json.unfinished],
                [409, 'unfinished', [{ consumerGroup: 'slow "one"', messages: 2 }, { consumerGroup: 'g', messages: 1 }]]);
            assert.match(json.error, /^the group "slow \\"one\\"" has not finished 2 of the messages before offset 2/);
        }
        assert.equal(await stored(queue), 'abcd');
        await slow.complete();
        await held.ack([['b', 'completed']]);
        assert.equal((await truncate(queue, 2)).deleted, 2);
        assert.equal((await held.ack([['c', 'completed']]))[0].leaseReleased, true);
        assert.equal((await groupOf(queue)).expiredUnread, undefined);
        await c.queen.take(queue, ['d'], G);
    });

    it('names a reader that is behind, which goes on behind a forced cut', async () => {
        const source = await newQueue(c.queen), reader = await newQueue(c.queen, { from: source });
        const act = (action) => c.queen.post(`/api/v1/consumer-groups/${placeOf(reader)}/queues/${source}/${action}`, {});
        await act('pause');
        await c.queen.push(source, [...'abc'], 'p');
        const { status, json } = await send(source, 2);
        assert.deepEqual([status, json.unfinished.map((group) => [group.reader, group.messages])], [409, [[reader, 2]]]);
        assert.match(json.error, new RegExp(`^the reading queue "${reader}"`));
        await truncate(source, 2, { force: true });
        await act('resume');
        await caughtUp(c.queen, source, reader);
        await truncate(source, 3);
        assert.equal(await stored(reader), 'c');
    });

    it('with force counts what each group has lost, once', async () => {
        const queue = await filled('ab cde');
        await (await c.queen.take(queue, ['a'], G)).complete();
        const unfinished = [{ consumerGroup: 'g', messages: 3 }];
        assert.deepEqual((await truncate(queue, 4, { force: true, dryRun: true })).unfinished, unfinished);
        assert.deepEqual((await truncate(queue, 4, { force: true })).unfinished, unfinished);
        assert.deepEqual((await truncate(queue, 4, { force: true })).unfinished, []);
        const { expiredUnread, totalLag } = await groupOf(queue);
        assert.deepEqual([expiredUnread, totalLag], [3, 1]);
        await until(async () => new RegExp(`^queen_group_expired_messages_total\\{.*${queue}.*\\} 3$`, 'm').test((await c.queen.get('/metrics/prometheus')).text), 'the metric counts them');
        await c.queen.take(queue, ['e'], G);
    });

    it('with force is named as the cause of a loss, and a limit only once it has deleted something', async () => {
        const queue = await filled('abc', { retentionEnabled: true, retentionSeconds: 86400 });
        await (await c.queen.take(queue, ['a'], G)).complete();
        const advice = async () => {
            const { explanation, remedy } = (await get(`resources/queues/${queue}/why`)).findings.find(({ state }) => state === 'expired_unread');
            return `${explanation} ${remedy}`;
        };
        await truncate(queue, 2, { force: true });
        assert.match(await advice(), /^A forced truncation has deleted 1 message .* consumers, or truncate without force\.$/);
        await c.queen.configure(queue, { retentionEnabled: true, retentionSeconds: 1 });
        await until(async () => (await groupOf(queue)).expiredUnread === 2, 'retention deletes the rest');
        assert.match(await advice(), /^An age limit or a forced truncation has deleted 2 messages .*, or raise retentionSeconds or maxWaitTimeSeconds and truncate without force\.$/);
    });

    it('with force makes room under maxSize, and wakes a poll that waited for the pause of a deleted message', async () => {
        const queue = await filled('ab', { maxSize: 2, retryDelay: DAY_MS, retryDelayMax: DAY_MS });
        const pushOne = async () => (await c.queen.pushItems([{ queue, partition: 'p', payload: 1 }])).status;
        await (await c.queen.take(queue, ['a'], G)).ack([['a', 'failed']]);
        assert.notEqual(await pushOne(), 201);
        const poll = c.queen.take(queue, ['b'], G, { waitMs: 60000 });
        await truncate(queue, 1, { force: true });
        await poll;
        assert.equal(await pushOne(), 201);
    });

    for (const hashes of ['kept', 'purged before', 'restored before', 'purged afterwards']) {
        it(`stores no payload for a lease that straddles the cut, and takes its acks: hashes ${hashes}`, async () => {
            const queue = await filled('ab cdef');
            const batch = await c.queen.take(queue, [...'abcde'], { ...G, batch: 5 });
            const complete = async (id) => assert.deepEqual((await batch.ack([[id, 'completed']])).map(({ success, noop }) => [success, noop]), [[true, false]], id);
            if (hashes.endsWith('before')) await purgeHashes(c.instance, queue, 6);
            if (hashes === 'restored before') await complete('a');
            for (const beforeOffset of [3, 4]) await truncate(queue, beforeOffset, { force: true });
            for (const id of 'abcd') assert.equal(await holdsText(queue, `{"t":"${id}"}`), false, id);
            if (hashes === 'purged afterwards') await purgeHashes(c.instance, queue, 6);
            for (const id of hashes === 'restored before' ? 'bcde' : 'abcde') await complete(id);
            await (await c.queen.take(queue, ['f'], G)).complete();
        });
    }

    it('waits for a retry that has stepped aside, and keeps dead letters and their replays', async () => {
        const queue = await filled('abcd', { retryMode: 'later', retryDelay: DAY_MS, retryDelayMax: DAY_MS });
        for (const [id, status] of [['a', 'dlq'], ['b', 'dlq'], ['c', 'failed']]) await (await c.queen.take(queue, [id], G)).ack([[id, status]]);
        const [letter] = (await c.queen.dlq({ queue })).json.messages;
        assert.equal((await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, { onlyFailedGroup: true })).status, 200);
        assert.deepEqual((await send(queue, 3)).json.unfinished, [{ consumerGroup: 'g', messages: 1 }]);
        assert.equal((await truncate(queue, 3, { force: true })).deadLettersKept, 1);
        assert.deepEqual([(await groupOf(queue)).totalLag, (await groupOf(queue)).expiredUnread], [2, 1]);
        const delivered = [];
        for (let n = 0; n < 2; n++) {
            const [{ data, transactionId, partitionId, leaseId }] = (await c.queen.pop(queue, G)).json.messages;
            await c.queen.ack({ transactionId, partitionId, leaseId, consumerGroup: 'g', status: 'completed' });
            delivered.push(data.t);
        }
        assert.deepEqual(delivered.sort(), [letter.data.t, 'd']);
    });

    it('keeps the rest of an encrypted or compressed segment readable, with its headers', async () => {
        for (const encryptionEnabled of [true, false]) {
            const queue = await newQueue(c.queen, { encryptionEnabled });
            await c.queen.pushItems(Array.from({ length: 700 }, (_, n) => ({ queue, partition: 'p', payload: { n, text: 'secret'.repeat(9) }, headers: { n: `${n}` } })));
            const { records } = await fetchAt(queue, 333);
            await truncate(queue, 333);
            assert.deepEqual((await fetchAt(queue, 333)).records, records);
            assert.equal(records[0].payload.n, 333);
            assert.deepEqual([...new Set((await storedBlobs(c.instance, queue)).map((blob) => blob.includes(ENCRYPTED_MARK)))], [encryptionEnabled]);
        }
    });

    it('refuses bad input, other kinds of queues and a protected one, and deletes nothing', async () => {
        const queue = await filled('ab'), jobs = await filled('ab', { leaseScope: 'message' }), guarded = await filled('ab', { protected: true });
        const former = await newQueue(c.queen, { leaseScope: 'message' });
        await c.queen.push(former, ['a']);
        await c.queen.configure(former, { leaseScope: 'partition' });
        for (const [status, pattern, ...request] of [
            ...[undefined, null, -1, 0.5, 'x', true, 2 ** 53].map((beforeOffset) => [400, /beforeOffset/, queue, beforeOffset]),
            [400, /beforeOffset must be at most 2.*offset_out_of_range/, queue, 3, { force: true }],
            ...[undefined, '', 1].map((partition) => [400, /partition/, queue, 1, { partition }]),
            ...['force', 'dryRun', 'override', 'partitionId'].map((field) => [400, new RegExp(field), queue, 1, { [field]: 'maybe' }]),
            [400, /preview is unknown, so nothing was deleted/, queue, 1, { preview: true }],
            [409, /partition_replaced/, queue, 1, { partitionId: randomUUID() }],
            [404, /partition_not_found/, queue, 0, { partition: 'other' }],
            [404, /queue_not_found/, unique(), 0],
            [404, /queue_not_found/, queue, 1, {}, { headers: TENANT }],
            [400, /job queue.*not_ordered/, jobs, 1], [400, /not_ordered/, jobs, 0, { partition: 'Default' }],
            [400, /has held jobs/, former, 1, { partition: 'Default' }],
            [409, /protected.*override/, guarded, 1, { force: true }],
        ]) {
            const answer = await send(...request);
            assert.equal(answer.status, status, answer.text);
            assert.match(answer.text, pattern);
        }
        assert.equal((await c.queen.post(`/api/v1/queues/${queue}/truncate${query({ force: true })}`, { partition: 'p', beforeOffset: 1 })).status, 400);
        for (const name of [queue, jobs, guarded]) assert.equal(await stored(name), 'ab');
        assert.equal((await truncate(guarded, 1, { override: true, partitionId: (await fetchAt(guarded, 0)).partitionId })).deleted, 1);
    });

    it('leaves the queue of the same name in another tenant alone', async () => {
        const queue = await filled('ab');
        await c.queen.post('/api/v1/push', { items: [1, 2, 3].map((payload) => ({ queue, partition: 'p', payload })) }, { headers: TENANT });
        const answer = await truncate(queue, 3, {}, { headers: TENANT });
        assert.deepEqual([answer.queue, answer.deleted, await stored(queue)], [queue, 3, 'ab']);
    });

    it('is taken off the count of a queue with retentionBytes, also inside a segment', async () => {
        const queue = await filled('ab cde', { retentionEnabled: true, retentionBytes: 1e9 });
        const isCounted = async () => {
            await enforceSizes(c.instance);
            return (await get(`resources/queues/${queue}`)).retainedBytes === Buffer.concat(await storedBlobs(c.instance, queue)).length;
        };
        await until(isCounted, 'the queue is counted');
        for (const beforeOffset of [3, 4]) {
            await truncate(queue, beforeOffset);
            await until(isCounted, 'the count has fallen');
        }
    });

    it('says that the boundary segment is damaged, and can delete beyond it', async () => {
        const queue = await filled('ab c');
        await c.queen.take(queue, ['a'], G);
        await damageSegments(c.instance, queue, [0]);
        const answer = await send(queue, 1, { force: true });
        assert.deepEqual([answer.status, /damaged/.test(answer.text)], [500, true]);
        assert.equal((await truncate(queue, 2, { force: true })).deleted, 2);
        assert.equal(await holdsText(queue, 'damaged'), false);
    });

    it('has a command in queenctl, which asks first', async () => {
        const queue = await filled('abc', { protected: true });
        await c.queen.take(queue, ['a'], G);
        const run = (code, ...more) => finish(c, ['truncate', queue, '-p', 'p', '--before-offset', '2', ...more], { code });
        assert.match((await run(1, '--yes')).err, /the group "g" has not finished 2[^]*--force/);
        assert.match((await run(1, '--force', '--yes')).err, /protected.*--override/);
        assert.match((await run(1, '--force', '--override')).err, /--yes/);
        assert.match((await run(0, '--force', '--dry-run')).err, /permanently: 2\.\nThe group g has not finished 2 of them/);
        assert.equal(await stored(queue), 'abc');
        assert.equal((await run(0, '--force', '--override', '--yes')).out, 'Deleted 2. The partition starts at offset 2.\n');
        assert.equal(JSON.parse((await run(0, '--override', '--yes', '--json')).out).deleted, 0);
    });

    it('deletes a long partition in steps, and leaves it whole behind them if its worker is killed', async () => {
        const queue = await filled('a');
        await repeatSegment(c.instance, queue, 0, 2499);
        await c.queen.push(queue, [...'xyz'], 'p');
        const release = await hold(c.instance, lockLastSegmentSql(queue));
        try {
            const cut = send(queue, 2501).catch(() => null);
            await blocked(c.instance, 1);
            signal(c.instance.pids().worker, 'SIGKILL');
            assert.notEqual((await cut)?.status, 200);
            await until(async () => (await c.queen.get('/health')).status === 200, 'the worker is replaced');
            assert.equal(await stored(queue), 'xyz');
        } finally {
            await release();
        }
        assert.equal((await truncate(queue, 2501)).logStartOffset, 2501);
        assert.equal(await stored(queue), 'yz');
    });
});
