// Routes that read payloads keep a worker within QUEEN_WORKER_MEMORY_MB, however many run at once.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import { signal } from '../../lib/instance.mjs';
import { times } from '../../lib/load_probe.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const MEMORY_MIB = 64, REQUESTS = 40, PATIENT = '50000';
const c = useQueen({
    workers: 1,
    env: { QUEEN_WORKER_MEMORY_MB: String(MEMORY_MIB), QUEEN_ADMIT_WAIT_MS: PATIENT, QUEEN_ADMIT_HOLD_MS: PATIENT, QUEEN_REQUEST_TIMEOUT_MS: PATIENT },
});
const payload = randomBytes(3 << 19).toString('base64'); // 2 MiB

const kib = (pid, field) => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(fs.readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);

/* Sends the requests, and lets the worker answer them while nginx takes nothing. */
async function answersWithinBound(send) {
    const { worker: [worker], nginx } = c.instance.pids();
    fs.writeFileSync(`/proc/${worker}/clear_refs`, '5');
    const start = kib(worker, 'VmRSS');
    signal([worker], 'SIGSTOP');
    const sent = times(REQUESTS, send);
    try {
        await quiet(c.instance);
        signal(nginx, 'SIGSTOP');
        signal([worker], 'SIGCONT');
        await quiet(c.instance);
    } finally {
        signal([worker, ...nginx], 'SIGCONT');
    }
    const answers = await Promise.all(sent);
    const mib = (kib(worker, 'VmHWM') - start) >> 10;
    assert.ok(mib < MEMORY_MIB, `the worker grew by ${mib} MiB`);
    return answers;
}

describe('answers with payloads', () => {
    let partitionId;
    before(async () => {
        await c.queen.configure('jobs', { profile: 'jobs' });
        await c.queen.pushItems(['big', 'jobs'].map((queue) => ({ queue, transactionId: 'm', payload })));
        const batch = await c.queen.take('big', ['m'], { consumerGroup: 'g', subscriptionMode: 'all' });
        await batch.ack([['m', 'dlq']]);
        ({ partitionId } = batch);
    });

    for (const [name, send] of Object.entries({
        'listings': () => c.queen.get('/api/v1/messages?queue=big'),
        'dead letters': () => c.queen.dlq({ queue: 'big' }),
        'one message': () => c.queen.get(`/api/v1/messages/${partitionId}/m`),
        'one job': () => c.queen.get('/api/v1/jobs/jobs/m'),
        'the feed': () => c.queen.post('/api/v1/feed', { queues: ['big'], from: 'earliest' }),
        'fetches': () => c.queen.post('/api/v1/fetch', { entries: [{ queue: 'big', offset: 0 }] }),
    })) {
        it(`wait for room: ${name}`, async () => {
            for (const { status, body } of await answersWithinBound(send)) assert.deepEqual([status, body.includes(payload.slice(0, 100))], [200, true]);
        });
    }

    it('count the names that the feed repeats in every entry', async () => {
        const { next: from } = (await c.queen.post('/api/v1/feed', {})).json;
        await c.queen.pushItems(Array.from({ length: 1000 }, () => ({ queue: 'named', partition: '\x01'.repeat(500), payload: 1 })));
        for (const { json } of await answersWithinBound(() => c.queen.post('/api/v1/feed', { from }))) assert.equal(json.entries.length, 1000);
    });
});

describe('large pages', () => {
    const IDS = ['a', 'b', 'c'], PAGES = 8;
    before(async () => {
        for (const transactionId of IDS) {
            await c.queen.pushItems([{ queue: 'pages', transactionId, payload }]);
            await (await c.queen.take('pages', [transactionId], { consumerGroup: 'g', subscriptionMode: 'all' })).ack([[transactionId, 'dlq']]);
        }
    });

    for (const route of ['messages', 'dlq']) {
        it(`let a small one pass: ${route}`, async () => {
            const { worker } = c.instance.pids(), sizes = [];
            const list = async (limit) => sizes.push((await c.queen.get(`/api/v1/${route}?queue=pages&limit=${limit}`)).json.messages.filter(({ data }) => data === payload).length);
            signal(worker, 'SIGSTOP');
            const sent = times(PAGES, () => list(IDS.length));
            try {
                await quiet(c.instance);
                sent.push(list(1));
                await quiet(c.instance);
            } finally {
                signal(worker, 'SIGCONT');
            }
            await Promise.all(sent);
            assert.deepEqual(sizes.toSorted(), [1, ...times(PAGES, () => IDS.length)]);
            assert.ok(sizes.indexOf(1) < PAGES / 2, `the pages came in the order ${sizes}`);
        });
    }
});
