// "Already done" is never answered from a commit that the synchronous standby lacks.
//
// The standby stops, and every call commits locally and waits. The primary restarts, which makes those
// commits visible, and the retries must wait again. Then the standby is promoted, and the work must be there.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { stopFeedSteps } from '../../lib/internals/feed.mjs';
import { addQueueRow } from '../../lib/internals/stored_queue.mjs';
import { stopSweeps } from '../../lib/internals/switches.mjs';
import { ackOf, jobRoutes } from '../../lib/jobs.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, QUEUE_MODE, until } from '../../lib/queen.mjs';
import { Sqs } from '../../lib/sqs.mjs';

const TENANT = '11111111-1111-4111-8111-111111111111';
let queen;
const remove = (target) => queen.request('DELETE', `/api/v1/${target}`);
const read = async (target) => (await queen.get(`/api/v1/${target}`)).json;
const holds = (queue, ids) => queen.take(queue, ids, { batch: 10 }, { waitMs: 20000 });
const putSchedule = (queue) => queen.request('PUT', `/api/v1/schedules/${queue}/k`, { body: '{"everySeconds":3600,"payload":1}' });
const actOnGroup = (queue, action) => queen.post(`/api/v1/consumer-groups/${QUEUE_MODE}/queues/${queue}/${action}`, {});
const readFeed = (queue) => queen.post('/api/v1/feed', { from: 'earliest', queues: [queue] });
const noDeadLetters = async (queue) => assert.deepEqual((await queen.dlq({ queue })).json.messages, []);

async function leased(queue, parameters) {
    await queen.configure(queue, { dedupWindowSeconds: 0 });
    await queen.push(queue, ['a', 'b']);
    return queen.take(queue, ['a'], { batch: 1, ...parameters });
}

async function runningJob(queue) {
    await queen.configure(queue, { leaseScope: 'message' });
    await queen.push(queue, ['a']);
    return (await queen.take(queue, ['a'])).messages[0];
}

async function deadLetter(queue) {
    await (await leased(queue)).ack([['a', 'dlq']]);
    return (await queen.dlq({ queue })).json.messages[0];
}

