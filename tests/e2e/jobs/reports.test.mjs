// What reports say about jobs, retries under retryMode "later" and replays, and how routes address them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const B = { consumerGroup: 'b', subscriptionMode: 'all' };
const WAITS = { retryDelay: 1000 * HOUR };
const KINDS = { 'a job queue': {}, 'an ordered partition': { leaseScope: 'partition', retryMode: 'later' } };

const c = useQueen();

async function call(method, target, body) {
    const answer = await c.queen.request(method, `/api/v1/${target}`, { body: body && JSON.stringify(body) });
    assert.equal(answer.status, 200, `${target}: ${answer.text}`);
    assert.doesNotMatch(answer.text, /__QUEEN_JOBS__/, target);
    return answer.json;
}
const get = (target, parameters = {}) => call('GET', target + query(parameters));
const post = (target, body = {}) => call('POST', target, body);
const make = (ids, options) => jobQueue(c.queen, ids, { ...WAITS, ...options });
const depth = (queue, group) => get(`resources/queues/${queue}/depth`, { group });
const why = (queue, parameters) => get(`resources/queues/${queue}/why`, parameters);
const address = (message) => `messages/${message.partitionId}/${encodeURIComponent(message.transactionId)}`;
const timers = async (queue) => (await get(`timers/${queue}`)).rows;
const cancel = async (queue, id) => call('DELETE', `timers/${queue}/${(await timers(queue)).find((t) => t.txn === id).timerKey}`);
const listed = async (queue, status) => (await get('messages', { queue, status, partition: 'Default' })).messages.map((m) => m.transactionId).reverse();
const found = async (queue, transactionId) => (await get('messages/search', { queue, transactionId, partition: 'Default' })).messages[0];
const findings = async (queue) => (await get('resources/attention', { limit: 1000 })).findings
    .filter((f) => f.queue === queue).map((f) => [f.state, f.consumerGroup, f.count]);

/* The group takes these messages, fails some of them and completes the others. */
async function work(queue, group, ids, failing) {
    const batch = await c.queen.take(queue, ids, { ...group, ...wide(ids.length) });
    await batch.ack(ids.map((id) => (failing.includes(id) ? [id, 'failed', `${id} broke`] : [id, 'completed'])));
    return batch.messages;
}

/* Every live report gives these pending messages, for the queue and for each group. */
async function assertPending(queue, total, groups) {
    const one = await get(`resources/queues/${queue}`), diagnosis = await why(queue);
    const sum = (rows) => rows.reduce((n, row) => n + row.pending, 0);
    const totals = [one.totals.pending, sum(one.partitions.map((p) => p.stats)), (await depth(queue)).pending, sum((await depth(queue)).partitions),
        diagnosis.pending, (await get('resources/queues', { search: queue })).queues[0].messages.pending,
        sum((await get('resources/partitions', { queue, search: 'Default', sort: 'pending' })).partitions),
        (await get('resources/activity', { queue })).pending, (await get(`status/queues/${queue}`)).totals.messages.pending];
    assert.deepEqual(totals, totals.map(() => total));
    for (const [name, pending] of Object.entries(groups)) {
        const counts = [(await depth(queue, name)).pending, diagnosis.groups.find((g) => g.name === name).pending,
            sum(diagnosis.partitions.filter((p) => p.consumerGroup === name)),
            (await get('consumer-groups', { queue, consumerGroup: name })).find((g) => g.name === name).totalLag];
        assert.deepEqual(counts, counts.map(() => pending), name);
    }
}

