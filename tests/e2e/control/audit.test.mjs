// The audit log: every route is audited or exempt, and a record survives levels, floods, departures and failures.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { checkout, signal } from '../../lib/instance.mjs';
import { lockPartitionsSql, STOP_QUEUE_DELETIONS } from '../../lib/internals/log_locks.mjs';
import { openDeletionCount, purgeDeletedPartitions } from '../../lib/internals/removals.mjs';
import { STATEMENTS } from '../../lib/internals/sessions.mjs';
import { storedQueueNames } from '../../lib/internals/stored_queue.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { ack, caller, methodOf, populate, put, timer } from '../../lib/tenant_routes.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';

const V1 = '/api/v1';
const QUEUE = 'shop.orders';
const DEFAULT_TENANT = '00000000-0000-0000-0000-000000000001';
const SUSPENDED = randomUUID();
const PAST = '2020-01-01T00:00:00Z';
const position = (partition, offset, consumerGroup = 'g') => ({ queue: QUEUE, consumerGroup, partition, offset });
const replayed = (w) => ({ message: 'dlq.replay', count: '1', queue: QUEUE, group: 'g', partition: w.mark, transaction_id: 'dead', dlq_id: w.letterId });

/* For a populated tenant: [target, body, fields of the last line]. */
const audited = {
    'POST api/v1/tokens': () => [`${V1}/tokens`, { sub: 'd1', ttlSeconds: 60 }, { message: 'token.mint', count: '1', sub: 'd1', expires_in: '60' }],
    'POST api/v1/blocks': () => [`${V1}/blocks`, { sub: 'd1' }, { message: 'block.add', count: '1', sub: 'd1' }],
    'DELETE api/v1/blocks': () => [`${V1}/blocks?sub=d1`, undefined, { message: 'block.remove', count: '0', sub: 'd1' }],
    'POST api/v1/configure': () => [`${V1}/configure`, { queue: QUEUE, options: { retryLimit: 9 } }, { message: 'queue.configure', count: '1', queue: QUEUE }],
    'POST api/v1/definitions': () => [`${V1}/definitions`, { queues: { defined: {} } }, { message: 'queue.configure', count: '11', queue: 'defined' }],
    'POST api/v1/workers/:/definitions': () => [`${V1}/workers/w/definitions`, { queues: { worked: {} } }, { message: 'queue.configure', count: '11', queue: 'worked', worker_id: 'w' }],
    'POST api/v1/definitions/create': () => [`${V1}/definitions/create`, { queues: { used: {} } }, { message: 'queue.configure', count: '11', queue: 'used' }],
    'POST api/v1/apply': () => [`${V1}/apply`, { queues: { fresh: { options: { retryLimit: 9 } } } }, { message: 'queue.configure', count: '3', queue: 'fresh' }],
    'DELETE api/v1/resources/queues/:': () => [`${V1}/resources/queues/${QUEUE}`, undefined, { message: 'queue.delete', count: '3', queue: QUEUE, timers: '2' }],
    'DELETE api/v1/queues/:/clear': (w) => [`${V1}/queues/${QUEUE}/clear?partition=${w.mark}`, undefined,
        { message: 'queue.clear', count: '3', queue: QUEUE, partition: w.mark }],
    'POST api/v1/queues/:/erase': (w) => [`${V1}/queues/${QUEUE}/erase`, { partition: w.mark },
        { message: 'partition.erase', count: '8', queue: QUEUE, partition: w.mark, force: 'false', complete: 'true' }],
    'POST api/v1/queues/:/truncate': async (w) => {
        await w.ok('POST', `${V1}/push`, { items: [1, 2].map((payload) => ({ queue: 'ordered', partition: w.mark, payload })) });
        return [`${V1}/queues/ordered/truncate`, { partition: w.mark, beforeOffset: 1, force: true },
            { message: 'partition.truncate', count: '1', queue: 'ordered', partition: w.mark, before_offset: '1', force: 'true' }];
    },
    'DELETE api/v1/dlq': () => [`${V1}/dlq?queue=${QUEUE}&consumerGroup=g&from=${PAST}`, undefined,
        { message: 'dlq.purge', count: '1', queue: QUEUE, group: 'g', from: PAST }],
    'POST api/v1/dlq/replay': () => [`${V1}/dlq/replay`, { queue: QUEUE }, { message: 'dlq.replay', count: '1', queue: QUEUE }],
    'POST api/v1/dlq/:/replay': (w) => [`${V1}/dlq/${w.letterId}/replay`, { queue: 'other' }, { ...replayed(w), to_queue: 'other' }],
    'POST api/v1/messages/:/:/retry': (w) => [`${V1}/messages/${w.partitionId}/dead/retry`, {}, replayed(w)],
    'DELETE api/v1/messages/:/:': (w) => [`${V1}/messages/${w.partitionId}/dead`, undefined,
        { message: 'dlq.delete', count: '1', queue: QUEUE, partition: w.mark, transaction_id: 'dead' }],
    'POST api/v1/messages/:/:/dlq': async (w) => {
        await w.ok('POST', `${V1}/ack`, { transactionId: 'held', partitionId: w.partitionId, leaseId: w.leaseId, consumerGroup: 'g' });
        return [`${V1}/messages/${w.partitionId}/next/dlq`, { consumerGroup: 'g' }, { message: 'dlq.add', count: '1', queue: QUEUE, group: 'g', transaction_id: 'next' }];
    },
    'DELETE api/v1/consumer-groups/:': () => [`${V1}/consumer-groups/g`, undefined, { message: 'group.delete', count: '1', group: 'g', subscriptions: '1' }],
    'DELETE api/v1/consumer-groups/:/queues/:': () => [`${V1}/consumer-groups/g/queues/${QUEUE}`, undefined,
        { message: 'group.delete', count: '1', queue: QUEUE, group: 'g' }],
    'POST api/v1/consumer-groups/:/subscription': () => [`${V1}/consumer-groups/g/subscription`, { subscriptionTimestamp: PAST },
        { message: 'group.subscription', count: '1', group: 'g', to: PAST }],
    'POST api/v1/consumer-groups/:/queues/:/seek': () => [`${V1}/consumer-groups/g/queues/${QUEUE}/seek`, { toEnd: true },
        { message: 'group.seek', count: '1', queue: QUEUE, group: 'g', to: 'end' }],
    'POST api/v1/consumer-groups/:/queues/:/partitions/:/seek': (w) => [`${V1}/consumer-groups/g/queues/${QUEUE}/partitions/${w.mark}/seek`, { timestamp: PAST },
        { message: 'group.seek', count: '1', partition: w.mark, to: PAST }],
    'POST api/v1/consumer-groups/:/queues/:/configure': () => [`${V1}/consumer-groups/g/queues/${QUEUE}/configure`, { options: { retryLimit: 9 } },
        { message: 'group.configure', count: '1', queue: QUEUE, group: 'g', changes: 'retryLimit' }],
    'POST api/v1/consumer-groups/:/queues/:/pause': () => [`${V1}/consumer-groups/g/queues/${QUEUE}/pause`, undefined,
        { message: 'group.pause', count: '1', queue: QUEUE, group: 'g' }],
    'POST api/v1/consumer-groups/:/queues/:/resume': async (w) => {
        await w.ok('POST', `${V1}/consumer-groups/g/queues/${QUEUE}/pause`);
        return [`${V1}/consumer-groups/g/queues/${QUEUE}/resume`, undefined, { message: 'group.resume', count: '1', queue: QUEUE, group: 'g' }];
    },
    'POST api/v1/consumer-groups/:/queues/:/partitions/:/end-lease': (w) => [`${V1}/consumer-groups/g/queues/${QUEUE}/partitions/${w.mark}/end-lease`, undefined,
        { message: 'lease.end', count: '1', queue: QUEUE, group: 'g', partition: w.mark }],
    'PUT api/v1/schedules/:/*': () => [`${V1}/schedules/${QUEUE}/s`, { everySeconds: 99999, payload: 1 }, { message: 'schedule.put', count: '1', queue: QUEUE, key: 's' }],
    'DELETE api/v1/schedules/:/*': () => [`${V1}/schedules/${QUEUE}/s`, undefined, { message: 'schedule.delete', count: '1', queue: QUEUE, key: 's' }],
    'POST api/v1/schedules/:/*/pause': () => [`${V1}/schedules/${QUEUE}/s/pause`, undefined, { message: 'schedule.pause', count: '1', queue: QUEUE, key: 's' }],
    'POST api/v1/schedules/:/*/resume': async (w) => {
        await w.ok('POST', `${V1}/schedules/${QUEUE}/s/pause`);
        return [`${V1}/schedules/${QUEUE}/s/resume`, undefined, { message: 'schedule.resume', count: '1', queue: QUEUE, key: 's' }];
    },
    'POST api/v1/schedules/:/*/run': () => [`${V1}/schedules/${QUEUE}/s/run`, { transactionId: 'r' },
        { message: 'schedule.run', count: '1', queue: QUEUE, key: 's', transaction_id: 'r' }],
    'POST api/v1/jobs/:': () => [`${V1}/jobs/${QUEUE}`, { action: 'run', state: 'dead' }, { message: 'job.run', count: '1', queue: QUEUE, group: 'g', state: 'dead' }],
    'POST api/v1/jobs/:/:/cancel': (w) => [`${V1}/jobs/${QUEUE}/${w.mark}/cancel`, undefined, { message: 'job.cancel', count: '1', queue: QUEUE, transaction_id: w.mark }],
    'POST api/v1/jobs/:/:/move': (w) => [`${V1}/jobs/${QUEUE}/${w.mark}/move`, { delaySeconds: 7200 }, { message: 'job.move', count: '1', queue: QUEUE, transaction_id: w.mark }],
    'POST api/v1/jobs/:/:/run': (w) => [`${V1}/jobs/${QUEUE}/dead/run`, undefined,
        { message: 'job.run', count: '1', queue: QUEUE, group: 'g', partition: w.mark, transaction_id: 'dead' }],
    'POST api/v1/kv': () => [`${V1}/kv`, [{ op: 'delete', ns: 'ns', key: 'k' }], { message: 'kv.delete', count: '1', namespace: 'ns', key: 'k' }],
    'DELETE api/v1/kv/:/*': () => [`${V1}/kv/ns/k`, undefined, { message: 'kv.delete', count: '1', namespace: 'ns', key: 'k' }],
    'POST api/v1/timers': (w) => [`${V1}/timers`, { operations: [{ op: 'cancel', queue: QUEUE, timerKey: 't' }, timer(w, 'u')] },
        { message: 'timer.cancel', count: '1', queue: QUEUE, key: 't' }],
    'DELETE api/v1/timers/:/*': () => [`${V1}/timers/${QUEUE}/t`, undefined, { message: 'timer.cancel', count: '1', queue: QUEUE, key: 't' }],
    'POST api/v1/transaction': (w) => [`${V1}/transaction`, { positions: [position(w.mark, 3)] },
        { message: 'group.position', count: '1', queue: QUEUE, group: 'g', partition: w.mark, to: '3' }],
    'POST api/v1/ephemeral/configure': () => [`${V1}/ephemeral/configure`, { queue: QUEUE, options: { maxLength: 5, retryLimit: 5 } },
        { message: 'ephemeral.configure', count: '1', queue: QUEUE, changes: 'maxLength: 10000 -> 5' }],
    'POST api/v1/ephemeral/reset': () => [`${V1}/ephemeral/reset`, { queue: QUEUE }, { message: 'ephemeral.reset', count: '1', queue: QUEUE }],
    'DELETE api/v1/ephemeral/queue/:': () => [`${V1}/ephemeral/queue/${QUEUE}`, undefined, { message: 'ephemeral.delete', count: '1', queue: QUEUE }],
    'POST streams/v1/queries': () => ['/streams/v1/queries', { name: QUEUE, source_queue: QUEUE, config_hash: 'other', reset: true },
        { message: 'stream.reset', count: '1', query: QUEUE, queue: QUEUE }],
};

