// The queue option retentionKeepLast, with the keeper's retention.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageMessages, damageSegments, segmentCount } from '../../lib/internals/segments.mjs';
import { purgeHashes } from '../../lib/internals/txns.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const DAY = 86400;
const KEEP_ONE = { retentionEnabled: true, retentionSeconds: DAY, retentionKeepLast: 1 };

describe('retentionKeepLast', { concurrency: true }, () => {
    const c = useQueen();
    const configure = (queue, options, rest) => c.queen.post('/api/v1/configure', { queue, options, ...rest });
    const stored = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options.retentionKeepLast;
    const leaves = (queue, count) => until(async () => await segmentCount(c.instance, queue) === count, `${count} segments are left`);

    it('lets a new group read and ack the latest message of each partition, however old', async () => {
        const queue = unique();
        await c.queen.configure(queue, KEEP_ONE);
        for (const customer of ['ann', 'bob']) {
            for (const version of [1, 2]) await c.queen.push(queue, [`${customer}${version}`], customer);
        }
        await ageMessages(c.instance, queue, '400 days');
        await purgeHashes(c.instance, queue);
        await leaves(queue, 2);

        const group = { consumerGroup: 'rebuild', subscriptionMode: 'all' };
        for (const customer of ['ann', 'bob']) {
            for (const status of ['failed', 'completed']) { // only the hash can resolve a nack
                const batch = new Batch(c.queen, (await c.queen.popPartition(queue, customer, group)).json);
                assert.deepEqual(batch.messages.map((message) => message.transactionId), [`${customer}2`]);
                assert.equal((await batch.ack([[`${customer}2`, status]]))[0].success, true);
            }
        }
        await c.queen.nothing(queue, group);

        await c.queen.push(queue, ['ann3'], 'ann');
        await leaves(queue, 2);
        await c.queen.configure(queue, { retentionKeepLast: null });
        await leaves(queue, 1);
        await c.queen.take(queue, ['ann3'], { consumerGroup: 'late', subscriptionMode: 'all' });
    });

    const fetchAll = async (queue, offset) => (await c.queen.post('/api/v1/fetch', { entries: [{ queue, partition: 'Default', offset }] })).json.entries[0];
    const startsAt = (queue, offset) => until(async () => (await fetchAll(queue, offset)).logStartOffset === offset, `the log starts at ${offset}`);
    const ids = (count) => Array.from({ length: count }, (_, i) => `m${i}`);

    const RULES = {
        retentionSeconds: { retentionEnabled: true, retentionSeconds: DAY },
        maxWaitTimeSeconds: { maxWaitTimeSeconds: DAY },
        retentionBytes: { retentionEnabled: true, retentionBytes: 1 },
        'the age limit of a job queue': { profile: 'jobs', maxWaitTimeSeconds: DAY },
    };
    for (const [rule, options] of Object.entries(RULES)) {
        it(`keeps exactly its number of one push under ${rule}`, async () => {
            const queue = unique();
            await c.queen.configure(queue, { profile: options.profile });
            await c.queen.push(queue, ids(50));
            await ageMessages(c.instance, queue, '2 days');
            const limit = { ...options, retentionKeepLast: 3 };
            assert.equal((await configure(queue, limit, { dryRun: true })).json.deletes[0].messages, 47);
            await c.queen.configure(queue, limit);
            await startsAt(queue, 47);
            await c.queen.configure(queue, { retentionKeepLast: 2 });
            await startsAt(queue, 48);
            assert.deepEqual((await fetchAll(queue, 48)).records.map(({ payload }) => payload), [{ t: 'm48' }, { t: 'm49' }]);
        });
    }

    it('cuts a push again for each newer message, and takes the ack of a leased one that it has cut off', async () => {
        const queue = unique();
        await c.queen.configure(queue, { ...KEEP_ONE, retentionKeepLast: 2 });
        await c.queen.push(queue, ids(4));
        const batch = await c.queen.take(queue, ['m0'], { batch: 1 });
        await ageMessages(c.instance, queue, '2 days');
        await startsAt(queue, 2);
        assert.equal((await batch.ack([['m0', 'completed']]))[0].success, true);
        await c.queen.push(queue, ['new']);
        await startsAt(queue, 3);
        await c.queen.take(queue, ['m3', 'new'], { batch: 10 });
    });

    it("cuts a filtered group's copies too, and waits for that group under completedRetentionSeconds", async () => {
        const queue = unique(), marker = unique(), even = { consumerGroup: 'even', subscriptionMode: 'all', where: 'data.even = true' };
        const options = { retentionEnabled: true, completedRetentionSeconds: 1, retentionKeepLast: 3 };
        for (const name of [queue, marker]) {
            await c.queen.pushItems(ids(10).map((transactionId, i) => ({ queue: name, transactionId, payload: { even: i % 2 === 0 } })));
            await c.queen.take(name, ids(10), { batch: 10, autoAck: true });
        }
        await c.queen.take(queue, ['m0', 'm2'], { ...even, batch: 2, autoAck: true, wait: true });
        for (const name of [queue, marker]) await c.queen.configure(name, options);
        await startsAt(marker, 7);
        assert.equal((await fetchAll(queue, 0)).records.length, 10);

        await c.queen.take(queue, ['m4', 'm6'], { ...even, batch: 2, autoAck: true });
        await startsAt(queue, 7);
        await c.queen.post(`/api/v1/consumer-groups/even/queues/${queue}/seek`, { timestamp: '2000-01-01T00:00:00Z' });
        await c.queen.take(queue, ['m8'], { ...even, batch: 10, wait: true });
    });

    it('leaves a damaged segment whole, and goes on with other partitions', async () => {
        const [damaged, sound] = [unique(), unique()];
        for (const queue of [damaged, sound]) {
            await c.queen.configure(queue, KEEP_ONE);
            await c.queen.push(queue, ids(3));
        }
        await damageSegments(c.instance, damaged);
        for (const queue of [damaged, sound]) await ageMessages(c.instance, queue, '2 days');
        await startsAt(sound, 2);
        await until(() => c.instance.log('keeper').includes('keeps a damaged segment whole'), 'the keeper reports the segment');
        assert.equal(await segmentCount(c.instance, damaged), 1);
    });

    it('warns when it has no effect or is lowered, and outlasts a replace', async () => {
        const queue = unique();
        const warning = async (options, rest) => (await configure(queue, options, rest)).headers['queen-warning'];
        assert.match(await warning({ retentionKeepLast: 1 }), /retentionKeepLast has no effect until retentionSeconds/);
        assert.equal(await warning({ ...KEEP_ONE, retentionKeepLast: 5 }), undefined);
        assert.match(await warning({ retentionKeepLast: 2 }), /retentionKeepLast was lowered from 5 to 2/);
        await configure(queue, { maxWaitTimeSeconds: DAY }, { mode: 'replace' });
        assert.equal(await stored(queue), 2);
        assert.match(await warning({ retentionKeepLast: null }), /retentionKeepLast 2 is no longer in effect/);
        assert.equal(await stored(queue), undefined);
    });

    it('refuses an invalid value beside a period, which would delete what it was meant to spare', async () => {
        const [existing, missing] = [unique(), unique()];
        await c.queen.push(existing, ['a']);
        for (const queue of [existing, missing]) {
            const answer = await c.queen.post('/api/v1/configure', { queue, options: { maxWaitTimeSeconds: DAY, retentionKeepLast: 'one' } });
            assert.deepEqual([answer.status, /retentionKeepLast must be/.test(answer.json.error)], [400, true], answer.text);
        }
        assert.equal((await configure(existing, {})).json.options.maxWaitTimeSeconds, 0);
    });

    it('is set by queenctl, exported, and removed by a file that omits it', async () => {
        const queue = unique();
        await finish(c, ['configure', queue, `maxWaitTimeSeconds=${DAY}`, 'retentionKeepLast=3']);
        const file = JSON.parse((await finish(c, ['export', queue])).out);
        assert.equal(file.queues[queue].options.retentionKeepLast, 3);
        delete file.queues[queue].options.retentionKeepLast;
        const { err } = await finish(c, ['apply', '-'], { input: JSON.stringify(file), warns: true });
        assert.match(err, /retentionKeepLast 3 is no longer in effect/);
        assert.equal(await stored(queue), undefined);
    });
});