for (const [kind, options] of Object.entries(KINDS)) {
    describe(`a waiting retry in ${kind}`, { concurrency: 4 }, () => {
        it('is pending once in every count, however many groups retry it', async () => {
            const ids = jobIds(5), queue = await make(ids, { ...options, maxSize: 5 });
            await work(queue, A, ids.slice(0, 4), ['j0', 'j1']);
            await work(queue, B, ids, ['j1', 'j2']);
            await assertPending(queue, 4, { a: 3, b: 2 });
            const { ready, processing, waitingRetries } = await depth(queue);
            assert.deepEqual([ready, processing, waitingRetries, (await depth(queue, 'b')).ready], [1, 0, 3, 0]);
            assert.deepEqual((await why(queue)).groups.map((g) => [g.waitingRetries, g.holdsBack, g.skippedIfRemoved, g.redeliveredIfRemoved]),
                [[2, 2, 0, 2], [2, 1, 0, 3]]);
            assert.deepEqual(await findings(queue), [['retries_waiting', 'a', 2], ['retries_waiting', 'b', 2]]);
            assert.equal((await get('resources/activity', { queue })).consumed, 5);
            await c.queen.push(queue, ['fits']);
            assert.equal((await c.queen.pushItems([{ queue, payload: 1 }])).status, 429);
        });

        it('is retrying, with its error and attempts', async () => {
            const queue = await make(['done', 'x', 'next'], options), [, job] = await work(queue, A, ['done', 'x'], ['x']);
            const [inList] = (await get('messages', { queue, status: 'retrying' })).messages, detail = await get(address(job));
            for (const m of [inList, detail]) {
                assert.deepEqual([m.partitionId, m.partition, m.status, m.attempts, m.lastError, m.busStatus.consumedBy, m.data],
                    [job.partitionId, 'Default', 'retrying', 1, 'x broke', 0, job.data]);
                assert.ok(Date.parse(m.nextRetryAt) > Date.now() + 500 * HOUR);
            }
            assert.deepEqual([detail.errorMessage, detail.retryCount, detail.lastErrors[0].error, detail.consumerGroups.map((g) => [g.consumed, g.state])],
                ['x broke', 1, 'x broke', [[false, 'retrying']]]);
            assert.deepEqual([await listed(queue, 'completed'), await listed(queue, 'pending'), await listed(queue, 'processing')], [['done'], ['next'], []]);
            const hit = await found(queue, 'x');
            assert.deepEqual([hit.partitionId, hit.partition, hit.groups], [job.partitionId, 'Default', [{ name: 'a', state: 'retrying' }]]);
            const { partitions: [entry, rest], total } = await why(queue, { partition: 'Default' });
            assert.deepEqual([total, entry.state, entry.partitionId, entry.attempts, entry.lastError.error, entry.head.transactionId, entry.pausedUntil],
                [2, 'retry_pause', job.partitionId, 1, 'x broke', 'x', detail.nextRetryAt]);
            assert.deepEqual([rest.state, rest.head.transactionId], ['waiting', 'next']);
        });

        it('is pending when it is due, and has a lease when it runs', async () => {
            const queue = await make(['x'], { ...options, maxDeliveries: 1 });
            await work(queue, A, ['x'], ['x']);
            await hastenJobs(c.queen, queue);
            assert.deepEqual([await listed(queue, 'pending'), (await depth(queue)).ready, (await why(queue)).partitions[0].state, await timers(queue)],
                [['x'], 1, 'retrying', []]);
            await c.queen.take(queue, ['x'], A);
            await assertPending(queue, 1, { a: 1 });
            const { leases } = await get(`resources/queues/${queue}/leases`), diagnosis = await why(queue);
            assert.deepEqual([leases.map((l) => [l.partition, l.messages]), (await depth(queue)).processing, diagnosis.groups[0].leases,
                diagnosis.partitions[0].state, await listed(queue, 'processing'), (await found(queue, 'x')).groups[0].state,
                (await get('status', { queue })).leases.totalBatchSize], [[['Default', 1]], 1, 1, 'leased', ['x'], 'processing', 1]);
            const ended = await post(`consumer-groups/a/queues/${queue}/partitions/Default/end-lease`);
            assert.deepEqual([ended.redelivered, ended.exhausted], [1, { outcome: 'dead_letter', certain: true }]);
            assert.deepEqual((await why(queue)).partitions.map((p) => [p.state, p.expiries]), [['lease_expired', 1]]);
        });

        it('shows a slow consumer, whose ack or transaction comes too late', async () => {
            for (const late of [(ack) => c.queen.ack(ack), (ack) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ack }] })]) {
                const queue = await make(['x'], options);
                await work(queue, A, ['x'], ['x']);
                await hastenJobs(c.queen, queue);
                let job;
                for (let expiry = 0; expiry < 2; expiry++) {
                    [job] = (await c.queen.take(queue, ['x'], A)).messages;
                    await hastenJobs(c.queen, queue, 'running');
                }
                assert.deepEqual(await findings(queue), [['crash_loop', 'a', 1]]);
                await late(ackOf(job, 'completed'));
                assert.deepEqual([(await why(queue)).partitions.map((p) => [p.state, p.slowConsumer]), await findings(queue)],
                    [[['lease_expired', true]], [['slow_consumer', 'a', 1]]]);
            }
        });

        it('is listed as a timer, and cancelled with it', async () => {
            const queue = await make(['done', 'x', 'y'], options), [, job] = await work(queue, A, ['done', 'x', 'y'], ['x', 'y']);
            await post('timers', ['a', 'z'].map((timerKey) => ({ op: 'schedule', queue, timerKey, txn: timerKey, delayMs: 1000 * HOUR, payload: btoa('1') })));
            const all = await timers(queue), { timerKey } = all[1], timer = await get(`timers/${queue}/${timerKey}`);
            assert.deepEqual(all.map((t) => t.txn), ['a', 'x', 'y', 'z']);
            assert.deepEqual([timer.partition, timer.messageId, timer.lastError, JSON.parse(atob(timer.payload))], ['Default', job.id, 'x broke', job.data]);
            assert.deepEqual((await get(`timers/${queue}`, { after: timerKey, limit: 1 })).rows.map((t) => t.txn), ['y']);
            assert.equal((await get(`timers/${queue}`, { mode: 'count', prefix: 'retry:' })).count, 2);
            for (const key of ['a', 'z']) await call('DELETE', `timers/${queue}/${key}`);
            assert.deepEqual((await get('resources/timers', { timerKey })).timers.map((t) => [t.queue, t.partition]), [[queue, 'Default']]);

            assert.equal((await call('DELETE', `timers/${await make([])}/${timerKey}`)).status, 'absent');
            const { status, txn } = await cancel(queue, 'x');
            assert.deepEqual([status, txn, (await call('DELETE', `timers/${queue}/${timerKey}`)).status], ['cancelled', 'x', 'absent']);
            await assertPending(queue, 1, { a: 1 });
            assert.deepEqual([await listed(queue, 'cancelled'), await listed(queue, 'completed'), (await get(address(job))).status, (await found(queue, 'x')).groups],
                [['x'], ['done'], 'cancelled', [{ name: 'a', state: 'cancelled' }]]);
            await hastenJobs(c.queen, queue);
            await (await c.queen.take(queue, ['y'], A)).complete();
            await c.queen.nothing(queue, A);
        });

        it('is counted by a seek as by its dry run, and a seek to the end leaves nothing', async () => {
            const ids = jobIds(5), queue = await make(ids, options), route = `consumer-groups/a/queues/${queue}/partitions/Default/seek`;
            const seek = async (target, expected) => {
                for (const dryRun of [true, false]) {
                    const { skipped, redelivered } = await post(`${route}?counts=true`, { ...target, dryRun });
                    assert.deepEqual([skipped, redelivered], expected, `dryRun ${dryRun}`);
                }
            };
            await work(queue, A, ids.slice(0, 4), ['j0', 'j1', 'j2']);
            await cancel(queue, 'j0');
            const cancelled = options.leaseScope === 'partition' ? 0 : 1; // an ordered cursor cannot pass it
            await seek({ timestamp: '2020-01-01T00:00:00Z' }, [0, 2 - cancelled]);
            await assertPending(queue, 5 - cancelled, { a: 5 - cancelled });
            await work(queue, A, ids.slice(cancelled, 4), ['j1', 'j2']);
            await seek({ toEnd: true }, [3, 0]);
            await assertPending(queue, 0, { a: 0 });
            assert.deepEqual([await timers(queue), await findings(queue), (await found(queue, 'j1')).groups[0].state, (await found(queue, 'j3')).groups[0].state],
                [[], [], 'skipped', 'completed']);
        });

        it('becomes a dead letter by request, and its replay to the group is pending', async () => {
            const queue = await make(['x', 'y'], options), [, job] = await work(queue, A, ['x', 'y'], ['x', 'y']);
            await work(queue, B, ['x', 'y'], []);
            await post(`${address(job)}/dlq`, { consumerGroup: 'a' });
            await assertPending(queue, 1, { a: 1, b: 0 });
            const [letter] = (await get('dlq', { queue, partition: 'Default' })).messages;
            assert.deepEqual([letter.partitionId, letter.partition, letter.retryCount], [job.partitionId, 'Default', 1]);
            await post('dlq/replay', { queue, partition: 'Default', onlyFailedGroup: true });
            await assertPending(queue, 2, { a: 2, b: 0 });
            assert.deepEqual(await listed(queue, 'pending'), ['y']);
            const [copy] = (await c.queen.pop(queue, A)).json.messages, detail = await get(address(copy));
            assert.deepEqual([detail.status, detail.id, detail.replayOf.transactionId], ['processing', copy.id, 'y']);
        });
    });
}