/* For the operator: [body, fields of the last line]. */
const switches = {
    'POST api/v1/system/maintenance': [{ enabled: false }, { message: 'maintenance.set', count: '1', switch: 'push', enabled: 'false' }],
    'POST api/v1/system/maintenance/pop': [{ enabled: false }, { message: 'maintenance.set', count: '1', switch: 'pop', enabled: 'false' }],
    'POST api/v1/system/kv-timers': [{ kv: true, timersFire: true }, { message: 'switches.set', count: '2', kv: 'true', timers_fire: 'true' }],
    'POST api/v1/system/suspensions': [{ tenant: SUSPENDED, suspended: true }, { message: 'tenant.suspend', count: '1', of_tenant: SUSPENDED }],
};

const exempt = {
    'only reads': ['POST api/v1/fetch', 'POST api/v1/fetch/offsets', 'POST api/v1/partitions/changed', 'POST api/v1/feed', 'POST api/v1/resources/kv/list',
        'POST streams/v1/state/get', 'POST streams/v1/state/partitions', 'GET api/v1/system/maintenance', 'GET api/v1/system/maintenance/pop',
        'GET api/v1/system/kv-timers', 'GET api/v1/system/shared-state', 'GET api/v1/system/suspensions'],
    'stores data': ['POST api/v1/push', 'POST api/v1/ephemeral/push', 'POST api/v1/traces', 'PUT api/v1/kv/:/*'],
    'is part of consuming a message': ['POST api/v1/ack', 'POST api/v1/ack/batch', 'POST api/v1/lease/:/extend', 'POST api/v1/ephemeral/ack',
        'POST api/v1/pop/queues', 'POST api/v1/jobs/:/:/progress', 'POST api/v1/workers/:',
        'POST streams/v1/claim', 'POST streams/v1/cycle'],
    'releases only a permit whose token the caller holds': ['POST api/v1/locks'],
    'only measures again': ['POST api/v1/stats/refresh'],
};