// statement: matches the session that runs the call. Each function gets a queue name and what prepare returned.
const CALLS = {
    push: {
        statement: /push .*log_(push|allocate)/,
        prepare: (queue) => queen.configure(queue, { dedupWindowSeconds: 0 }),
        send: (queue) => queen.pushItems([{ queue, transactionId: 'a', payload: 1 }]),
        check: (queue) => holds(queue, ['a']),
    },
    'push-with-a-limit': {
        statement: /log_push_limited/,
        prepare: (queue) => queen.configure(queue, { dedupWindowSeconds: 0, maxSize: 1 }),
        send: (queue) => queen.pushItems([{ queue, transactionId: 'a', payload: 1 }]),
        check: (queue) => holds(queue, ['a']),
    },
    transaction: {
        statement: /log_transaction_call/,
        prepare: (queue) => queen.configure(queue, { dedupWindowSeconds: 0 }),
        send: (queue) => queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue, transactionId: 'a', payload: 1 }] }),
        check: (queue) => holds(queue, ['a']),
    },
    'whole-batch-ack': {
        statement: /log_ack_(multi|at)/,
        prepare: leased,
        send: (_, { partitionId, leaseId }) => queen.ack({ transactionId: 'a', partitionId, leaseId, status: 'completed' }),
        check: (queue) => holds(queue, ['b']),
    },
    'ack-by-hash': {
        statement: /log_ack_by_hash/,
        prepare: leased,
        send: (_, { partitionId, leaseId }) => queen.ack({ transactionId: 'a', partitionId, leaseId, status: 'retry' }),
        check: (queue) => holds(queue, ['a', 'b']),
    },
    'job-ack': {
        statement: /job_(complete|ack)/,
        prepare: runningJob,
        send: (_, job) => queen.ack(ackOf(job, 'completed')),
        check: async (_, { leaseId }) => assert.equal((await queen.extend(leaseId)).json.success, false),
    },
    'stream-cycle': {
        statement: /streams_cycle/,
        prepare: async (queue) => ({
            query_id: (await queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' })).json.query_id,
            partition_id: (await leased(queue)).partitionId,
        }),
        send: (_, ids) => queen.post('/streams/v1/cycle', { ...ids, consumer_group: 'g', state_ops: [{ type: 'upsert', key: 'k', value: 1 }] }),
        check: async (_, ids) => assert.equal((await queen.post('/streams/v1/state/get', ids)).json.rows.length, 1),
    },
    feed: {
        statement: /feed_look/,
        prepare: async (queue) => {
            await queen.push(queue, ['a']);
            return (await readFeed(queue)).json.entries;
        },
        send: readFeed,
        check: async (queue, entries) => assert.deepEqual((await readFeed(queue)).json.entries, [entries[0]]),
    },
    'kv-delete': {
        statement: /kv_call/,
        prepare: () => queen.post('/api/v1/kv', { operations: [{ op: 'put', ns: 'n', key: 'k', value: 1, forever: true }] }),
        send: () => remove('kv/n/k'),
        check: async () => assert.equal((await read('kv/n/k')).found, false),
    },
    'lock-release': {
        statement: /locks_call/,
        prepare: (name) => queen.post('/api/v1/locks', [{ op: 'acquire', name, ttlSeconds: 900 }]),
        send: (name, { json }) => queen.post('/api/v1/locks', [{ op: 'release', name, token: json.results[0].token }]),
        check: async (name) => assert.equal((await read(`kv/queen-locks/${name}%230`)).found, false),
    },
    'ephemeral-delete': {
        statement: /ephemeral_delete/,
        prepare: (queue) => queen.post('/api/v1/ephemeral/configure', { queue }),
        send: (queue) => remove(`ephemeral/queue/${queue}`),
        check: async () => assert.equal((await read('ephemeral/queues')).count, 0),
    },
    'timer-cancel': {
        statement: /log_timers_apply/,
        prepare: (queue) => queen.post('/api/v1/timers', { operations: [{ op: 'schedule', queue, timerKey: 'k', delayMs: 3600000, txn: 't', payload: btoa('1') }] }),
        send: (queue) => remove(`timers/${queue}/k`),
        check: async (queue) => assert.equal((await read(`timers/${queue}/k`)).found, false),
    },
    'schedule-put': {
        statement: /schedule_(put|get)/,
        prepare: (queue) => queen.configure(queue),
        send: putSchedule,
        check: async (queue) => assert.equal((await read(`schedules/${queue}/k`)).everySeconds, 3600),
    },
    'schedule-delete': {
        statement: /schedule_delete/,
        prepare: putSchedule,
        send: (queue) => remove(`schedules/${queue}/k`),
        check: async (queue) => assert.deepEqual((await read(`schedules/${queue}`)).schedules, []),
    },
    'schedule-pause': {
        statement: /schedule_(pause|get)/,
        prepare: putSchedule,
        send: (queue) => queen.post(`/api/v1/schedules/${queue}/k/pause`, {}),
        check: async (queue) => assert.equal((await read(`schedules/${queue}/k`)).paused, true),
    },
    'queue-pause': {
        statement: /configure_v/,
        prepare: (queue) => queen.push(queue, ['a']),
        send: (queue) => queen.post('/api/v1/configure', { queue, options: { paused: true } }),
        check: (queue) => queen.nothing(queue),
    },
    'sqs-queue-create': {
        statement: /sqs_queue_create/,
        prepare: () => {},
        send: (QueueName) => new Sqs(queen).call('CreateQueue', { QueueName }),
        check: async (queue) => assert.equal((await read(`resources/queues/${queue}`)).options.profile, 'jobs'),
    },
    'group-configure': {
        statement: /group_configure/,
        prepare: (queue) => queen.push(queue, ['a']),
        send: (queue) => queen.post(`/api/v1/consumer-groups/g/queues/${queue}/configure`, { options: { retryLimit: 9 } }),
        check: async (queue) => assert.deepEqual((await read(`resources/queues/${queue}`)).groupOptions, { g: { retryLimit: 9 } }),
    },
    'group-pause': {
        statement: /group_pause/,
        prepare: (queue) => queen.push(queue, ['a']),
        send: (queue) => actOnGroup(queue, 'pause'),
        check: (queue) => queen.nothing(queue),
    },
    'group-resume': {
        statement: /group_pause/,
        prepare: (queue) => queen.push(queue, ['a']).then(() => actOnGroup(queue, 'pause')),
        send: (queue) => actOnGroup(queue, 'resume'),
        check: (queue) => holds(queue, ['a']),
    },
    'end-lease': {
        statement: /lease_end/,
        prepare: leased,
        send: (queue) => actOnGroup(queue, 'partitions/Default/end-lease'),
        check: (queue) => holds(queue, ['a', 'b']),
    },
    'queue-delete': {
        statement: /queue_delete/,
        prepare: leased,
        send: (queue) => queen.delete(queue),
        check: async (queue) => assert.equal((await queen.get(`/api/v1/resources/queues/${queue}`)).status, 404),
    },
    'tenant-delete': {
        statement: /^queenctl.* commit$/m,
        prepare: () => addQueueRow(queen.instance, `${TENANT}/q`),
        send: () => queen.instance.queenctl('tenant', 'delete', '--yes', TENANT).then((text) => ({ status: 200, text }), () => ({ status: 503 })),
        check: async () => assert.ok(!(await queen.instance.queenctl('tenant', 'list')).includes(TENANT)),
    },
    'group-delete': {
        statement: /group_delete/,
        prepare: (queue) => leased(queue, { consumerGroup: queue }),
        send: (queue) => remove(`consumer-groups/${queue}?deleteMetadata=true`),
        check: (queue) => queen.take(queue, ['a', 'b'], { batch: 2, consumerGroup: queue }),
    },
    'partition-erase': {
        statement: /partition_erase/,
        prepare: deadLetter,
        send: (queue) => queen.post(`/api/v1/queues/${queue}/erase`, { partition: 'Default' }),
        check: noDeadLetters,
    },
    'partition-truncate': {
        statement: /truncate_step/,
        prepare: (queue) => queen.push(queue, ['a']).then(() => queen.push(queue, ['b'])),
        send: (queue) => queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'Default', beforeOffset: 1 }),
        check: (queue) => holds(queue, ['b']),
    },
    'dead-letter-purge': {
        statement: /dlq_purge/,
        prepare: deadLetter,
        send: (queue) => remove(`dlq?queue=${queue}`),
        check: noDeadLetters,
    },
    'dead-letter-delete': {
        statement: /message_delete/,
        prepare: deadLetter,
        send: (_, { partitionId }) => remove(`messages/${partitionId}/a`),
        check: noDeadLetters,
    },
    'dead-letter-replay': {
        statement: /dlq_(move|read)/,
        prepare: deadLetter,
        send: (_, { id }) => queen.post(`/api/v1/dlq/${id}/replay`, {}),
        check: (queue, { id }) => holds(queue, ['b', `dlq:${id}`]),
    },
    'dead-letter-bulk-replay': {
        statement: /dlq_replay_(step|plan)/,
        prepare: deadLetter,
        send: (queue) => queen.post('/api/v1/dlq/replay', { queue, onlyFailedGroup: false }),
        check: (queue, { id }) => holds(queue, ['b', `dlq:${id}`]),
    },
    'job-cancel': {
        statement: /job_act/,
        prepare: async (queue) => {
            await queen.configure(queue, { profile: 'jobs' });
            await queen.push(queue, ['z', 'a', 'b']);
            await queen.take(queue, ['z']);
        },
        send: (queue) => jobRoutes(queen, queue).cancel('a'),
        check: (queue) => holds(queue, ['b']),
    },
    'job-bulk-cancel': {
        statement: /job_step/,
        prepare: (queue) => CALLS['job-cancel'].prepare(queue),
        send: (queue) => jobRoutes(queen, queue).all('cancel', 'ready'),
        check: (queue) => queen.nothing(queue),
    },
    trace: {
        statement: /trace_add/,
        prepare: leased,
        send: (_, { partitionId }) => queen.post('/api/v1/traces', { transactionId: 'a', partitionId, data: { n: 1 } }),
        check: async (_, { partitionId }) => assert.equal((await read(`traces/${partitionId}/a`)).traces.length, 1),
    },
    'spool-drain': {
        statement: /spool .*log_push_multi/,
        prepare: async (queue) => {
            await queen.configure(queue, { dedupWindowSeconds: 0 });
            await queen.post('/api/v1/system/maintenance', { enabled: true });
            await queen.pushItems([{ queue, transactionId: 'a', payload: 1 }]);
            await until(async () => (await read('system/maintenance')).bufferedMessages === 1, 'the keeper sees the record');
            signal(queen.instance.pids().keeper, 'SIGSTOP');
            await queen.post('/api/v1/system/maintenance', { enabled: false });
        },
        send: () => {
            signal(queen.instance.pids().keeper, 'SIGCONT');
            return until(async () => {
                const answer = await queen.get('/api/v1/system/maintenance');
                return answer.json.bufferedMessages === 0 && answer;
            }, 'the spool drains', 120000);
        },
        check: (queue) => holds(queue, ['a']),
    },
};

