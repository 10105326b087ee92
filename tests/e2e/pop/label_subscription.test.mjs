// A group that pops by namespace or task is subscribed to the queues that get those labels later.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ageMessages, segmentCount } from '../../lib/internals/segments.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';

const item = (queue, id) => ({ queue, transactionId: id, payload: id });

/** The calls of one client. */
function clientOf(c, headers = {}) {
    async function send(method, path, body) {
        const answer = await c.queen.request(method, `/api/v1/${path}`, { headers, body: body && JSON.stringify(body) });
        assert.ok(answer.status < 300, `${path}: ${answer.text}`);
        return answer;
    }
    return {
        send,
        push: (queue, id) => send('POST', 'push', { items: [item(queue, id)] }),
        /** Completes what the pop gets, and returns the ids. */
        async pop(parameters) {
            const answer = await send('GET', `pop${query({ batch: 100, partitions: 64, autoAck: true, ...parameters })}`);
            return answer.status === 204 ? [] : answer.json.messages.map(({ transactionId }) => transactionId).sort();
        },
        /** The lag of each group of a queue. */
        lags: async (queue) => Object.fromEntries((await send('GET', `consumer-groups${query({ queue })}`)).json.map(({ name, totalLag }) => [name, totalLag])),
    };
}

const newConsumer = (more) => ({ namespace: unique('n'), consumerGroup: unique('g'), subscriptionMode: 'new', ...more });

describe('a subscription by labels', () => {
    const c = useQueen({ workers: 1, env: { RETENTION_INTERVAL: '100' } });
    const { send, push, pop, lags } = clientOf(c);

    const WAYS_TO_JOIN = {
        'a push creates': (queue) => push(queue, 'm'),
        'a transaction creates': (queue) => send('POST', 'transaction', { operations: [{ type: 'push', items: [item(queue, 'm')] }] }),
        'a delayed push creates': (queue) => send('POST', 'push', { items: [{ ...item(queue, 'm'), delaySeconds: 1 }] }),
        'a timer creates': (queue) => send('POST', 'timers', { operations: [{ op: 'schedule', queue, timerKey: 'k', txn: 'm', delayMs: 1, payload: btoa('1') }] }),
        'the outbox creates': (queue) => c.instance.psql(`select queen.push('${queue}', 'p', '1'::jsonb, transaction_id => 'm')`),
        async 'configure creates'(queue) {
            await c.queen.configure(queue);
            await push(queue, 'm');
        },
        async 'configure creates for jobs'(queue) {
            await c.queen.configure(queue, { profile: 'jobs' });
            await push(queue, 'm');
        },
    };
    for (const [way, join] of Object.entries(WAYS_TO_JOIN)) {
        it(`covers a queue that ${way}, also in the lag before the next pop`, async () => {
            const consumer = newConsumer(), queue = `${consumer.namespace}.two`;
            await push(`${consumer.namespace}.one`, 'before');
            assert.deepEqual(await pop(consumer), []);
            await join(queue);
            await until(async () => await segmentCount(c.instance, queue) === 1, 'the message is stored');
            assert.deepEqual(await lags(queue), { [consumer.consumerGroup]: 1 });
            assert.deepEqual(await pop(consumer), ['m']);
        });
    }

    it('gets what followed it from a queue that is relabelled', async () => {
        const consumer = newConsumer(), queue = unique();
        await push(queue, 'before');
        await pop(consumer);
        await push(queue, 'after');
        await c.queen.configure(queue, { namespace: consumer.namespace });
        assert.deepEqual(await lags(queue), { [consumer.consumerGroup]: 1 });
        assert.deepEqual(await pop(consumer), ['after']);
    });

    it('needs every label that the pop named', async () => {
        const [namespace, task] = [unique('n'), unique('t')];
        const byTask = newConsumer({ namespace: undefined, task }), byBoth = newConsumer({ namespace, task });
        for (const consumer of [byTask, byBoth]) await pop(consumer);
        await push(`${namespace}.${task}`, 'both');
        await push(`${unique()}.${task}`, 'task');
        await push(`${namespace}.other`, 'namespace');
        assert.deepEqual([await pop(byTask), await pop(byBoth), await lags(`${namespace}.other`)], [['both', 'task'], ['both'], {}]);
    });

    it('is made by a poll that waits, and by subscriptionFrom', async () => {
        for (const more of [{ wait: true, timeout: 1 }, { subscriptionMode: undefined, subscriptionFrom: 'now' }]) {
            const consumer = newConsumer(more);
            await pop(consumer);
            await quiet(c.instance);
            await push(`${consumer.namespace}.two`, 'm');
            assert.deepEqual(await pop({ ...consumer, timeout: 20000 }), ['m']);
        }
    });

    it('keeps the time of subscriptionFrom, until the start time is changed', async () => {
        const hoursAgo = (hours) => new Date(Date.now() - hours * 3600_000).toISOString();
        const consumer = newConsumer({ subscriptionFrom: hoursAgo(1) });
        async function relabelOld() {
            const queue = unique();
            await push(queue, 'old');
            await ageMessages(c.instance, queue, '2 hours');
            await push(queue, 'recent');
            await c.queen.configure(queue, { namespace: consumer.namespace });
            return pop({ ...consumer, subscriptionFrom: undefined });
        }
        await pop(consumer);
        assert.deepEqual(await relabelOld(), ['recent']);
        await send('POST', `consumer-groups/${consumer.consumerGroup}/subscription`, { subscriptionTimestamp: hoursAgo(3) });
        assert.deepEqual(await relabelOld(), ['old', 'recent']);
    });

    it('keeps retention from deleting what only another group has completed', async () => {
        const consumer = newConsumer({ subscriptionMode: 'all' }), kept = `${consumer.namespace}.kept`, witness = unique();
        await pop(consumer);
        for (const queue of [kept, witness]) {
            await c.queen.configure(queue, { retentionEnabled: true, completedRetentionSeconds: 60 });
            await push(queue, 'm');
            await (await c.queen.take(queue, ['m'], { consumerGroup: 'other' })).complete();
            await ageMessages(c.instance, queue, '1 hour');
        }
        await until(async () => await segmentCount(c.instance, witness) === 0, 'retention has run');
        assert.deepEqual(await pop(consumer), ['m']);
    });

    it('is not made by a pop without a group, which gets every message anyway', async () => {
        for (const more of [{}, { wait: true, timeout: 1 }]) {
            const consumer = newConsumer({ consumerGroup: undefined, ...more }), queue = `${consumer.namespace}.two`;
            await pop(consumer);
            await quiet(c.instance);
            await push(queue, 'm');
            assert.deepEqual(await lags(queue), {});
            assert.deepEqual(await pop({ ...consumer, timeout: 20000 }), ['m']);
        }
    });

    it('lets the first pop choose conflation', async () => {
        const consumer = newConsumer({ conflation: true, autoAck: undefined });
        await pop(consumer);
        for (const id of ['older', 'newest']) await push(`${consumer.namespace}.two`, id);
        assert.deepEqual(await pop(consumer), ['newest']);
    });

    it('does not keep configure from treating the queue of a delayed push as new', async () => {
        const consumer = newConsumer(), queue = `${consumer.namespace}.two`;
        await pop(consumer);
        await send('POST', 'push', { items: [{ ...item(queue, 'm'), delaySeconds: 3600 }] });
        assert.equal((await send('POST', 'configure', { queue, mode: 'create' })).json.options.leaseTime, 300);
    });

    it('ends with the deletion of the group, but not with a smaller removal', async () => {
        const consumer = newConsumer(), { namespace, consumerGroup } = consumer, group = `consumer-groups/${consumerGroup}`;
        await push(`${namespace}.a`, 'm');
        await pop(consumer);
        const { headers } = await send('DELETE', `${group}/queues/${namespace}.a`);
        assert.match(headers['queen-warning'], /stays subscribed .* DELETE \/api\/v1\/consumer-groups\/:group$/);
        await send('DELETE', `${group}?deleteMetadata=false`);
        await push(`${namespace}.b`, 'm');
        assert.deepEqual([await lags(`${namespace}.a`), await lags(`${namespace}.b`)], [{}, { [consumerGroup]: 1 }]);

        await send('DELETE', group);
        await push(`${namespace}.c`, 'm');
        assert.deepEqual([await lags(`${namespace}.c`), await pop(consumer)], [{}, []]);
    });

    it('is made again by a consumer that keeps polling after the deletion', async () => {
        const consumer = newConsumer({ wait: true, timeout: 20000, batch: 1, partitions: 1 }), { namespace, consumerGroup } = consumer;
        await c.queen.configure(`${namespace}.one`);
        const waiting = pop(consumer);
        await quiet(c.instance);
        await send('DELETE', `consumer-groups/${consumerGroup}`);
        await quiet(c.instance);
        await push(`${namespace}.one`, 'first');
        assert.deepEqual(await waiting, ['first']);
        await push(`${namespace}.two`, 'second');
        assert.deepEqual(await pop(consumer), ['second']);
    });
});

