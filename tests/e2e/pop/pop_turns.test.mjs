// Crowds of pops and large answers of pops and fetches delay only their own kind. The times of the leases tell the order of service.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { leaseStarts } from '../../lib/internals/cursors.mjs';
import { STOP_CURSOR_WRITES, STOP_SEGMENT_READS } from '../../lib/internals/log_locks.mjs';
import { metric, refusals } from '../../lib/load_probe.mjs';
import { Batch, query, unique, until, useQueen } from '../../lib/queen.mjs';
import { answerFiles, slowReaders } from '../../lib/slow_readers.mjs';

const OTHER_TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
const WAIT = { wait: true, timeout: 120000, leaseSeconds: 600 };
const range = (length) => Array.from({ length }, (_, i) => i);

const PATIENT = { QUEEN_ADMIT_WAIT_MS: '50000', QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000', QUEEN_STMT_TIMEOUT_MS: '120000' };
const c = useQueen({ workers: 1, env: { QUEEN_POP_CONNECTIONS: '1', QUEEN_TENANCY_HEADER: 'true', ...PATIENT } });
const fetchOf = (queue, more) => ({ entries: [{ queue, offset: 0, maxBytes: 8 << 20 }], ...more });

async function push(items, options) {
    assert.equal((await c.queen.post('/api/v1/push', { items }, options)).status, 201);
}

/* Starts the pops of each step while claims are blocked, once those of the step before have arrived. Resolves to all answers. */
async function lineUp(...steps) {
    const release = await hold(c.instance, STOP_CURSOR_WRITES);
    const answers = [];
    try {
        const blocker = c.queen.pop(unique());
        await blocked(c.instance, 1);
        const earlier = (await c.queen.servedCounters()).pop_requests;
        for (const step of steps) {
            answers.push(...step());
            await until(async () => (await c.queen.servedCounters()).pop_requests === earlier + answers.length, 'the pops have arrived');
        }
        blocker.catch(() => {});
    } finally {
        await release();
    }
    const all = await Promise.all(answers);
    for (const answer of all) assert.equal(answer.status, 200);
    return all;
}

/* How many of the answers were leased by a statement before the last one's, and how many by the same. */
async function leasedBeforeLast(answers) {
    const starts = await leaseStarts(c.instance, answers.map((answer) => answer.json.leaseId)), last = starts.pop();
    return [starts.filter((start) => start < last).length, starts.filter((start) => start === last).length];
}

describe('turns', () => {
    it("a tenant's pop passes another tenant's crowd on many queues", async () => {
        const queues = range(200).map(() => unique()), quiet = unique();
        await push(queues.map((queue) => ({ queue, payload: 1 })));
        await push([{ queue: quiet, payload: 1 }], OTHER_TENANT);
        const answers = await lineUp(() => queues.map((queue) => c.queen.popPartition(queue, 'Default', WAIT)),
            () => [c.queen.popPartition(quiet, 'Default', WAIT, OTHER_TENANT)]);
        assert.deepEqual(await leasedBeforeLast(answers), [0, 63]);
    });

    it("a queue's pop passes the crowd of another queue", async () => {
        const busy = unique(), quiet = unique();
        await push([...range(200).map((i) => ({ queue: busy, partition: `p${i}`, payload: 1 })), { queue: quiet, payload: 1 }]);
        const answers = await lineUp(() => range(200).map((i) => c.queen.popPartition(busy, `p${i}`, WAIT)),
            () => [c.queen.popPartition(quiet, 'Default', WAIT)]);
        assert.deepEqual(await leasedBeforeLast(answers), [0, 63]);
    });
});

describe('large answers', () => {
    it('of every kind of pop come whole, and a later small pop waits for one of them at most', async () => {
        const namespace = unique(), queue = `${namespace}.large`, quiet = unique(), payload = 'x'.repeat(5 << 20);
        await push([{ queue, payload }, { queue: quiet, payload: 1 }]);
        const answers = await lineUp(() => [
            c.queen.pop(queue, { consumerGroup: 'batch', ...WAIT }),
            c.queen.pop(queue, { consumerGroup: 'single', batch: 1, ...WAIT }),
            c.queen.pop(queue, { consumerGroup: 'newest', conflation: true, ...WAIT }),
            c.queen.popPartition(queue, 'Default', { consumerGroup: 'pinned', ...WAIT }),
            c.queen.popDiscover({ namespace, consumerGroup: 'found', ...WAIT }),
        ], () => [c.queen.popPartition(quiet, 'Default', WAIT)]);
        const [ahead, together] = await leasedBeforeLast(answers);
        assert.ok(ahead <= 1 && together === 0, `${ahead} before it, ${together} with it`);
        for (const { json } of answers.slice(0, -1)) {
            assert.deepEqual(json.messages.map((m) => [m.data === payload, m.deliveryAttempt]), [[true, 1]]);
        }
    });

    it('reach a poll without a timeout and an autoAck pop, time after time', async () => {
        const queue = unique(), payload = 'x'.repeat(5 << 20);
        for (const round of range(2)) {
            await push([{ queue, transactionId: `t${round}`, payload }]);
            // A poll gives up on a claim that is two seconds late, as on a slow machine.
            const { json } = await until(async () => {
                const answer = await c.queen.pop(queue, { consumerGroup: 'poll', wait: true, timeout: 0 });
                return answer.status !== 204 && answer;
            }, 'the poll gets the message');
            assert.deepEqual(json.messages.map((m) => m.transactionId), [`t${round}`]);
            await new Batch(c.queen, json).complete();
            await c.queen.take(queue, [`t${round}`], { consumerGroup: 'auto', autoAck: true });
        }
    });

    it('that are too many for one statement are spread over several, and not cut', async () => {
        const queue = unique();
        await push(range(6).map(() => ({ queue, payload: 'x'.repeat(530000) })));
        const answers = await lineUp(() => range(12).map((i) => c.queen.pop(queue, { consumerGroup: `g${i}`, ...WAIT })));
        assert.deepEqual(answers.map((answer) => answer.json.messages.length), Array(12).fill(6));
        const starts = await leaseStarts(c.instance, answers.map((answer) => answer.json.leaseId));
        const most = Math.max(...starts.map((start) => starts.filter((other) => other === start).length));
        assert.ok(most >= 1 && most <= 5, `${most} in one statement`);
    });

    it('are shorter while a crowd waits for them', async () => {
        const queue = unique();
        for (const i of range(12)) await push([{ queue, transactionId: `t${i}`, payload: 'x'.repeat(1 << 20) }]);
        const answers = await lineUp(() => range(26).map((i) => c.queen.popPartition(queue, 'Default', { consumerGroup: `g${i}`, ...WAIT })));
        const lengths = answers.map((answer) => answer.json.messages.length);
        assert.ok(Math.min(...lengths) < 12 && Math.max(...lengths) === 12, String(lengths));
    });

    it('reach a crowd of pops without wait, none of which is refused', async () => {
        const queue = unique();
        await push([{ queue, payload: 'x'.repeat(5 << 20) }]);
        const answers = await Promise.all(range(8).map((i) => c.queen.pop(queue, { consumerGroup: `g${i}` })));
        assert.deepEqual(answers.map((answer) => [answer.status, answer.body.length >> 20]), Array(8).fill([200, 5]));
    });
});

describe('large fetches', () => {
    const payload = 'x'.repeat(5 << 20);

    it('let a later small fetch pass', async () => {
        const queue = unique(), quiet = unique();
        await push([{ queue, payload }, { queue: quiet, payload: 1 }]);
        const body = (name) => JSON.stringify(fetchOf(name, { maxWaitMs: 30000 }));
        const arrived = (count) => until(() => c.queen.counters().then((n) => n.admission_waiting + n.pop_parked === count), `${count} have arrived`);
        const release = await hold(c.instance, STOP_SEGMENT_READS);
        const crowd = slowReaders(c.instance, Array(24).fill(['POST', '/api/v1/fetch', body(queue)]));
        let small;
        try {
            await arrived(24);
            small = c.queen.post('/api/v1/fetch', body(quiet)).then((answer) => [answer.status, crowd.begun()]);
            await arrived(25);
        } finally {
            await release();
        }
        const [status, ahead] = await small.finally(crowd.read);
        assert.deepEqual([status, await crowd.mebibytes], [200, Array(24).fill(5)]);
        assert.ok(ahead < 8, `${ahead} went first`);
    });

    it('wait for minBytes', async () => {
        const queue = unique();
        await push([{ queue, payload }]);
        const answer = c.queen.post('/api/v1/fetch', fetchOf(queue, { minBytes: 6 << 20, maxWaitMs: 30000 }));
        await until(async () => await metric(c, 'parked_long_polls') === 1, 'it waits');
        await push([{ queue, payload }]);
        assert.deepEqual((await answer).json.entries[0].records.map((record) => record.payload === payload), [true, true]);
        assert.equal(await metric(c, 'parked_long_polls'), 0);
    });
});

describe('slow readers on a nearly full disk', () => {
    const queue = unique(), quiet = unique();
    const KINDS = {
        pops: (name, i) => ['GET', `/api/v1/pop/queue/${name}${query({ consumerGroup: `g${i}`, ...WAIT })}`],
        fetches: (name) => ['POST', '/api/v1/fetch', JSON.stringify(fetchOf(name))],
    };
    before(async () => {
        await push([{ queue, payload: 'x'.repeat(20 << 20) }, { queue: quiet, payload: 'x'.repeat(1 << 20) }]);
        await c.instance.down();
        Object.assign(c.instance.env, { QUEEN_DATA_DIR: '/', QUEEN_DISK_HIGH_PCT: '0', QUEEN_TENANT_MAX_POLLS: '10' });
        await c.instance.up();
    });

    for (const [kind, requestOf] of Object.entries(KINDS)) {
        it(`of ${kind} get no temporary file, hold 128 MiB of the worker and delay no small answer`, async () => {
            const readers = slowReaders(c.instance, range(9).map((i) => requestOf(queue, i)));
            try {
                await until(() => readers.begun() >= 7, 'seven answers have begun');
                for (const i of range(3)) {
                    const [method, target, body] = requestOf(quiet, i);
                    assert.equal((await c.queen.request(method, target, { body })).body.length >> 20, 1);
                }
                assert.equal(readers.begun(), 7);
                await until(() => answerFiles(c.instance).length === 0, 'the small answers have ended, and no file is left');
                if (kind === 'fetches') await leaveWhileWaiting(requestOf(queue));
            } finally {
                readers.read();
            }
            assert.deepEqual(await readers.mebibytes, Array(9).fill(20));
        });
    }

    it('a large fetch counts as one poll of its tenant', async () => {
        const polls = range(9).map(() => c.queen.pop(unique(), WAIT).catch(() => {})); // they end with the instance
        await until(async () => await metric(c, 'parked_long_polls') === polls.length, 'nine polls are parked');
        assert.equal((await c.queen.post('/api/v1/fetch', fetchOf(queue, { maxWaitMs: 30000 }))).status, 200);
    });
});

/* One more large fetch joins the two that wait, and is dropped when its client leaves. */
async function leaveWhileWaiting([method, target, body]) {
    const controller = new AbortController();
    await until(async () => await metric(c, 'admission_waiting') === 2, 'two wait');
    const left = assert.rejects(c.queen.request(method, target, { body, signal: controller.signal }), { name: 'AbortError' });
    await until(async () => await metric(c, 'admission_waiting') === 3, 'three wait');
    controller.abort();
    await left;
    await until(async () => await refusals(c, 'waiting', 'client_left') === 1, 'it is dropped');
}
