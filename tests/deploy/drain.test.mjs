// queen drain, and a rolling restart behind the balancer. One host has the bundled nginx, and the other its own.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { hold } from '../lib/hold.mjs';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { STOP_KEY_WRITES } from '../lib/internals/log_locks.mjs';
import { Batch, Queen, until, useQueen } from '../lib/queen.mjs';
import { Sqs } from '../lib/sqs.mjs';
import { startBalancer } from './lib/balancer.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { useIncludes } from './lib/site.mjs';

const script = (instance, ...args) => run(`${checkout}/deploy/queen.sh`, args, { env: instance.env });
const c = useQueen({ workers: 2, env: { QUEEN_SQS: 'true', QUEEN_SLOW_REQUEST_MS: '2000' } });
const dir = useIncludes();

describe('queen drain', () => {
    const queen = (...args) => script(c.instance, ...args);

    it('answers every kind of poll, shows in each report, outlasts a reload, and can be undone', async () => {
        const sqs = new Sqs(c.queen), { QueueUrl } = await sqs.create();
        await c.queen.configure('jobs', { profile: 'jobs' });
        await c.queen.push('jobs', ['job']);
        const polls = [
            c.queen.pop('idle', { wait: true, timeout: 300000 }),
            ...[1, 2, 3].map(() => c.queen.get('/api/v1/ephemeral/pop?queue=idle&wait=true&timeout=300000')),
            c.queen.get('/api/v1/jobs/jobs/job?wait=true&timeout=300000'),
            sqs.call('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 20 }),
        ];
        await until(async () => (await c.queen.counters()).pop_parked === polls.length, 'the polls wait');
        for (let i = 0; i < 2; i++) assert.match(await queen('drain'), /^drained/);
        assert.equal((await c.queen.counters()).pop_parked, 0);
        for (const { status, text } of await Promise.all(polls)) assert.ok(status < 300, text);

        assert.match((await c.queen.get('/metrics/prometheus')).text, /^queen_workers_draining 2$/m);
        await c.instance.queenctl('reload');
        const health = await c.queen.get('/health');
        assert.deepEqual([health.status, health.json.draining], [503, true]);
        await assert.rejects(queen('ready'), /is draining/);
        await assert.rejects(queen('status'), /^draining: .*--undo/m);
        assert.match(await c.instance.queenctl('doctor').catch(String), /warning: +draining/);
        await assert.rejects(queen('up'), /but draining/);
        await queen('alive');
        await c.queen.push('direct', ['served']);
        await c.queen.nothing('idle', { wait: true, timeout: 300000 });

        for (let i = 0; i < 2; i++) assert.match(await queen('drain', '--undo'), /^not draining/);
        assert.equal(await queen('ready'), 'healthy\n');
    });

    it('waits for a running request and for the spool, but not for ever', async (t) => {
        t.after(() => queen('drain', '--undo'));
        const failsWith = (pattern) => until(async () => pattern.test(await queen('drain', '--timeout', '1').then(assert.fail, String)), String(pattern));
        const maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });
        await maintenance(true);
        assert.equal((await c.queen.pushItems([{ queue: 'spooled', transactionId: 'a', payload: 1 }])).json[0].status, 'buffered');
        await failsWith(/spool still has pushes/);

        const release = await hold(c.instance, STOP_KEY_WRITES);
        t.after(release);
        const write = c.queen.request('PUT', '/api/v1/kv/space/key', { body: '{"value":1,"ttlSeconds":60}' });
        await until(async () => (await c.queen.counters()).slow_running === 1, 'the write has run for a while');
        await failsWith(/still gets requests/);
        await release();
        await write;

        await maintenance(false);
        await queen('drain');
        await c.queen.take('spooled', ['a']);
    });
});

describe('a rolling restart behind the balancer', () => {
    const hosts = [], servers = [];
    let client;
    before(async () => {
        const env = { QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen` };
        hosts.push(await startInstance({ workers: 1, env }));
        hosts.push(await startInstance({ workers: 1, env: { ...env, QUEEN_NGINX: 'false', QUEEN_SOCKET: `${dir}/worker.sock` } }));
        servers.push(await startOwnNginx((address) => `include ${dir}/nginx/queen-http.conf;
            server { listen ${address}; location / { include ${dir}/nginx/location/api.conf; fastcgi_pass queen_workers; } }`));
        servers.push(await startBalancer([hosts[0].port, new URL(servers[0].url).port]));
        client = new Queen(servers[1]);
    });
    after(async () => {
        client?.close();
        for (const part of [...servers, ...hosts]) await part.stop();
    });

    for (const drains of [true, false]) it(`fails no request ${drains ? 'with' : 'without'} queen drain`, async () => {
        const queue = `rolling-${drains}`, failures = [];
        let rounds = 0, running = true;
        async function work(partition) {
            for (let i = 0; running; i++, rounds++) {
                await client.push(queue, [`${i}`], partition);
                let answer;
                await until(async () => (answer = await client.popPartition(queue, partition, { wait: true })).status !== 204, 'the message');
                assert.deepEqual(answer.json.messages?.map(({ transactionId }) => transactionId), [`${i}`], answer.text);
                await new Batch(client, answer.json).complete();
            }
        }
        async function poll() {
            while (running) await client.nothing('idle', { wait: true, timeout: 1000 });
        }
        const clients = [work('a'), work('b'), poll()].map((loop) => loop.catch((error) => failures.push(error.message)));
        const progress = (target = rounds + 10) => until(() => rounds >= target || failures.length > 0, 'the load goes on');
        try {
            for (const host of hosts) {
                await until(async () => (await new Queen(host).counters()).push_requests > 0, 'the balancer uses the host');
                if (drains) await script(host, 'drain');
                assert.equal((await new Queen(host).counters()).responses_5xx, 0);
                await host.down();
                await progress();
                await host.up();
            }
        } finally {
            running = false;
            await Promise.all(clients);
        }
        assert.deepEqual(failures, []);
    });
});