// A client's repeat only reads. It starts last, because its session would pass for that of dead-letter-replay.
const REPEATED_REPLAY = {
    name: 'repeated-replay',
    statement: /dlq_read/,
    prepare: async (queue) => {
        const { id } = await deadLetter(queue);
        assert.equal((await queen.post(`/api/v1/dlq/${id}/replay`, {})).status, 200);
        return { id };
    },
    send: CALLS['dead-letter-replay'].send,
};

describe('a failover while commits wait for the standby', () => {
    let primary, standby;
    const calls = Object.entries(CALLS).map(([name, call]) => ({ name, ...call }));
    const repeat = { ...REPEATED_REPLAY };

    /* Repeats the call after a server error, as clients do. */
    async function send(call) {
        call.answer = await until(async () => {
            const answer = await call.send(call.name, call.prepared);
            return answer.status < 500 && answer;
        }, `${call.name} is answered`, 120000);
    }

    async function allWaitOrAreAnswered(sent = calls) {
        let running, waiting;
        await until(async () => {
            waiting = await primary.psql("select application_name || ' ' || query from pg_stat_activity where wait_event = 'SyncRep'");
            running = sent.filter((call) => !call.answer && !call.statement.test(waiting));
            return running.length === 0;
        }, () => `${running.map((call) => call.name)} wait for the standby, beside:\n${waiting}`);
    }

    before(async () => {
        primary = await startPostgres();
        await primary.psql('create role broker login; grant create on database postgres to broker');
        standby = await primary.addStandby();
        queen = new Queen(await startInstance({
            workers: 1,
            env: {
                QUEEN_DATABASE_URL: databaseUrl([primary, standby], { user: 'broker' }), QUEEN_REQUEST_TIMEOUT_MS: '50000',
                QUEEN_SQS: 'true', QUEEN_ADMIN_CONNECTIONS: '16', QUEEN_KV_CONNECTIONS: '3', QUEEN_STREAMS_CONNECTIONS: '3',
                QUEEN_REPORT_CONNECTIONS: '20', // a slow call of the admin lane moves there
                QUEEN_ACK_CONNECTIONS: '5', // the worker may take over the flusher's acks, and polls the queue options there
            },
        }));
        // A sweep that waited for the standby too would hold the locks that the calls need.
        await stopSweeps(primary);
        await stopFeedSteps(primary);
        for (const call of [repeat, ...calls]) call.prepared = await call.prepare(call.name);
        await standby.ctl('stop', '-m', 'immediate');
        const answered = Promise.allSettled(calls.map(send));
        await allWaitOrAreAnswered();
        await primary.ctl('restart', '-m', 'immediate');
        await allWaitOrAreAnswered();
        const repeated = Promise.allSettled([send(repeat)]);
        await allWaitOrAreAnswered([repeat]);
        await primary.ctl('stop', '-m', 'immediate');
        for (const call of [repeat, ...calls]) call.earlyAnswer = call.answer?.text;
        await standby.ctl('start');
        await standby.ctl('promote');
        await Promise.all([answered, repeated]);
    }, { timeout: 240000 });

    after(async () => {
        queen?.close();
        await queen?.instance.stop();
        await Promise.all([primary?.remove(), standby?.remove()]);
    });

    for (const call of calls) {
        it(`${call.name} is answered only once it is safe`, async () => {
            assert.equal(call.earlyAnswer, undefined);
            assert.ok(call.answer.status < 300, call.answer.text);
            await call.check(call.name, call.prepared);
        });
    }

    it('a repeated replay learns that the dead letter is gone only once that is safe', () => {
        assert.equal(repeat.earlyAnswer, undefined);
        assert.equal(repeat.answer.status, 404, repeat.answer.text);
    });
});