describe('a job', { concurrency: 4 }, () => {
    it('shows in Prometheus and the lag while its retry waits', async () => {
        const queue = await make(['x', 'y']), group = { ...A, consumerGroup: unique() };
        await work(queue, group, ['x', 'y'], ['x']);
        await work(queue, B, ['x', 'y'], ['x', 'y']);
        await until(async () => (await post('stats/refresh')).system.systemUpdated, 'the queues are measured');
        const { text } = await c.queen.get('/metrics/prometheus');
        assert.doesNotMatch(text, /__QUEEN_JOBS__/);
        for (const line of [`queen_queue_pending_messages{queue="${queue}"} 2`, `queen_group_pending_messages{queue="${queue}",group="${group.consumerGroup}"} 1`,
            `queen_queue_pop_lag_milliseconds{queue="${queue}"`]) assert.ok(text.includes(line), line);
        const lagging = (await get('consumer-groups/lagging', { minLagSeconds: 0, limit: 10000 })).filter((l) => l.consumer_group === group.consumerGroup);
        const [cursor] = (await get(`consumer-groups/${group.consumerGroup}`))[queue].partitions;
        assert.deepEqual([lagging.map((l) => [l.partition_name, l.offset_lag]), cursor.partition, cursor.offsetLag, cursor.totalConsumed], [[['Default', 1]], 'Default', 1, 1]);
    });

    it('has a lease of its own, which its partitionId ends', async () => {
        const ids = jobIds(3), queue = await make(ids, { maxDeliveries: 9 }), { messages } = await c.queen.take(queue, ids, { ...A, ...wide(3) });
        const end = (partition) => post(`consumer-groups/a/queues/${queue}/partitions/${partition}/end-lease`);
        assert.deepEqual((await get(`resources/queues/${queue}/leases`)).leases.map((l) => l.partitionId), messages.map((m) => m.partitionId));
        assert.equal((await post(`consumer-groups/a/queues/${queue}/seek`, { toEnd: true, dryRun: true })).leases, 3);
        for (let expiry = 0; expiry < 3; expiry++) {
            assert.equal((await end(messages[1].partitionId)).redelivered, 1);
            await c.queen.take(queue, ['j1'], A);
        }
        const { partitions, total } = await why(queue, { partition: messages[1].partitionId });
        assert.deepEqual([total, partitions.map((p) => [p.state, p.kind, p.expiries, p.suspects.headOnly])], [1, [['crash_loop', 'job', 2, true]]]);
        assert.deepEqual(await findings(queue), [['crash_loop', 'a', 1]]);
        assert.equal((await end('Default')).redelivered, 3);
    });

    it('is dead-lettered by request wherever it stands, and delivered once after a replay', async () => {
        const ids = jobIds(5), queue = await make(ids), [running] = (await c.queen.take(queue, ['j0'], A)).messages;
        const jobs = (await get('messages', { queue })).messages.reverse();
        const move = (job, rest) => c.queen.post(`/api/v1/${address(job)}/dlq`, { consumerGroup: 'a', ...rest });
        assert.deepEqual([(await move(running)).status, (await move(running, { endLease: true })).json.leaseEnded, (await move(running)).status], [409, true, 409]);
        for (const [job, status] of [[jobs[2], 200], [jobs[2], 409], [jobs[3], 200], [jobs[1], 200]]) assert.equal((await move(job)).status, status);
        await assertPending(queue, 1, { a: 1 });
        assert.deepEqual([await listed(queue, 'dead_letter'), (await why(queue)).partitions[0].head.transactionId], [ids.slice(0, 4), 'j4']);
        const { counts, jobs: cancelled } = await get(`jobs/${queue}`, { state: 'cancelled' });
        assert.deepEqual([counts.ready, counts.dead, counts.cancelled, counts.completed, cancelled, (await get(`jobs/${queue}/j2`)).state], [1, 4, 0, 0, [], 'dead']);
        await post(`${address(jobs[3])}/retry`, { onlyFailedGroup: true });
        await (await c.queen.take(queue, ['j3', 'j4'], { ...A, ...wide(9) })).complete();
        await c.queen.nothing(queue, A);
    });

    it('is not pending once it is cancelled, with or without a group', async () => {
        const queue = await make(jobIds(3), { maxSize: 3 });
        await post(`jobs/${queue}/j0/cancel`);
        await assertPending(queue, 2, {});
        assert.deepEqual([await listed(queue, 'cancelled'), await listed(queue, 'pending')], [['j0'], ['j1', 'j2']]);
        await c.queen.push(queue, ['j3']);
        await work(queue, A, ['j1'], []);
        await post(`jobs/${queue}/j2/cancel`);
        await assertPending(queue, 1, { a: 1 });
        assert.deepEqual([await listed(queue, 'cancelled'), (await why(queue)).partitions[0].head.transactionId], [['j0', 'j2'], 'j3']);
    });

    it('is told from another with the same transaction id by its partitionId', async () => {
        const queue = await make([], { dedupWindowSeconds: 0 });
        for (const payload of [1, 2]) await c.queen.pushItems([{ queue, transactionId: 'same', payload }]);
        const { messages } = (await c.queen.pop(queue, { ...A, ...wide(2) })).json;
        for (const job of messages) {
            assert.equal((await get(address(job))).data, job.data);
            await c.queen.ack(ackOf(job, 'dlq'));
        }
        assert.equal((await c.queen.get(`/api/v1/${address({ ...messages[0], transactionId: 'other' })}`)).status, 404);
        const [{ id }] = (await get(`resources/queues/${queue}`)).partitions;
        assert.equal((await get(`messages/${id}/same`)).partitionId, messages[0].partitionId);
        assert.equal((await post(`${address(messages[0])}/retry`)).partition, 'Default');
        assert.equal((await c.queen.pop(queue, A)).json.messages[0].data, 1);
        assert.equal((await c.queen.request('DELETE', `/api/v1/${address(messages[0])}`)).status, 404);
        await call('DELETE', address(messages[1]));
        assert.deepEqual((await get('dlq', { queue })).messages, []);
    });

    it('has traces, is fetched from Default, and is the source of a link', async () => {
        const queue = await make(['x', 'y']), copies = unique(), name = unique();
        const [, job] = (await c.queen.take(queue, ['x', 'y'], { ...A, ...wide(2) })).messages, { partitionId } = job;
        assert.equal((await c.queen.post('/api/v1/traces', { partitionId, transactionId: 'y', traceNames: [name], data: {} })).status, 201);
        assert.equal((await get(`traces/${partitionId}/y`)).traces.length, 1);
        assert.deepEqual((await get(`traces/by-name/${name}`)).traces.map((t) => [t.partition_id, t.partition_name]), [[partitionId, 'Default']]);
        assert.deepEqual((await post('fetch', { entries: [{ queue, partition: 'Default', offset: 1 }] })).entries[0].records.map((r) => r.transactionId), ['y']);
        assert.deepEqual((await post('partitions/changed', { entries: [{ queue }] })).entries[0].partitions.map((p) => [p.name, p.lastOffset]), [['Default', 1]]);
        await post('transaction', { operations: [{ partitionId }, { queue, partition: 'Default' }].map((from, i) => ({ type: 'link', queue: copies, partition: `p${i}`, from: { ...from, offset: 1 } })) });
        assert.deepEqual((await c.queen.pop(copies, wide(2))).json.messages.map((m) => m.data), [job.data, job.data]);
        await post('transaction', { positions: [{ queue, partition: 'Default', consumerGroup: 'b', offset: 1 }] });
        await c.queen.take(queue, ['y'], { ...B, ...wide(2) });
    });

    it('shares the name Default with the messages from before the queue leased jobs', async () => {
        const queue = unique();
        await c.queen.push(queue, ['old']);
        await c.queen.configure(queue, { leaseScope: 'message' });
        await c.queen.push(queue, ['new']);
        assert.deepEqual(await listed(queue), ['old', 'new']);
        const first = await get('messages/search', { queue, partition: 'Default', text: 't', limit: 1 });
        const second = await get('messages/search', { queue, partition: 'Default', text: 't', limit: 9, cursor: first.next });
        assert.deepEqual([...first.messages, ...second.messages].map((m) => m.transactionId), ['old', 'new']);
        for (let i = 0; i < 2; i++) await c.queen.ack(ackOf((await c.queen.pop(queue, A)).json.messages[0], 'dlq'));
        assert.equal((await get('dlq', { queue, partition: 'Default', count: true })).total, 2);
        assert.equal((await post('dlq/replay', { queue, partition: 'Default' })).replayed, 2);
    });

    it('is the one that a command of queenctl why acts on', async () => {
        const queue = await make(['x', 'y']);
        await work(queue, A, ['x', 'y'], ['x', 'y']);
        const { out } = await finish(c, ['why', queue]), commands = out.match(/queenctl dlq add .*/g);
        assert.match(out, /Partition Default, group a: retry_pause[^]*x broke[^]*y broke/);
        await finish(c, ['-c', `${commands[1]} --yes`], { program: 'bash' });
        assert.deepEqual([await listed(queue, 'retrying'), await listed(queue, 'dead_letter')], [['x'], ['y']]);
    });
});
