// Input that would have narrowed a change is obeyed or refused, on every route that changes something.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { ackOf, jobIds, jobQueue, jobRoutes, wide } from '../../lib/jobs.mjs';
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
        for (const body of ['{"dryRun":"yes"}', 'dryRun=true', 'go on']) assert.equal((await c.queen.post(`/api/v1/${group}/resume`, body)).status, 400);
        assert.equal((await c.queen.post(`/api/v1/${group}/resume`, {})).json.changed, true);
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
        ]) {
            const answer = await send(route, body, headers);
            if (answer.status !== 200) failures.push(`${route}: ${answer.text}`);
        }
        assert.deepEqual(failures, []);
    });

    it("the ids of an action's own target are served, and others are refused", async () => {
        const [queue, group] = await filled(), other = 'ffffffff-0000-0000-0000-000000000000';
        const end = `${group}/partitions/Default/end-lease`, seek = `${group}/partitions/Default/seek`;
        await c.queen.push(queue, ['b']);
        const take = async () => (await c.queen.take(queue, ['a'], { ...G, batch: 1 })).json;
        let lease = await take();
        const { partitionId, leaseId: stale } = lease, file = `messages/${partitionId}/a/dlq`;
        for (const request of [
            ({ leaseId }) => [end, { leaseId, partitionId, transactionId: 'a', consumerGroup: 'g' }], ({ messages }) => [end, messages[0]],
            ({ leaseId }) => [`${end}?leaseId=${leaseId.toUpperCase()}`], () => [end, { partition_id: partitionId, transactionIds: ['a'], offset: 0 }],
        ]) {
            const answer = await send(...request(lease));
            assert.equal(answer.json.ended, true, answer.text);
            assert.equal((await send(...request(lease))).json.ended, false, 'a repeat');
            lease = await take();
        }
        for (const [name, value] of Object.entries({ leaseId: stale, partitionId: other, transactionId: 'b', offset: 1 })) await refused(end, { [name]: value }, name);
        await refused(seek, { toEnd: true, partitionId: other }, 'partitionId');
        await refused(file, { consumerGroup: 'g', endLease: true, leaseId: stale }, 'leaseId');
        await c.queen.nothing(queue, G);
        assert.equal((await send(file, { ...lease.messages[0], consumerGroup: 'g', leaseId: lease.leaseId, endLease: true })).json.success, true);
        for (const dryRun of [true, false]) assert.equal((await send(seek, { toEnd: true, partitionId, dryRun })).status, 200);
        await c.queen.nothing(queue, G);

        const schedule = (await send(`PUT schedules/${queue}/k`, { everySeconds: 9999, payload: 1, partition: 'p' })).json;
        for (const action of ['pause', 'resume', 'run']) {
            await refused(`schedules/${queue}/k/${action}`, { partition: 'other' }, 'partition');
            assert.equal((await send(`schedules/${queue}/k/${action}`, schedule)).status, 200, action);
        }
    });

    it('a lease that has ended neither seeks nor files a dead letter, also while nothing is leased', async () => {
        for (const leaseScope of ['partition', 'message']) {
            const queue = await jobQueue(c.queen, ['a', 'b', 'c'], { leaseScope }), take = (id) => c.queen.take(queue, [id], { ...G, batch: 1 });
            const first = await take('a'), { leaseId } = first.json;
            await first.complete();
            await c.queen.take(queue, ['b'], { ...G, batch: 1, autoAck: true });
            const { partitionId } = leaseScope === 'message' ? (await jobRoutes(c.queen, queue).get('c')).json : first;
            await refused(`consumer-groups/g/queues/${queue}/partitions/Default/seek`, { toEnd: true, leaseId }, 'leaseId');
            await refused(`messages/${partitionId}/c/dlq`, { consumerGroup: 'g', leaseId }, 'leaseId');
            await take('c');
        }
    });

    const runningJobs = async () => {
        const queue = await jobQueue(c.queen, jobIds(6)), jobs = [];
        for (const count of [4, 2]) jobs.push(...(await c.queen.pop(queue, { ...G, ...wide(count) })).json.messages);
        assert.equal(new Set(jobs.map((job) => job.leaseId)).size, 2);
        const running = async () => (await jobRoutes(c.queen, queue).list({ state: 'running' })).json.jobs.map((job) => job.transactionId).sort().join(' ');
        return { queue, jobs, running, partitions: `consumer-groups/g/queues/${queue}/partitions` };
    };

    it('the ids of running jobs end their leases, and no others', async () => {
        const { jobs, running, partitions } = await runningJobs(), end = `${partitions}/Default/end-lease`;
        await refused(end, { leaseId: ZERO_UUID }, 'leaseId');
        await refused(end, { transactionId: 'other' }, 'transactionId');
        await refused(end, { leaseId: jobs[4].leaseId, transactionId: 'j0' }, '(leaseId|transactionId)');
        await refused(`${partitions}/${jobs[0].partitionId}/end-lease`, { leaseId: jobs[4].leaseId }, 'leaseId');
        await refused(`${partitions}/${jobs[0].partitionId}/end-lease`, { partitionId: jobs[1].partitionId }, 'partitionId');
        for (const [route, body, left] of [
            [end, jobs[0], 'j1 j2 j3 j4 j5'], [end, { transactionIds: ['j1'] }, 'j2 j3 j4 j5'], [end, { leaseId: jobs[4].leaseId }, 'j2 j3'],
            [end, { partitionId: jobs[2].partitionId }, 'j3'], [`${partitions}/${jobs[3].partitionId}/end-lease`, { leaseId: jobs[3].leaseId, offset: 3 }, ''],
        ]) {
            for (const ended of [true, false]) {
                const answer = await send(route, body);
                assert.equal(answer.json.ended, ended, answer.text);
                assert.equal(await running(), left);
            }
        }
    });

    it("a job's ids serve a dead letter, and a seek unless another job runs", async () => {
        const { jobs, running, partitions } = await runningJobs(), seek = `${partitions}/Default/seek`;
        const file = ({ partitionId, transactionId }, leaseId) => [`messages/${partitionId}/${transactionId}/dlq`, { consumerGroup: 'g', endLease: true, leaseId }];
        await refused(...file(jobs[4], jobs[0].leaseId), 'leaseId');
        await refused(seek, { toEnd: true, leaseId: jobs[0].leaseId }, 'leaseId');
        for (const job of jobs.slice(4)) assert.equal((await send(...file(job, job.leaseId))).json.success, true);
        await refused(seek, { toEnd: true, partitionId: jobs[0].partitionId }, 'partitionId');
        assert.equal(await running(), 'j0 j1 j2 j3');
        assert.equal((await send(seek, { toEnd: true, leaseId: jobs[0].leaseId })).status, 200);
        assert.equal(await running(), '');
    });

    it('the ids of a leased retry are served, and those of an earlier message are refused', async () => {
        const queue = unique(), end = `consumer-groups/g/queues/${queue}/partitions/Default/end-lease`;
        await c.queen.configure(queue, { retryMode: 'later', retryDelay: 0 });
        await c.queen.push(queue, ['a', 'b']);
        await (await c.queen.take(queue, ['a'], { ...G, batch: 1 })).complete();
        const [nacked] = (await c.queen.take(queue, ['b'], G)).json.messages;
        await send('ack', ackOf(nacked, 'failed'));
        await c.queen.take(queue, ['b'], G);
        for (const [name, value] of Object.entries({ leaseId: nacked.leaseId, transactionId: 'a', offset: 0 })) await refused(end, { [name]: value }, name);
        for (const ended of [true, false]) assert.equal((await send(end, { transactionId: 'b', offset: 1 })).json.ended, ended);
        await c.queen.take(queue, ['b'], G);
    });

    it('a selector or condition that repeats the request or excludes nothing is served', async () => {
        const [queue, group] = await filled(), time = '2026-03-01T00:00:00Z', failures = [];
        const { partitionId } = await c.queen.take(queue, ['a'], G);
        for (const [route, body] of [
            [`messages/${partitionId}/a/dlq`, { consumerGroup: 'g', group: 'g', endLease: true }],
            [`${group}/pause`, { queues: [queue], groups: ['g'] }], [`${group}/pause?partition=*`, { partitions: ['*'] }],
            [`${group}/pause`, { until: 0, olderThan: false, limit: -1 }], [`${group}/pause`, { tenant: '00000000-0000-0000-0000-000000000001' }],
            [`${group}/pause`, { dryRun: true, dry_run: true }], [`${group}/resume?ifMatch=`, { expectedVersion: '' }],
            [`${group}/seek`, { timestamp: time, to: time }], [`${group}/partitions/Default/seek`, { toEnd: true, partitions: ['Default'] }],
            ['consumer-groups/g/subscription', { subscriptionTimestamp: time, from: time }],
            ['ephemeral/reset', { queue, queueName: queue }], ['system/maintenance/pop?queue=*', { enabled: false }],
            ['configure', { queue, paused: true, partitions: 8 }], ['configure', { queue: unique(), mode: 'create', ifNotExists: true }],
            [`PUT kv/${queue}/k`, { value: 1, forever: true, expect: 0, ifNotExists: true, expectedVersion: 0 }],
            [`DELETE ${group}?group=g`, { queues: [queue] }], [`DELETE resources/queues/${queue}`, { queueName: queue }],
        ]) {
            const answer = await send(route, body);
            if (answer.status !== 200) failures.push(`${route}: ${answer.text}`);
        }
        assert.deepEqual(failures, []);
        await refused(`${group}/pause`, { queues: [queue, 'other'] }, 'queues');
        await refused(`${group}/pause`, { timestamp: time, from: time }, 'from');
        await refused(`${group}/pause`, { tenant: 'ffffffff-0000-0000-0000-000000000000' }, 'tenant');
        await refused('system/maintenance/pop', { enabled: false, tenant: '00000000-0000-0000-0000-000000000001' }, 'tenant');
        await refused(`PUT kv/${queue}/k`, { value: 1, forever: true, expect: 5, ifNotExists: true }, 'ifNotExists');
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
