// Changes of options: units, dry runs that count deletions, and conflicts.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageMessages } from '../../lib/internals/segments.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { NEVER, put, tryPut } from '../../lib/schedules.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };

describe('a change of options', { concurrency: 3 }, () => {
    const c = useQueen();
    const configure = (queue, options, rest) => c.queen.post('/api/v1/configure', { queue, options, ...rest });
    const configureGroup = (queue, options, rest) => c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/configure`, { options, ...rest });
    const apply = (queues, query = '') => c.queen.post(`/api/v1/apply${query}`, { queues });
    const shown = (queue) => c.queen.get(`/api/v1/resources/queues/${queue}`);

    /* A queue with five messages of an hour ago, of which its group has completed two. */
    async function filled() {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        await (await c.queen.take(queue, ['a', 'b'], { ...G, batch: 2 })).complete();
        await c.queen.push(queue, ['c', 'd', 'e']);
        await ageMessages(c.instance, queue, '1 hour');
        return queue;
    }

    it('takes sizes and durations with units', async () => {
        const queue = unique();
        for (const [option, text, value] of [
            ['retentionBytes', '5GB', 5e9], ['retentionBytes', '1.5 GiB', 1.5 * 2 ** 30], ['retentionBytes', '512kb', 512000],
            ['retentionSeconds', '7d', 604800], ['retentionSeconds', '1h 30m', 5400], ['retentionSeconds', '1.5 days', 129600],
            ['retryDelay', '30s', 30000], ['retryDelay', '250ms', 250],
        ]) assert.equal((await configure(queue, { [option]: text })).json.options?.[option], value, text);
        assert.match((await configure(queue, { minPopWaitTime: '2m' })).headers['queen-warning'], /minPopWaitTime 120000 was lowered/);
        const { ownOptions } = (await configureGroup(queue, { leaseTime: '2m', rateLimit: { messages: 5, perSeconds: '1h' } })).json;
        assert.deepEqual(ownOptions, { leaseTime: 120, rateLimit: { messages: 5, perSeconds: 3600 } });
    });

    it('reads a duration as a schedule does, whose parser queenctl shares', async () => {
        const queue = unique();
        const units = { 1: 's sec secs second seconds', 60: 'm min mins minute minutes', 3600: 'h hr hour hours', 86400: 'd day days', 604800: 'w week weeks' };
        const cases = [
            ...Object.entries(units).flatMap(([seconds, names]) => names.split(' ').map((name) => [`50${name}`, 50 * seconds])),
            ['90', 90], ['90000ms', 90], ['1.5h', 5400], ['1.05 h', 3780], ['0.25d', 21600], ['59.5s 499.5ms 0.5ms', 60],
            ['1h30m', 5400], [' +1 h 30 m ', 5400], ['1w1d1h1m1s1000ms', 694862],
            ...['1.500h', '1.h', '.5h', '1,5h', '1.5.5h', '1e2s', '0x10s', '1.5s', '1500ms', '1M', '1H', '1y', '1hrs', 'h', '1h30', '1h x', '-1h', '1h -5m',
                '1h\t30m', '1m'.repeat(7), '9999w', `${'9'.repeat(18)}w`, `${'0'.repeat(18)}1h`].map((text) => [text, 400]),
        ];
        const read = [];
        for (const [text] of cases) {
            const option = await configure(queue, { retentionSeconds: text }), schedule = await tryPut(c.queen, queue, 's', { everySeconds: text, payload: 1 });
            read.push([text, option.json.options?.retentionSeconds ?? option.status, schedule.json.everySeconds ?? schedule.status]);
        }
        assert.deepEqual(read, cases.map(([text, expected]) => [text, expected, expected]));
    });

    it('refuses text that it does not understand, and changes nothing', async () => {
        const queue = unique();
        for (const [option, texts] of Object.entries({
            retentionBytes: ['5G', '5GBs', '7d', '1.500GB', '1,5GB', '0.5B', 'GB', '-1GB', '5GB 1MB', '999999999999TB'],
            retentionSeconds: ['1M', '5GB', '500ms', '7d x', '1h30', '9999w'],
            maxSize: ['10k', '5s'],
        })) {
            for (const text of texts) assertError(await configure(queue, { [option]: text }), 400, new RegExp(`^${option} must be`));
        }
        assert.equal((await shown(queue)).status, 404);
    });

    it('takes units from a queue file, which then matches', async () => {
        const queue = unique();
        const file = { [queue]: { options: { leaseTime: '5m30s' }, groups: { g: { options: { retryDelay: '2s' } } }, schedules: { s: { everySeconds: '52w', payload: 1 } } } };
        const { changes } = (await apply(file)).json;
        assert.deepEqual(changes?.slice(1).map(({ to }) => to), [330, { retryDelay: 2000 }, { everySeconds: 52 * 604800, payload: 1 }]);
        assert.deepEqual((await apply(file)).json.changes, []);
        assertError(await tryPut(c.queen, queue, 's', { everySeconds: '5 parsecs', payload: 1 }), 400, /everySeconds/);
    });

    it('counts in a dry run what it would delete', async () => {
        const queue = await filled();
        for (const [options, messages, unread] of [
            [{ retentionEnabled: true, retentionSeconds: '30m' }, 5, 3], [{ maxWaitTimeSeconds: 7 }, 5, 3], [{ retentionEnabled: true, retentionBytes: 5 }, 5, 3],
            [{ retentionEnabled: true, completedRetentionSeconds: '30m' }, 2, 0], [{ maxWaitTimeSeconds: 7, retentionKeepLast: 3 }, 2, 0],
            [{ retentionEnabled: true, retentionSeconds: '7d', retentionBytes: '5GB' }, 0, 0], [{ retentionSeconds: 7 }, 0, 0],
        ]) {
            const expected = messages > 0 ? [{ queue, messages, unread, exact: true }] : undefined;
            const { json } = await configure(queue, options, { dryRun: true });
            assert.deepEqual([json.dryRun, json.configured, json.deletes], [true, false, expected], JSON.stringify(options));
            assert.deepEqual((await apply({ [queue]: { options } }, '?dryRun=true')).json.deletes, expected);
        }
        assert.equal((await shown(queue)).json.options.retentionEnabled, false);
        await c.queen.take(queue, ['c', 'd', 'e'], { ...G, batch: 5 });
    });

    it('counts what a filtered group has not read', async () => {
        const queue = unique(), group = { ...G, where: 'data.total>=1000', batch: 1, wait: true };
        for (const [transactionId, total] of [['a', 1000], ['b', 2000], ['c', 3000], ['d', 1]]) {
            await c.queen.pushItems([{ queue, transactionId, payload: { total } }]);
        }
        await (await c.queen.take(queue, ['a'], group)).complete();
        await c.queen.take(queue, ['b'], group);
        const counted = async (options) => (await configure(queue, options, { dryRun: true })).json.deletes;
        assert.deepEqual(await counted({ maxWaitTimeSeconds: 50 }), [{ queue, messages: 4, unread: 2, exact: true }]);
        assert.deepEqual(await counted({ maxWaitTimeSeconds: 50, retentionKeepLast: 2 }), [{ queue, messages: 2, unread: 1, exact: true }]);
    });

    it('changes nothing in any form of a dry run', async () => {
        const queue = unique();
        for (const [target, body] of [['configure?dryRun', { queue }], ['configure', { queue, paused: true, dryRun: true }]]) {
            const { json, headers } = await c.queen.post(`/api/v1/${target}`, body);
            assert.deepEqual([json.dryRun, headers['queen-warning']], [true, undefined]);
        }
        for (const body of [{ options: { dryRun: true } }, { dry_run: true }, { dryRun: 'yes' }]) {
            assert.equal((await c.queen.post('/api/v1/configure', { queue, ...body })).status, 400, JSON.stringify(body));
        }
        assert.equal((await configureGroup(queue, { retryLimit: 1 }, { dryRun: true })).status, 404);
        assert.equal((await shown(queue)).status, 404);
        await c.queen.configure(queue);
        assert.deepEqual((await configureGroup(queue, { retryLimit: 1 }, { dryRun: true })).json.ownOptions, { retryLimit: 1 });
        assert.equal((await configureGroup(queue, { retryLimit: 1, dryRun: true })).status, 400);
        assert.equal((await shown(queue)).json.groupOptions, undefined);
    });

    it('is a conflict unless the options have the expected values', async () => {
        const queue = unique(), expect = { leaseTime: 300, maxConcurrency: null };
        assertError(await configure(queue, { leaseTime: 9 }, { expect }), 409, /does not exist/);
        await c.queen.configure(queue);
        for (let sent = 0; sent < 2; sent++) assert.equal((await configure(queue, { leaseTime: 9 }, { expect })).status, 200);
        assertError(await configure(queue, { leaseTime: 10 }, { expect }), 409, /leaseTime has changed meanwhile, and is now 9/);
        assert.equal((await configureGroup(queue, { retryLimit: 1 }, { expect: { retryLimit: null } })).status, 200);
        assertError(await configureGroup(queue, { retryLimit: 2 }, { expect: { retryLimit: null } }), 409, /retryLimit has changed/);
        for (const bad of [3, { leasTime: 9 }]) assertError(await configure(queue, { leaseTime: 10 }, { expect: bad }), 400, /^expect/);
        assert.equal((await configure(queue, { leaseTime: 10, expect })).status, 400);
        const { options, groupOptions } = (await shown(queue)).json;
        assert.deepEqual([options.leaseTime, groupOptions], [9, { g: { retryLimit: 1 } }]);
    });

    it('warns of a schedule that creates its queue', async () => {
        const queue = unique();
        assert.match((await tryPut(c.queen, queue, 'a', { everySeconds: NEVER, payload: 1 })).headers['queen-warning'] ?? '', /did not exist/);
        await put(c.queen, queue, 'a');
        assert.equal((await tryPut(c.queen, queue, 'b', { everySeconds: NEVER, payload: 1 })).headers['queen-warning'], undefined);
    });
});
