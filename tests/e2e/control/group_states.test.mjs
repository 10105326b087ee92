// The state, the attempts and the last error of each partition in GET /api/v1/consumer-groups/:group/queues/:queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { endRetryPause, expireLeases } from '../../lib/internals/cursors.mjs';
import { ackOf, jobQueue } from '../../lib/jobs.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';

const GROUP = { consumerGroup: 'billing', subscriptionMode: 'all', leaseSeconds: 900 };
const LONG_PAUSE = { retryDelay: 3_600_000 };

describe("the states of a group's partitions", () => {
    const c = useQueen();
    const route = (queue, group = 'billing') => `/api/v1/consumer-groups/${group}/queues/${queue}`;
    const lease = async (queue, batch = 1, partition = 'p') => new Batch(c.queen, (await c.queen.popPartition(queue, partition, { ...GROUP, batch })).json);
    const summary = ({ state, failing, deliveredSingly, attempts, lastError }) =>
        [state, failing && 'failing', deliveredSingly && 'singly', attempts, lastError?.error].filter((part) => part || part === 0).join(' ');

    /* Also checks that why has an entry with the same state and attempts. */
    async function stateOf(queue, partition = 'p') {
        const [row] = (await c.queen.get(`${route(queue)}?partition=${partition}`)).json.partitions;
        const { partitions } = (await c.queen.get(`/api/v1/resources/queues/${queue}/why?consumerGroup=billing&partition=${partition}`)).json;
        if (row.state === 'caught_up') assert.deepEqual(partitions, []);
        else assert.ok(partitions.some(({ state, attempts }) => state === row.state && attempts === row.attempts), JSON.stringify([row, partitions]));
        return summary(row);
    }

    async function orderedQueue(options, ids = ['a', 'b']) {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ids, 'p');
        return queue;
    }

    it('follow a message through its failures until the group has caught up', async () => {
        const queue = await orderedQueue(LONG_PAUSE);
        await c.queen.post(`${route(queue)}/seek`, { timestamp: new Date(0) });
        assert.equal(await stateOf(queue), 'waiting 0');
        let batch = await lease(queue);
        assert.equal(await stateOf(queue), 'leased 1');
        await batch.ack([['a', 'failed', 'declined']]);
        assert.equal(await stateOf(queue), 'retry_pause failing 1 declined');
        await endRetryPause(c.instance, queue);
        assert.equal(await stateOf(queue), 'retrying failing 1 declined');
        batch = await lease(queue);
        assert.equal(await stateOf(queue), 'leased failing 2 declined');
        await batch.complete();
        assert.equal(await stateOf(queue), 'waiting 0');
        await (await lease(queue)).complete();
        assert.equal(await stateOf(queue), 'caught_up 0');
    });

    it('do not call a batch that was handed back failing, and forget a failure at a seek', async () => {
        const queue = await orderedQueue({ retryDelay: 0 });
        await (await lease(queue)).ack([['a', 'retry']]);
        assert.equal(await stateOf(queue), 'retrying 1');
        await (await lease(queue)).ack([['a', 'failed']]);
        assert.equal(await stateOf(queue), 'retrying failing 2');
        await c.queen.post(`${route(queue)}/partitions/p/seek`, { offset: 1 });
        assert.equal(await stateOf(queue), 'waiting 0');
    });

    it('show expired leases, and the single deliveries that follow', async () => {
        const queue = await orderedQueue({ maxDeliveries: 2 });
        await lease(queue, 2);
        await expireLeases(c.instance, queue);
        assert.equal(await stateOf(queue), 'lease_expired failing 1');
        await lease(queue, 2);
        await expireLeases(c.instance, queue);
        assert.equal(await stateOf(queue), 'crash_loop failing singly 2');
        await (await lease(queue, 2)).complete();
        assert.match(await stateOf(queue), / singly /);
        await (await lease(queue, 2)).complete();
        assert.equal(await stateOf(queue), 'caught_up 0');
    });

    it('show the single deliveries after a transaction that went past a failure', async () => {
        const queue = await orderedQueue({}, ['a', 'b']), { messages: [a, b] } = await lease(queue, 2);
        const acks = [ackOf(a, 'failed'), ackOf(b, 'completed')].map((ack) => ({ type: 'ack', ...ack, consumerGroup: 'billing' }));
        await c.queen.post('/api/v1/transaction', { operations: [...acks, { type: 'push', queue: unique(), payload: 1 }] });
        assert.match(await stateOf(queue), / singly /);
    });

    it('name the option or pause that holds a partition', async () => {
        const delayed = await orderedQueue({ delayedProcessing: 3600 });
        await c.queen.nothing(delayed, GROUP);
        assert.equal(await stateOf(delayed), 'delayed 0');

        const queue = await orderedQueue({ maxConcurrency: 1 });
        await c.queen.push(queue, ['a'], 'other');
        await lease(queue, 1, 'other');
        assert.equal(await stateOf(queue), 'max_concurrency 0');
        await c.queen.post(`${route(queue)}/pause`, {});
        assert.deepEqual([await stateOf(queue), await stateOf(queue, 'other')], ['group_paused 0', 'leased 1']);
        await c.queen.post(`${route(queue)}/resume`, {});
        await c.queen.configure(queue, { paused: true });
        assert.equal(await stateOf(queue), 'paused 0');
    });

    it('show a retry that the cursor has passed', async () => {
        const queue = await orderedQueue({ ...LONG_PAUSE, retryMode: 'later' });
        await (await lease(queue)).ack([['a', 'failed', 'declined']]);
        assert.equal(await stateOf(queue), 'retry_pause failing 1 declined');
        await (await lease(queue)).complete();
        assert.equal(await stateOf(queue), 'retry_pause failing 1 declined');
    });

    it('show a failing job before a running one, and that before a waiting one', async () => {
        const queue = await jobQueue(c.queen, ['a', 'b', 'c'], { retryDelay: 3_600_000 });
        await c.queen.take(queue, ['a'], { ...GROUP, batch: 1 });
        assert.equal(await stateOf(queue, 'Default'), 'leased 1');
        await (await c.queen.take(queue, ['b'], { ...GROUP, batch: 1 })).ack([['b', 'failed', 'no mailbox']]);
        assert.equal(await stateOf(queue, 'Default'), 'retry_pause failing 1 no mailbox');
    });

    it('keep the groups apart, and are null without a position', async () => {
        const queue = await orderedQueue(LONG_PAUSE);
        await c.queen.take(queue, ['a'], { ...GROUP, consumerGroup: 'audit', batch: 1 });
        await (await lease(queue)).ack([['a', 'failed', 'declined']]);
        await c.queen.post(`${route(queue, 'new')}/pause`, {});
        const rowsOf = async (group) => (await c.queen.get(route(queue, group))).json.partitions;
        assert.deepEqual((await rowsOf('audit')).map(summary), ['leased 1']);
        assert.deepEqual((await rowsOf('new')).map(({ state, failing }) => [state, failing]), [[null, false]]);
    });
});