describe('the audit log', () => {
    const c = useQueen({ workers: 1, env: {
        QUEEN_ADMIT_WAIT_MS: '50000', // the statement of a killed worker must outlast a lock
        QUEEN_LOG_FORMAT: 'json', QUEEN_LOG_LEVEL: 'error',
        JWT_ENABLED: 'true', JWT_ALGORITHM: 'HS256', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant',
    } });
    const parse = (text) => text.split('\n').filter((line) => line.startsWith('{')).map((line) => JSON.parse(line)).filter((line) => line.target === 'audit');
    const linesOf = (id, log = 'worker') => parse(c.instance.log(log)).filter((line) => line.request === id);
    const outcomes = (id) => linesOf(id).map((line) => [line.outcome, line.count].join(' ').trim());
    const assertHas = (line, fields) => assert.deepEqual(line, { ...line, ...fields });

    /* call() gives the request's id at once, and the answer later. */
    async function admin(claims = { tenant: randomUUID() }) {
        const token = await sign({ role: 'admin', sub: 'alice', ...claims });
        const headers = { authorization: `Bearer ${token}` };
        const call = (method, target, body, options) => {
            const id = unique('request');
            const sent = { ...options, headers: { ...headers, 'X-Request-Id': id, 'X-Forwarded-For': '192.0.2.1' }, body: body && JSON.stringify(body) };
            return { id, answer: c.queen.request(method, target, sent) };
        };
        const done = async (...request) => {
            const { id, answer } = call(...request);
            await answer;
            return id;
        };
        return { ...caller(c.queen, headers), call, done, token, tenant: claims.tenant ?? DEFAULT_TENANT };
    }

    const fill = (who, queue, partitions) => who.ok('POST', `${V1}/push`,
        { items: Array.from({ length: 2 * partitions }, (_, i) => ({ queue, partition: `p${1000 + (i % partitions)}`, payload: i })) });

    async function assertAudited(who, route, target, body, fields) {
        const id = await who.done(methodOf(route), target, body);
        assert.match(outcomes(id).join(), /^(started,)?done \d+$/);
        assertHas(linesOf(id).at(-1), { subject: 'alice', tenant: who.tenant, address: '127.0.0.1', ...fields });
        assert.ok(!c.instance.log('worker').includes(who.token));
    }

    it('has a case or an exemption for every route that is no plain GET', () => {
        const table = fs.readFileSync(`${checkout}/app/worker/routes.c`, 'utf8');
        const routes = [...table.matchAll(/"([A-Z]+)",\s*"([^"]*)",\s*ACCESS_(\w+)/g)]
            .filter(([, method, , access]) => method !== 'GET' || access === 'ADMIN').map(([, method, path]) => `${method} ${path}`);
        assert.deepEqual([...Object.keys(audited), ...Object.keys(switches), ...Object.values(exempt).flat()].sort(), routes.sort());
    });

    for (const [route, request] of Object.entries(audited)) {
        it(`records ${route}`, async () => {
            const w = await populate(await admin());
            await assertAudited(w, route, ...await request(w));
        });
    }

    for (const [route, [body, fields]] of Object.entries(switches)) {
        it(`records ${route}`, async () => assertAudited(await admin({ role: 'operator' }), route, `/${route.split(' ')[1]}`, body, fields));
    }

    it('records the deletes, cancels and positions of a transaction, unless it consumes or rolls back', async () => {
        const w = await populate(await admin());
        const commit = async (body, success = true) => {
            const { id, answer } = w.call('POST', `${V1}/transaction`, body);
            assert.equal((await answer).json.success, success);
            return linesOf(id).map((line) => [line.message, line.outcome, line.count, line.key ?? line.group, line.to].join(' ').trim());
        };
        const changes = {
            kv: [put(w, 'other'), { op: 'delete', ns: 'ns', key: 'absent' }, { op: 'delete', ns: 'ns', key: 'k' }],
            timers: [timer(w, 'u'), { op: 'cancel', queue: QUEUE, timerKey: 'absent' }, { op: 'cancel', queue: QUEUE, timerKey: 't' }],
            positions: [position('a', 5), position('b', 7), position('a', null, 'h')],
        };
        assert.deepEqual(await commit({ ...changes, positions: [{ ...position('a', 0), queue: 'absent' }] }, false), []);
        assert.deepEqual(await commit(changes),
            ['group.position done 2 g', 'group.position done 1 h start', 'kv.delete done 1 k', 'timer.cancel done 1 t']);
        assert.deepEqual(await commit({ requiredLeases: [w.leaseId], timers: [{ op: 'cancel', queue: QUEUE, timerKey: 'u' }] }), []);
        assert.deepEqual(await commit({ operations: [{ type: 'ack', ...ack(w) }], kv: [{ op: 'delete', ns: 'other', key: 'k' }] }), []);
    });

    it('has no rate limit', async () => {
        const w = { ...await admin(), queue: QUEUE, mark: 'm' };
        const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
        await w.ok('POST', `${V1}/timers`, { operations: keys.map((key) => timer(w, key)) });
        const id = await w.done('POST', `${V1}/timers`, { operations: keys.map((timerKey) => ({ op: 'cancel', queue: QUEUE, timerKey })) });
        assert.deepEqual(linesOf(id).map((line) => line.key), keys);
    });

    it('does not report dry runs, refusals and misses as changes', async () => {
        const w = await populate(await admin());
        const reader = await admin({ tenant: w.tenant, role: 'read-only' });
        const seek = `${V1}/consumer-groups/g/queues/${QUEUE}/seek`;
        for (const id of [
            await w.done('POST', seek, { toEnd: true, dryRun: true }),
            await w.done('POST', `${V1}/dlq/replay`, { queue: QUEUE, dryRun: true }),
            await w.done('POST', `${V1}/queues/${QUEUE}/erase`, { partition: w.mark, dryRun: true }),
            await w.done('DELETE', `${V1}/queues/${QUEUE}/clear?partiton=x`),
            await w.done('DELETE', `${V1}/timers/${QUEUE}/absent`),
            await w.done('DELETE', `${V1}/schedules/${QUEUE}/absent`),
            await w.done('POST', `${V1}/consumer-groups/g/queues/${QUEUE}/partitions/${w.mark}/end-lease`, { dryRun: true }),
            await w.done('POST', `${V1}/ephemeral/configure`, { queue: QUEUE }),
            await w.done('POST', '/streams/v1/queries', { name: QUEUE, source_queue: QUEUE, config_hash: w.mark, reset: true }),
            await reader.done('DELETE', `${V1}/resources/queues/${QUEUE}`),
        ]) assert.deepEqual(outcomes(id), []);
        for (const id of [
            await w.done('POST', `${V1}/consumer-groups/g/queues/absent/seek`, { toEnd: true }),
            await w.done('DELETE', `${V1}/resources/queues/absent`),
            await w.done('DELETE', `${V1}/queues/absent/clear`),
            await w.done('DELETE', `${V1}/ephemeral/queue/absent`),
            await w.done('DELETE', `${V1}/messages/${w.partitionId}/absent`),
        ]) assert.deepEqual(outcomes(id), ['started', 'unchanged']);
    });

    it('keeps every field when names are long and hostile', async () => {
        const start = '"}\n{"target":"audit","count":"9"}';
        const text = start + '"\u202e'.repeat(110);
        const who = await admin({ tenant: randomUUID(), sub: text.slice(0, 140) });
        const names = ['queue', 'consumerGroup', 'partition', 'reason'];
        const id = await who.done('DELETE', `${V1}/dlq?${names.map((name) => `${name}=${encodeURIComponent(text)}`).join('&')}`);
        const line = linesOf(id).at(-1);
        assert.deepEqual(outcomes(id), ['started', 'done 0']);
        for (const field of ['subject', 'queue', 'group', 'partition', 'reason']) assert.ok(line[field]?.startsWith(start), field);
    });

    it('adds up the steps, also for a client that has left', async () => {
        const who = await admin();
        await fill(who, QUEUE, 120);
        const release = await hold(c.instance, lockPartitionsSql(undefined, { name: 'p1119' }));
        const leaving = new AbortController();
        const { id, answer } = who.call('DELETE', `${V1}/queues/${QUEUE}/clear`, undefined, { signal: leaving.signal });
        try {
            await blocked(c.instance, 1);
            leaving.abort();
            await assert.rejects(answer);
            await who.ok('GET', `${V1}/whoami`);
        } finally {
            await release();
        }
        await until(() => outcomes(id).length === 2, 'the last line');
        assert.deepEqual(outcomes(id), ['started', 'done 240']);
    });

    it('tells how far a failed operation came', async () => {
        const who = await admin();
        await fill(who, QUEUE, 130);
        const mend = await beforeWrites(c.instance, [WRITES.partitionCut('p1129')], 'raise check_violation');
        const id = await who.done('DELETE', `${V1}/queues/${QUEUE}/clear`);
        await mend();
        assert.deepEqual(outcomes(id), ['started', 'partial 200']);
    });

    /* The next write of this kind fails with the SQLSTATE that leaves its outcome open. */
    async function loseOutcome(kind) {
        await c.instance.psql(`create sequence public.${kind}`);
        await beforeWrites(c.instance, [WRITES[kind]], `if nextval('public.${kind}') = 1 then raise statement_completion_unknown; end if`);
    }

    it('says unknown when the outcome is lost, and retried when a second try succeeds', async () => {
        const w = await populate(await admin());
        await loseOutcome('timerRemoval');
        const cancel = await w.done('DELETE', `${V1}/timers/${QUEUE}/t`);
        assert.deepEqual(outcomes(cancel), ['unknown']);
        assertHas(linesOf(cancel)[0], { message: 'timer.cancel', subject: 'alice', key: 't', status: '503' });
        await loseOutcome('letterRemoval');
        const purge = await w.done('DELETE', `${V1}/dlq?queue=${QUEUE}`);
        assert.deepEqual(outcomes(purge), ['started', 'done 1']);
        assert.equal(linesOf(purge)[1].retried, 'true');
    });

    it('records queenctl tenant delete in the run directory', async () => {
        const w = await populate(await admin());
        await c.instance.queenctl('tenant', 'delete', '--yes', w.tenant.toUpperCase());
        const lines = parse(fs.readFileSync(`${c.instance.runDir}/queen.log`, 'utf8')).filter((line) => line.tenant === w.tenant);
        assert.deepEqual(lines.map((line) => line.outcome), ['started', 'done']);
        assertHas(lines[1], { message: 'tenant.delete', address: 'local', count: '7', queues: '1', ephemeral_queues: '1', keys: '3', streams: '1', traces: '1' });
        assert.ok(lines[1].subject);
    });

    it('records queenctl forget-key', async () => {
        await c.instance.queenctl('forget-key');
        const lines = parse(fs.readFileSync(`${c.instance.runDir}/queen.log`, 'utf8')).filter((line) => line.message === 'encryption.forget_key');
        assert.deepEqual(lines.map((line) => line.outcome), ['started', 'done']);
    });

    it('gets the count of a large queue from the keeper, even if the worker is killed', async () => {
        const who = await admin();
        await fill(who, QUEUE, 300);
        await fill(who, 'second', 101);
        assert.deepEqual(outcomes(await who.done('DELETE', `${V1}/resources/queues/second`)), ['started', 'continued']);
        const release = await hold(c.instance, STOP_QUEUE_DELETIONS);
        const { id, answer } = who.call('DELETE', `${V1}/resources/queues/${QUEUE}`);
        try {
            await until(() => c.instance.psql(`select 1 from pg_stat_activity where wait_event_type = 'Lock' and query ~ '${STATEMENTS.deleteQueue}'`), 'the deletion waits');
            signal(c.instance.pids().worker, 'SIGKILL');
            await answer;
        } finally {
            await release();
        }
        assert.deepEqual(outcomes(id), ['started']);
        await until(async () => (await storedQueueNames(c.instance, `${who.tenant}/`)).length === 0, 'the deletion commits');
        /* The keeper of any host does this, but only every ten seconds. */
        await purgeDeletedPartitions(c.instance);
        const line = await until(() => linesOf(id, 'keeper')[0], "the keeper's line", 60000);
        assertHas(line, { message: 'queue.delete', outcome: 'done', count: '600', subject: 'alice', tenant: who.tenant, address: '127.0.0.1', queue: QUEUE });
        await until(async () => await openDeletionCount(c.instance) === 0, 'the counts are removed');
    });
});
