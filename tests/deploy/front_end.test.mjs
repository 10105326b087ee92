// What nginx answers when the workers cannot: nobody listens, or a worker dies with the request.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { hold } from '../lib/hold.mjs';
import { Client } from '../lib/http.mjs';
import { signal, startInstance } from '../lib/instance.mjs';
import { Queen, ZERO_UUID as UUID } from '../lib/queen.mjs';
import { quiet } from '../lib/quiet.mjs';
import { until } from '../lib/wait.mjs';

describe('the front end without workers', () => {
    let instance;
    let client;
    before(async () => {
        instance = await startInstance({ workers: 2, env: { QUEEN_PUSH_SPOOL_AFTER_MS: '60000', QUEEN_REQUEST_TIMEOUT_MS: '60000' } });
        client = new Client(instance.url);
    });
    after(async () => {
        client?.close();
        await instance?.stop();
    });

    const push = () => client.push([{ queue: 'front-end', payload: 1 }]);
    const healthy = () => until(async () => (await client.request('GET', '/health')).status === 200, 'healthy again');

    it('a worker dies in mid-request: a POST is told that the outcome is unknown, a pop a timeout', async (t) => {
        const queen = new Queen(instance);
        t.after(() => queen.close());
        // The lock keeps the requests in the workers. One that no worker has accepted would be served by the next.
        const release = await hold(instance, 'lock table queen.queues');
        const answers = Promise.all([queen.pushItems([{ queue: 'front-end', payload: 1 }]), queen.delete('front-end'), queen.pop('front-end')]);
        await quiet(instance).then(() => signal(instance.pids().worker, 'SIGKILL')).finally(release);
        for (const [i, answer] of (await answers).entries()) {
            assert.equal(answer.status, 503, answer.text);
            assert.match(answer.headers['content-type'], /^application\/json/);
            if (i === 2) assert.match(answer.json.error, /timeout/);
            else assert.equal(answer.text, '{"error":"outcome_unknown","code":"outcome_unknown"}');
        }
        await healthy();
    });

    it('no worker listens: 503 unavailable with Retry-After, with "timeout" in the text of a pop', async () => {
        const { supervisor, worker } = instance.pids();
        // The supervisors are frozen, so that nothing comes back before we looked.
        signal(supervisor, 'SIGSTOP');
        const multiwatch = Number(fs.readFileSync(`/proc/${worker[0]}/stat`, 'utf8').split(') ')[1].split(' ')[1]);
        try {
            signal([multiwatch, ...worker], 'SIGKILL');
            // nginx notices the end of its kept connections one by one; until then an outcome is unknown.
            await until(async () => {
                // One that was just being started is no worker yet when the others are killed.
                const left = instance.pids().worker;
                signal(left, 'SIGKILL');
                return left.length === 0 && (await client.request('GET', '/health')).json().code === 'unavailable';
            }, 'nginx finds no worker');
            const [pushed, pop] = await Promise.all([push(), client.pop('front-end', { wait: 'true' })]);
            assert.deepEqual([pushed.status, pushed.body.toString()], [503, '{"error":"unavailable","code":"unavailable"}']);
            assert.match(pushed.headers['retry-after'], /^[1-5]$/);
            assert.deepEqual([pop.status, pop.json().code], [503, 'unavailable']);
            assert.match(pop.json().error, /timeout/);
            assert.match(pop.headers['retry-after'], /^[1-5]$/);
            assert.equal((await client.request('GET', '/nothing')).status, 404);
        } finally {
            signal(supervisor, 'SIGCONT');
        }
        await healthy();
    });

    it('TRACE is refused with Allow', async () => {
        const answer = await client.request('TRACE', '/api/v1/push');
        assert.equal(answer.status, 405);
        assert.match(answer.headers.allow, /POST/);
        assert.equal(typeof answer.json().error, 'string');
    });
});

