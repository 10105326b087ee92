// Live leases in the counts of a seek and of a removal, and in reports after a deletion.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageMessages, runSegmentExpiry } from '../../lib/internals/segments.mjs';
import { jobIds } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'all', leaseSeconds: 900 };

describe('a live lease', () => {
    const c = useQueen();
    const report = async (queue, name) => (await c.queen.get(`/api/v1/resources/queues/${queue}/${name}`)).json;

    /* Ten messages are completed, twenty leased, and five have not been delivered. */
    async function leased(options = {}) {
        const queue = unique(), ids = jobIds(35);
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ids);
        await (await c.queen.take(queue, ids.slice(0, 10), { ...GROUP, batch: 10, partitions: 10 })).complete();
        await c.queen.take(queue, ids.slice(10, 30), { ...GROUP, batch: 20, partitions: 20 });
        return queue;
    }

    for (const [kind, options, offset, counts] of [
        ['an ordered queue', {}, 8, [0, 22]], ['an ordered queue', {}, 15, [5, 15]], ['an ordered queue', {}, 32, [22, 0]],
        ['a job queue', { leaseScope: 'message' }, 8, [0, 22]], ['a job queue', { leaseScope: 'message' }, 15, [0, 15]],
    ]) {
        it(`counts in a seek to offset ${offset} of ${kind}`, async () => {
            const route = `/api/v1/consumer-groups/g/queues/${await leased(options)}/partitions/Default/seek?counts=true`;
            for (const dryRun of [true, false]) {
                const { json } = await c.queen.post(route, { offset, dryRun });
                assert.deepEqual([json.skipped, json.redelivered], counts);
            }
        });
    }

    it('counts in the removal of its group', async () => {
        for (const options of [{}, { leaseScope: 'message' }]) {
            const queue = await leased(options);
            assert.equal((await report(queue, 'why')).groups[0].redeliveredIfRemoved, 30);
            assert.equal((await c.queen.request('DELETE', `/api/v1/consumer-groups/g/queues/${queue}?counts=true`)).json.redelivered, 30);
        }
    });

    it('counts in the result of queenctl seek', async () => {
        const { out, err } = await finish(c, ['seek', await leased(), '--group', 'g', '--partition', 'Default', '--offset', '8', '--yes']);
        assert.match(err, /To deliver again: 22\./);
        assert.match(out, /Messages skipped: 0\. Delivered again: 22\./);
    });

    async function leasedWhole() {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b'], 'p');
        return { queue, batch: await c.queen.take(queue, ['a', 'b'], { ...GROUP, batch: 2 }) };
    }

    for (const [deletion, run] of Object.entries({
        'a forced truncation': async (queue) => {
            const answer = await c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'p', beforeOffset: 2, force: true });
            assert.equal(answer.status, 200, answer.text);
        },
        'retention': async (queue) => {
            await c.queen.configure(queue, { maxWaitTimeSeconds: 3600 });
            await ageMessages(c.instance, queue, '2 hours');
            await until(async () => await runSegmentExpiry(c.instance, queue) === 0, 'retention deletes the batch');
        },
    })) {
        it(`is listed, and keeps its partition from being ready, after ${deletion} has deleted its batch`, async () => {
            const { queue, batch } = await leasedWhole();
            await run(queue);
            await c.queen.push(queue, ['c'], 'p');
            await c.queen.nothing(queue, GROUP);
            const depth = await report(queue, 'depth?group=g');
            const { partitions: [{ lease }] } = (await c.queen.get(`/api/v1/consumer-groups/g/queues/${queue}`)).json;
            assert.deepEqual([(await report(queue, 'leases')).leases.map(({ messages }) => messages), lease?.messages], [[2], 2]);
            assert.deepEqual([depth.pending, depth.ready, depth.partitionsReady], [1, 0, 0]);
            assert.match((await report(queue, 'why')).partitions[0].explanation, /deleted/);
            await batch.complete();
            assert.deepEqual([(await report(queue, 'leases')).total, (await report(queue, 'depth')).ready], [0, 1]);
        });
    }

    it('is listed after the truncation of the retry that it holds', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryMode: 'later', retryDelay: 0 });
        await c.queen.push(queue, ['a'], 'p');
        await (await c.queen.take(queue, ['a'], GROUP)).ack([['a', 'failed']]);
        const retry = await c.queen.take(queue, ['a'], GROUP, { waitMs: 20000 });
        assert.equal((await report(queue, 'leases')).total, 1);
        await c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'p', beforeOffset: 1, force: true });
        await c.queen.push(queue, ['c'], 'p');
        await c.queen.nothing(queue, GROUP);
        assert.deepEqual([(await report(queue, 'leases')).total, (await report(queue, 'depth')).ready], [1, 0]);
        await retry.ack([['a', 'completed']]);
        await c.queen.take(queue, ['c'], GROUP);
    });

    it('ends with a clear', async () => {
        const { queue } = await leasedWhole();
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await c.queen.push(queue, ['c'], 'p');
        assert.deepEqual([(await report(queue, 'leases')).total, (await report(queue, 'depth')).ready], [0, 1]);
        await c.queen.take(queue, ['c'], GROUP);
    });
});