describe('a subscription by labels, with tokens and the default mode new', () => {
    const c = useQueen({ workers: 1, env: { DEFAULT_SUBSCRIPTION_MODE: 'new', JWT_ENABLED: 'true', JWT_ALGORITHM: 'HS256', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });
    const holder = async (claims) => clientOf(c, { authorization: `Bearer ${await sign({ role: 'admin', ...claims })}` });
    const consumer = { namespace: 'n', consumerGroup: 'g' };

    it('stays within its tenant', async () => {
        const [own, other] = [await holder({ tenant: randomUUID() }), await holder({ tenant: randomUUID() })];
        await own.pop(consumer);
        await other.send('DELETE', 'consumer-groups/g');
        for (const client of [own, other]) await client.push('n.two', 'm');
        assert.deepEqual([await own.pop(consumer), await other.lags('n.two')], [['m'], {}]);
    });

    it('covers only the queues of its claim, and a token with another claim cannot end it', async () => {
        const tenant = randomUUID();
        const [admin, own, other] = await Promise.all([undefined, ['n.a*'], ['n.b*']].map((queues) => holder({ tenant, queues })));
        await own.pop(consumer);
        await other.send('DELETE', 'consumer-groups/g');
        for (const queue of ['n.a1', 'n.b1']) await admin.push(queue, 'm');
        assert.deepEqual([await admin.lags('n.a1'), await admin.lags('n.b1')], [{ g: 1 }, {}]);
        await admin.send('DELETE', 'consumer-groups/g');
        await admin.push('n.a2', 'm');
        assert.deepEqual(await admin.lags('n.a2'), {});
    });
});