describe('the front end with too many requests', () => {
    /* Starts polls that stay until a push. Resolves to them once each is refused or parked in a worker. */
    async function crowd(client, queue, length) {
        let answered = 0;
        const polls = Array.from({ length }, (_, i) => client.pop(queue, { consumerGroup: `g${i}`, wait: true, timeout: 120000 }).finally(() => answered++));
        const parked = async () => Number(/^queen_parked_long_polls (\d+)/m.exec((await client.request('GET', '/metrics/prometheus')).body)[1]);
        await until(async () => answered + await parked() === length, 'each poll is refused or parked');
        return polls;
    }

    it('more than the limit at a time: 429 with Retry-After; room again when some have ended', async () => {
        const instance = await startInstance({ workers: 1, env: { QUEEN_FRONT_MAX_REQUESTS: '10' } });
        const client = new Client(instance.url);
        try {
            const pops = await crowd(client, 'crowd', 16);
            for (const path of ['/health', '/status', '/metrics', '/metrics/prometheus']) assert.equal((await client.request('GET', path)).status, 200, path);
            assert.equal((await client.push([{ queue: 'crowd', payload: 1 }])).status, 201);
            const answers = await Promise.all(pops);
            const refused = answers.filter((a) => a.status === 429);
            assert.deepEqual(answers.map((a) => a.status).sort(), [...Array(10).fill(200), ...Array(6).fill(429)]);
            for (const answer of refused) {
                assert.equal(answer.body.toString(), '{"error":"overloaded","code":"overloaded"}');
                assert.match(answer.headers['retry-after'], /^[1-5]$/);
            }
            assert.equal((await client.pop('crowd')).status, 200);
        } finally {
            client.close();
            await instance.stop();
        }
    });

    it('a nearly full disk: pushes are refused with 507, the rest goes on', async () => {
        const instance = await startInstance({ workers: 1, env: { QUEEN_DATA_DIR: '/', QUEEN_DISK_HIGH_PCT: '0' } });
        const client = new Client(instance.url);
        try {
            const item = { queue: 'full', transactionId: 'a', payload: 1 };
            for (const [path, body] of [
                ['/api/v1/push', { items: [item] }],
                ['/api/v1/transaction', { operations: [{ type: 'push', ...item }] }],
                ['/api/v1/timers', { operations: [{ op: 'schedule', queue: 'full', timerKey: 'k', txn: 't', delayMs: 1, payload: 'e30=' }] }],
                ['/streams/v1/cycle', { query_id: UUID, partition_id: UUID, worker_id: 'w', push_items: [item] }],
                ['/api/v1/traces', { partitionId: UUID, transactionId: 'a', data: {} }],
                [`/api/v1/dlq/${UUID}/replay`, {}],
                [`/api/v1/messages/${UUID}/a/retry`, {}],
            ]) {
                const answer = await client.request('POST', path, body);
                assert.deepEqual([answer.status, answer.body.toString()], [507, '{"error":"storage_full","code":"storage_full"}'], path);
            }
            assert.equal((await client.pop('full')).status, 204);
            const ack = { type: 'ack', partitionId: UUID, transactionId: 'a' };
            assert.equal((await client.request('POST', '/api/v1/transaction', { operations: [ack] })).status, 200);
        } finally {
            client.close();
            await instance.stop();
        }
    });

    it('workers that take few connections: 429 for what they have no room for, and nobody waits for one', async () => {
        const instance = await startInstance({ workers: 1, env: { QUEEN_MAX_CONNECTIONS: '40' } });
        const client = new Client(instance.url);
        try {
            for (let round = 0; round < 3; round++) {
                const queue = `crowd-${round}`, polls = await crowd(client, queue, 60);
                assert.equal((await client.push([{ queue, payload: 1 }])).status, 201);
                const statuses = (await Promise.all(polls)).map((a) => a.status);
                assert.deepEqual([...new Set(statuses)].sort(), [200, 429]);
            }
        } finally {
            client.close();
            await instance.stop();
        }
    });
});
