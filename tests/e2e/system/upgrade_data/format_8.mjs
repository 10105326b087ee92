// The kinds of data that format 8 was the first to store.
import assert from 'node:assert/strict';
import { ageMessages, runSegmentExpiry } from '../../../lib/internals/segments.mjs';
import { HOUR, jobIds, jobRoutes } from '../../../lib/jobs.mjs';
import { Batch, until } from '../../../lib/queen.mjs';
import { Sqs } from '../../../lib/sqs.mjs';
import { assertKept, get, IDS, items, post, queen, succeeded, take } from './client.mjs';

export const FLOWS = 'the held, open, failed and cooling jobs of flows';
export const SKIPPED_FLOW_JOB = 'the job of a flow that one group has skipped';
export const UNIQUE_RECEIPT = 'the receipt of a job from queen.push_unique';

export const FORMAT_8 = {
    async [FLOWS]() {
        const queue = 'flowing', jobs = jobRoutes(queen, queue);
        const add = (ids, flow) => post('/api/v1/push', { items: ids.map((id) => ({ queue, transactionId: id, payload: id, flow })) });
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR, encryptionEnabled: true });
        await add(['cooling', 'cooled'], { key: 'rate', concurrency: 1, cooldownSeconds: HOUR });
        await (await take(queue, ['cooling'])).complete();
        await add(['dead', 'open', 'held'], { key: 'batch', concurrency: 1 });
        await add(['last'], { key: 'batch', after: 'completed' });
        await (await take(queue, ['dead'])).ack([['dead', 'dlq']]);
        const open = await take(queue, ['open']);
        return async () => {
            assertKept(await get('/api/v1/flows/batch'), { held: 2, open: 1, failed: 1 });
            await open.complete();
            await (await take(queue, ['held'])).complete();
            assertKept(succeeded(await jobs.get('last')), { state: 'held', flow: { key: 'batch', after: 'completed', waitsFor: 'failure' } });
            assertKept(succeeded(await jobs.run('dead')), { state: 'held' });
            await (await take(queue, ['dead'])).complete();
            assertKept((await take(queue, ['last'])).messages, [{ data: 'last' }]);
            assertKept(await get('/api/v1/flows/rate'), { held: 1, open: 0 });
        };
    },

    async [SKIPPED_FLOW_JOB]() {
        const queue = 'skipped-flow', flow = { key: queue }, group = { consumerGroup: 'h', subscriptionMode: 'all' };
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR, jobHistory: false });
        await queen.nothing(queue, { ...group, consumerGroup: 'g' });
        await post('/api/v1/push', { items: [{ queue, transactionId: 't0', payload: 1, flow }] });
        const running = await take(queue, ['t0'], group);
        await post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true });
        return async () => {
            await running.complete();
            await until(async () => (await get(`/api/v1/flows/${flow.key}`)).failed === 1, 'the job counts as failed');
        };
    },

    async 'the list of workers'() {
        await queen.configure('staffed', { profile: 'jobs' });
        await post('/api/v1/workers/w', { kind: 'test', host: 'web-1', queues: [{ queue: 'staffed' }] });
        return async () => assertKept((await get('/api/v1/workers?queue=staffed')).workers, [{ id: 'w', host: 'web-1' }]);
    },

    async 'a worker that has repeated its queue and its lease'() {
        const queue = 'repeated-by-worker';
        await queen.configure(queue, { profile: 'jobs', leaseTime: HOUR });
        await queen.push(queue, ['a']);
        const { leaseId } = await take(queue, ['a']);
        await post('/api/v1/workers/twice', { kind: 'test', host: 'h', queues: [{ queue }, { queue }], leases: [leaseId, leaseId] });
        return async () => {
            assert.deepEqual((await get(`/api/v1/workers?queue=${queue}`)).workers[0].queues, [queue]);
            assert.equal((await get(`/api/v1/jobs/${queue}/a`)).worker.id, 'twice');
        };
    },

    async [UNIQUE_RECEIPT]() {
        const queue = 'receipted';
        await queen.configure(queue, { profile: 'jobs' });
        await queen.instance.psql(`select queen.push_unique('${queue}', 'key', '1', 't0')`);
        await (await take(queue, ['t0'])).complete();
        return async () => assertKept(await post('/api/v1/push', { items: [{ queue, transactionId: 't0', payload: 1, delaySeconds: HOUR }] }), [{ status: 'duplicate' }]);
    },

    async 'a queue that nobody has configured, which SQS may convert'() {
        await queen.push('unconfigured', ['t0']);
        return async () => {
            await new Sqs(queen).ok('CreateQueue', { QueueName: 'unconfigured' });
            assert.equal((await get('/api/v1/resources/queues/unconfigured')).options.leaseScope, 'message');
        };
    },

    async 'shelved cursors'() {
        const queue = 'shelved', partitions = jobIds(40);
        await post('/api/v1/push', { items: partitions.flatMap((partition) => items(queue, partition).slice(0, 2)) });
        const leases = [];
        for (const partition of partitions) leases.push(succeeded(await queen.popPartition(queue, partition, { batch: 1, leaseSeconds: HOUR })));
        const batch = new Batch(queen, leases[0]); // The youngest leases can miss the shelving, and are then too few for another.
        await until(async () => {
            await queen.nothing(queue);
            return await queen.instance.psql(`select shelved from queen.log_consumers where partition_id = '${batch.partitionId}'`) === 't';
        }, 'a pop shelves the cursor');
        return async () => {
            await queen.nothing(queue);
            await batch.complete();
            await take(queue, ['t1']);
        };
    },

    async 'what an age limit has deleted unread'() {
        const queue = 'unread';
        await queen.configure(queue, { retentionEnabled: true, retentionSeconds: HOUR });
        await queen.push(queue, IDS);
        await ageMessages(queen.instance, queue, '2 days');
        await until(async () => await runSegmentExpiry(queen.instance, queue) === 0, 'the messages are deleted');
        return async () => assert.ok((await get(`/api/v1/resources/queues/${queue}/why`)).findings.some(({ state }) => state === 'no_consumer'));
    },
};
