// A reader that sends the ts of its last record learns when its offset has been used again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runScript } from '../../deploy/lib/script.mjs';
import { forgetDeletionTimes } from '../../lib/internals/deletion_times.mjs';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { jsonLines, start } from '../ctl/program.mjs';

describe('the mark of a reader', () => {
    const c = useQueen({ workers: 1 });
    const send = (entries, more) => c.queen.post('/api/v1/fetch', { entries, ...more });
    const read = async (...request) => (await send(...request)).json.entries.map(
        ({ records, error }) => `${error ?? ''}${records.map((record) => record.transactionId).join('')}`);
    const other = (place, previousTs = '2020-01-01T00:00:00.000000Z') => ({ ...place, previousTs });

    /* For each stored record, the entry with which a reader continues after it. */
    async function placesOf(queue, partition) {
        const [{ records, partitionId }] = (await send([{ queue, partition, last: 100 }])).json.entries;
        return records.map(({ offset, ts }) => ({ queue, partition, partitionId, offset: offset + 1, previousTs: ts }));
    }

    it('is checked to the microsecond, inside a segment and at the end', async () => {
        const queue = unique();
        for (const segment of ['ab', 'c']) await c.queen.push(queue, [...segment]);
        const places = await placesOf(queue);
        const near = (place) => other(place, place.previousTs.replace(/\d(?=Z)/, (digit) => digit ^ 1));
        assert.deepEqual(await read(places), ['bc', 'c', '']);
        assert.deepEqual(await read(places.map(near)), Array(3).fill('HISTORY_CHANGED'));
        const waiting = read([places[2]], { maxWaitMs: 30000 });
        await quiet(c.instance);
        await c.queen.push(queue, ['d']);
        assert.deepEqual(await waiting, ['d']);
    });

    it('is judged after a clear, but is unknown after one by 1.1.0', async () => {
        const queue = unique();
        for (const segment of ['ab', 'c']) await c.queen.push(queue, [...segment]);
        const [a, b, last] = await placesOf(queue);
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        assert.deepEqual(await read([a, b, last, other(last)]), ['OFFSET_OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE', '', 'HISTORY_CHANGED']);
        await c.queen.push(queue, ['d']);
        assert.deepEqual(await read([last, other(last)]), ['d', 'HISTORY_CHANGED']);
        await forgetDeletionTimes(c.instance, queue);
        assert.deepEqual(await read([last, other(last, null)]), ['HISTORY_UNKNOWN', 'd']);
    });

    it('is judged after retention', async () => {
        const queue = unique();
        await c.queen.push(queue, [...'ab']);
        await ageMessages(c.instance, queue, '2 days');
        await c.queen.push(queue, ['c']);
        const [, b, last] = await placesOf(queue);
        await c.queen.configure(queue, { retentionEnabled: true, retentionSeconds: 86400 });
        await until(async () => await runSegmentExpiry(c.instance, queue) === 0, 'the old segment is deleted');
        assert.deepEqual(await read([b, other(b), last]), ['c', 'HISTORY_CHANGED', '']);
    });

    it('is judged after a truncation inside a segment, and after one at its end', async () => {
        const queue = unique();
        for (const segment of ['abc', 'd']) await c.queen.push(queue, [...segment], 'p');
        const [a, , third] = await placesOf(queue, 'p');
        const truncate = (beforeOffset) => c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'p', beforeOffset });
        await truncate(1);
        assert.deepEqual(await read([a, other(a, '2999-01-01T00:00:00Z'), { queue, partition: 'p', last: 9 }]), ['bcd', 'HISTORY_CHANGED', 'bcd']);
        await truncate(3);
        assert.deepEqual(await read([a, third, other(third, '2020-01-01T00:00:00Z')]), ['OFFSET_OUT_OF_RANGE', 'd', 'HISTORY_CHANGED']);
    });

    it('is checked where a job partition takes over the offsets of Default', async () => {
        const queue = unique();
        await c.queen.push(queue, [...'ab']);
        const [a, b] = await placesOf(queue);
        await c.queen.configure(queue, { leaseScope: 'message' });
        await c.queen.push(queue, ['c']);
        assert.deepEqual(await read([a, b, other(b)]), ['b', 'c', 'HISTORY_CHANGED']);
    });

    it('is refused if it cannot be checked', async () => {
        const place = other({ queue: 'q', offset: 1 });
        for (const fields of [{ previousTs: 'x' }, { previousTs: '' }, { previousTs: 5 }, { previousTs: {} }, { offset: null, last: 1 }]) {
            assertError(await send([{ ...place, ...fields }]), 400, /entry 0: .*previousTs/);
        }
    });

    it('tells of a restore, whether the log is shorter, as long or longer', async () => {
        const queue = unique(), archive = `${c.instance.runDir}/queen.dump`;
        await c.queen.push(queue, ['a'], 'p');
        runScript(c.instance, 0, ['backup', archive]);
        await c.queen.push(queue, [...'bc'], 'p');
        await c.queen.push(queue, ['a'], 'later');
        const [saved, , lost] = await placesOf(queue, 'p'), [later] = await placesOf(queue, 'later');
        await c.instance.down();
        runScript(c.instance, 0, ['restore', archive]);
        await c.instance.up();
        assert.deepEqual(await read([later, { ...later, partitionId: null }]), ['PARTITION_REPLACED', 'HISTORY_CHANGED']);
        for (const id of 'xyz') {
            await c.queen.push(queue, [id], 'p');
            assert.deepEqual(await read([lost], { maxWaitMs: 30000 }), ['HISTORY_CHANGED']);
        }
        assert.deepEqual(await read([saved, other(lost, null)]), ['xyz', 'z']);
    });

    it('keeps queenctl tail from skipping messages after a restore', async (t) => {
        const queue = unique(), archive = `${c.instance.runDir}/tail.dump`;
        const push = (ids) => Promise.all(Object.entries(ids).map(([partition, own]) => c.queen.push(queue, [...own], partition)));
        await push({ shorter: 'a', same: 'a', longer: 'a' });
        runScript(c.instance, 0, ['backup', archive]);
        await push({ shorter: 'bc', same: 'bc', longer: 'bc' });
        const tail = start(c, ['tail', queue, '--follow', '--json']);
        t.after(() => tail.child.kill('SIGKILL'));
        await c.queen.push(queue, ['n'], 'newest');
        const brief = start(c, ['tail', queue, '--follow', '--json', '-n', '1']);
        t.after(() => brief.child.kill('SIGKILL'));
        const shown = ({ out } = tail) => ['shorter', 'same', 'longer'].map(
            (name) => jsonLines(out).filter(({ partition }) => partition === name).map((line) => line.transactionId).join(''));
        await until(() => shown().every((ids) => ids === 'abc') && brief.out, 'tail shows the first messages');
        await c.instance.down();
        runScript(c.instance, 0, ['restore', archive]);
        await c.instance.up();
        await push({ shorter: 'z', same: 'yz', longer: 'xyz' });
        await until(() => shown().every((ids) => ids.endsWith('z')), () => `tail shows the last messages: ${shown()}`);
        assert.deepEqual(shown(), ['abcaz', 'abcayz', 'abcaxyz']);
        await until(() => tail.err.match(/has lost messages/g)?.length === 3, () => `three warnings: ${tail.err}`);
        await until(() => shown(brief).every((ids) => ids.endsWith('z')), () => `also of partitions that it has not shown: ${shown(brief)}`);
        assert.deepEqual(shown(brief), ['az', 'ayz', 'axyz']);
        await until(() => brief.err.match(/has lost messages/g)?.length === 3, () => `three warnings: ${brief.err}`);
    });

    it('is like a lock token or a version, which a restore does not issue again', async () => {
        const archive = `${c.instance.runDir}/tokens.dump`, ns = unique();
        const acquire = async () => (await c.queen.post('/api/v1/locks', { operations: [{ op: 'acquire', name: ns, owner: unique(), ttlSeconds: 600 }] })).json.results[0].token;
        const put = async (...keys) => (await c.queen.post('/api/v1/kv', { operations: keys.map((key) => ({ op: 'put', ns, key, value: 1, forever: true })) })).json.results[0].version;
        await put('before');
        runScript(c.instance, 0, ['backup', archive]);
        let last = Math.max(await acquire(), await put('a'));
        for (const write of [acquire, () => put('a', 'b')]) {
            await c.instance.down();
            runScript(c.instance, 0, ['restore', archive]);
            await c.instance.up();
            const next = await write();
            assert.ok(Number.isSafeInteger(next) && next > last, `${next} after ${last}`);
            last = next;
        }
    });
});
