// Input that would have narrowed a change is obeyed or refused, on every route that changes something.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { unique, useQueen, ZERO_UUID } from '../../lib/queen.mjs';

const G = { consumerGroup: 'g', subscriptionMode: 'all' };

describe('input that narrows a change', () => {
    const c = useQueen();
    const send = (route, body, headers) => {
        const [method, path] = route.includes(' ') ? route.split(' ') : ['POST', route];
        return c.queen.request(method, path.startsWith('/') ? path : `/api/v1/${path}`, { body: JSON.stringify(body), headers });
    };
    const refused = async (route, body, name, headers) => {
        const answer = await send(route, body, headers);
        assert.equal(answer.status, 400, `${route}: ${answer.text}`);
        assert.match(answer.text, new RegExp(`${name} [^"]*nothing was changed`), route);
    };
    const filled = async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        return [queue, `consumer-groups/g/queues/${queue}`];
    };

    it('a dry run in the body or the query changes nothing', async () => {
        const [queue, group] = await filled();
        const answer = { success: true, queue, consumerGroup: 'g', changed: true, dryRun: true };
        assert.deepEqual((await send(`${group}/pause`, { dryRun: true })).json, { ...answer, paused: true });
        assert.equal((await send(`${group}/pause`, { dryRun: false })).json.changed, true);
        assert.deepEqual((await send(`${group}/resume`, { dryRun: true })).json, { ...answer, paused: false });
        assert.equal((await send(`${group}/resume?dryRun`, {})).json.dryRun, true);
        await c.queen.nothing(queue, G);
        for (const body of ['{"dryRun":"yes"}', 'dryRun=true']) assert.equal((await c.queen.post(`/api/v1/${group}/resume`, body)).status, 400);
        assert.equal((await c.queen.post(`/api/v1/${group}/resume`, 'go on')).json.changed, true);
        for (const [route, body] of [['seek', { toEnd: true }], ['partitions/Default/seek']]) assert.equal((await send(`${group}/${route}?dryRun=true`, body)).status, 200);
        const batch = await c.queen.take(queue, ['a'], G);
        assert.equal((await send(`${group}/partitions/Default/end-lease?dryRun=1`, {})).json.ended, true);
        await batch.complete();
    });

    it('a route without a dry run refuses one', async () => {
        const [queue, group] = await filled();
        const item = { queue, payload: 1 }, ack = { transactionId: 'a', partitionId: ZERO_UUID, status: 'completed' };
        for (const [route, body] of [
            ['push', { items: [item] }], ['ack', ack], ['ack/batch', { acknowledgments: [ack] }],
            ['transaction', { operations: [{ type: 'push', items: [item] }] }],
            ['configure', { queue, options: { paused: true } }], ['configure', { queue, paused: true }],
            ['consumer-groups/g/subscription', { subscriptionTimestamp: 'now' }],
            [`dlq/${ZERO_UUID}/replay`, {}], [`messages/${ZERO_UUID}/a/retry`, {}], [`messages/${ZERO_UUID}/a/dlq`, {}],
            [`PUT kv/${queue}/k`, { value: 1, forever: true }], [`DELETE kv/${queue}/k`, {}], ['kv', { operations: [] }], ['locks', { operations: [] }],
            ['timers', { operations: [{ op: 'cancel', queue, timerKey: 'k' }] }], [`PUT schedules/${queue}/k`, { everySeconds: 9999, payload: 1 }],
            ['ephemeral/reset', { queue }], ['ephemeral/configure', { queue }], ['ephemeral/push', { queue, messages: [{ payload: 1 }] }],
            ['system/maintenance', { enabled: false }], ['system/maintenance/pop', { enabled: false }], ['system/kv-timers', { kv: true }],
            ['/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h', reset: true }],
        ]) {
            await refused(route, { ...body, dryRun: true }, 'dryRun');
            await refused(`${route}?dry_run`, body, 'dry_run');
        }
        await refused('configure', { queue, options: { paused: true, dryRun: true } }, 'dryRun');
        await refused(`GET pop/queue/${queue}?autoAck=true&dryRun=1`, undefined, 'dryRun');
        await refused(`${group}/seek`, { toEnd: true, dry_run: true }, 'dry_run');
        await refused(`PUT kv/${queue}/k`, { value: 1, forever: true, ifNotExists: true }, 'ifNotExists');
        await c.queen.take(queue, ['a'], { ...G, batch: 10 });
    });

    it('a selector that the route lacks is refused, unless it repeats the path', async () => {
        const queue = unique(), group = `consumer-groups/g/queues/${queue}`;
        await c.queen.push(queue, ['a']);
        for (const [route, body, name] of [
            [`${group}/pause`, { partition: 'p' }, 'partition'], [`${group}/pause?seconds=60`, {}, 'seconds'],
            [`${group}/seek`, { toEnd: true, partition: 'p' }, 'partition'], [`${group}/partitions/Default/end-lease`, { leaseId: ZERO_UUID }, 'leaseId'],
            ['consumer-groups/g/subscription', { subscriptionTimestamp: 'now', queue }, 'queue'], ['ephemeral/reset', { queue, partition: 'p' }, 'partition'],
            ['system/maintenance/pop', { enabled: false, queue }, 'queue'], ['system/maintenance/pop', { enabled: false, task: 't' }, 'task'],
        ]) await refused(route, body, name);
        const harmless = await send(`${group}/pause?_=1&dryRun=false`, { queue, consumerGroup: 'g', partition: '', comment: 'deploy' });
        assert.equal(harmless.json.changed, true);
        assert.match(harmless.headers['queen-warning'], /comment/);
    });

    for (const [what, request] of Object.entries({
        'a time in the query of a seek without a body': (queue, group) => [`${group}/partitions/Default/seek?timestamp=2026-03-01`, undefined, 'timestamp'],
        'a group in a configure that pauses': (queue) => ['configure', { queue, consumerGroup: 'g', options: { paused: true } }, 'consumerGroup'],
        'a partition in a configure that pauses': (queue) => ['configure?partition=p', { queue, paused: true }, 'partition'],
        'a queue named like the group': (queue) => [`consumer-groups/${queue}/subscription`, { subscriptionTimestamp: 'now', queue }, 'queue'],
        'a partition named like the queue': (queue, group) => [`${group}/seek`, { toEnd: true, partition: queue }, 'partition'],
        'a query that contradicts the body': (queue) => ['ephemeral/reset?queue=other', { queue }, 'queue'],
        'offset 0 in a seek': (queue, group) => [`${group}/partitions/Default/seek?offset=0`, undefined, 'offset'],
        'If-Match: * where a queue may be created': (queue) => ['configure', { queue }, 'If-Match', { 'If-Match': '*' }],
    })) {
        it(`${what} is refused`, async () => {
            const [queue, group] = await filled();
            await refused(...request(queue, group));
            await c.queen.take(queue, ['a'], G);
        });
    }

    it('input that narrows nothing is served', async () => {
        const [queue, group] = await filled(), labels = { namespace: 'n', task: 't', limit: 0 }, failures = [];
        const dead = unique();
        await deadLetters(c.queen, dead, ['x', 'y']);
        const [x, y] = (await c.queen.dlq({ queue: dead })).json.messages;
        const batch = await c.queen.take(queue, ['a'], G);
        for (const [route, body, headers] of [
            [`ephemeral/reset?queue=${queue}`, { queue }],
            [`messages/${batch.json.partitionId}/a/dlq?consumerGroup=g`, { consumerGroup: 'g', endLease: true }],
            [`messages/${x.partitionId}/${x.transactionId}/retry`, x], [`dlq/${y.id}/replay`, y],
            [`${group}/seek`, { toEnd: true, ...labels }], [`${group}/pause`, { ...labels, group: 'g', queueName: queue }],
            [`${group}/pause`, {}, { 'If-Match': '*' }], [`${group}/seek`, { toEnd: true }, { 'If-Match': '*' }],
            ['configure', { queue, consumerGroup: 'g', options: { leaseTime: 60 } }, { 'If-None-Match': '"abc"' }],
            ['configure', { queue, namespace: 'n', paused: true, ttl: 60 }],
            [`${group}/resume`, 'laundry run'],
        ]) {
            const answer = await send(route, body, headers);
            if (answer.status !== 200) failures.push(`${route}: ${answer.text}`);
        }
        assert.deepEqual(failures, []);
    });

    it('a condition in a header is refused by an action, and reported by a push', async () => {
        const [queue, group] = await filled();
        await refused('configure', { queue, options: { paused: true } }, 'If-None-Match', { 'If-None-Match': '*' });
        await refused('timers', { operations: [] }, 'If-None-Match', { 'If-None-Match': '*' });
        await refused(`${group}/pause`, {}, 'If-Match', { 'If-Match': '"1"' });
        await refused(`DELETE resources/queues/${queue}`, {}, 'If-Match', { 'If-Match': '"1"' });
        await c.queen.take(queue, ['a'], G);
        assert.match((await send('push', { items: [{ queue, payload: 1 }] }, { 'If-None-Match': '*' })).headers['queen-warning'], /If-None-Match/);
        assert.equal((await send(`DELETE resources/queues/${queue}`, {}, { 'If-Match': '*' })).json.deleted, true);
    });
});
