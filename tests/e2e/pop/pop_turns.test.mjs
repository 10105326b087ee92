// Crowds of pops and large answers delay only their own kind. The times of the leases tell the order of service.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import { describe, it } from 'node:test';
import { CURSORS, blocked, hold } from '../../lib/hold.mjs';
import { query, unique, until, useQueen } from '../../lib/queen.mjs';

const OTHER_TENANT = { headers: { 'X-Queen-Tenant': '11111111-1111-4111-8111-111111111111' } };
const WAIT = { wait: true, timeout: 50000, leaseSeconds: 600 };
const range = (length) => Array.from({ length }, (_, i) => i);

const c = useQueen({ workers: 1, env: { QUEEN_POP_CONNECTIONS: '1', QUEEN_TENANCY_HEADER: 'true' } });

async function push(items, options) {
    assert.equal((await c.queen.post('/api/v1/push', { items }, options)).status, 201);
}

/* Starts the pops of each step while claims are blocked, once those of the step before have arrived. Resolves to all answers. */
async function lineUp(...steps) {
    const release = await hold(c.instance, CURSORS);
    const answers = [];
    try {
        const blocker = c.queen.pop(unique());
        await blocked(c.instance, 1);
        const before = (await c.queen.counters()).pop_requests;
        for (const step of steps) {
            answers.push(...step());
            await until(async () => (await c.queen.counters()).pop_requests === before + answers.length, 'the pops have arrived');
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
    const leases = answers.map((answer) => answer.json.leaseId);
    const counts = await c.instance.psql(`select count(*) filter (where c.lease_acquired_at < l.lease_acquired_at),
            count(*) filter (where c.lease_acquired_at = l.lease_acquired_at)
        from queen.log_consumers c, queen.log_consumers l
        where l.worker_id = '${leases.pop()}' and c.worker_id = any ('{${leases}}')`);
    return counts.split('|').map(Number);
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
            c.queen.pop(queue, { consumerGroup: 'batch', leaseSeconds: 600 }),
            c.queen.pop(queue, { consumerGroup: 'single', batch: 1, ...WAIT }),
            c.queen.pop(queue, { consumerGroup: 'newest', conflation: true, ...WAIT }),
            c.queen.popPartition(queue, 'Default', { consumerGroup: 'pinned', ...WAIT }),
            c.queen.popDiscover({ namespace, consumerGroup: 'found', ...WAIT }),
        ], () => [c.queen.popPartition(quiet, 'Default', WAIT)]);
        const [before, together] = await leasedBeforeLast(answers);
        assert.ok(before <= 1 && together === 0, `${before} before it, ${together} with it`);
        for (const { json } of answers.slice(0, -1)) {
            assert.deepEqual(json.messages.map((m) => [m.data === payload, m.deliveryAttempt]), [[true, 1]]);
        }
    });

    it('reach a poll without a timeout and an autoAck pop, time after time', async () => {
        const queue = unique(), payload = 'x'.repeat(5 << 20);
        for (const round of range(3)) {
            await push([{ queue, transactionId: `t${round}`, payload }]);
            await (await c.queen.take(queue, [`t${round}`], { consumerGroup: 'poll', wait: true, timeout: 0 })).complete();
            await c.queen.take(queue, [`t${round}`], { consumerGroup: 'auto', autoAck: true });
        }
    });

    it('that are too many for one statement are spread over several, and not cut', async () => {
        const queue = unique();
        await push(range(6).map(() => ({ queue, payload: 'x'.repeat(530000) })));
        const answers = await lineUp(() => range(20).map((i) => c.queen.pop(queue, { consumerGroup: `g${i}`, ...WAIT })));
        assert.deepEqual(answers.map((answer) => answer.json.messages.length), Array(20).fill(6));
        const most = await c.instance.psql(`select max(n) from (select count(*) as n from queen.log_consumers
            where worker_id = any ('{${answers.map((answer) => answer.json.leaseId)}}') group by lease_acquired_at) as s`);
        assert.equal(most, '5');
    });

    it('are shorter while a crowd waits for them', async () => {
        const queue = unique();
        for (const i of range(12)) await push([{ queue, transactionId: `t${i}`, payload: 'x'.repeat(1 << 20) }]);
        const answers = await lineUp(() => range(26).map((i) => c.queen.pop(queue, { consumerGroup: `g${i}`, ...WAIT })));
        const lengths = answers.map((answer) => answer.json.messages.length);
        assert.ok(Math.min(...lengths) < 12 && Math.max(...lengths) === 12, String(lengths));
    });

    it('of slow readers stay off a nearly full disk, and the worker holds 128 MiB of them', async () => {
        const queue = unique(), quiet = unique();
        await push([{ queue, payload: 'x'.repeat(20 << 20) }, { queue: quiet, payload: 'x'.repeat(1 << 20) }]);
        await c.instance.down();
        Object.assign(c.instance.env, { QUEEN_DATA_DIR: '/', QUEEN_DISK_HIGH_PCT: '0' });
        await c.instance.up();

        const unread = [];
        let reading = false;
        const sizes = range(10).map((i) => new Promise((resolve, reject) => {
            http.get(`${c.instance.url}/api/v1/pop/queue/${queue}${query({ consumerGroup: `g${i}`, ...WAIT })}`, { agent: false }, (response) => {
                let size = 0;
                response.on('data', (part) => { size += part.length; }).on('end', () => resolve(size >> 20)).on('error', reject);
                if (!reading) unread.push(response.pause());
            }).on('error', reject);
        }));
        try {
            await until(() => unread.length >= 7, 'seven answers have begun');
            for (const i of range(5)) assert.equal((await c.queen.pop(quiet, { consumerGroup: `g${i}` })).status, 200);
            assert.equal(unread.length, 7);
            assert.deepEqual(c.instance.pids().nginx.flatMap(openFiles).filter((file) => file.includes('/nginx/fastcgi/')), []);
        } finally {
            reading = true;
            for (const response of unread) response.resume();
        }
        assert.deepEqual(await Promise.all(sizes), Array(10).fill(20));
    });
});

function openFiles(pid) {
    return fs.readdirSync(`/proc/${pid}/fd`).map((fd) => {
        try {
            return fs.readlinkSync(`/proc/${pid}/fd/${fd}`);
        } catch {
            return ''; // closed meanwhile
        }
    });
}
