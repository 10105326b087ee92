// While the workers' line of a kind of write is full, the bundled nginx refuses those writes without reading their bodies.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { STOP_KEY_WRITES } from '../../lib/internals/log_locks.mjs';
import { refusals, times } from '../../lib/load_probe.mjs';
import { sleep, until, useQueen } from '../../lib/queen.mjs';
import { rawConnect } from '../../lib/raw_socket.mjs';

const env = { QUEEN_TENANCY_HEADER: 'true', QUEEN_ADMIT_WAIT_MS: '100', QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000', QUEEN_STMT_TIMEOUT_MS: '120000' };
const headers = { 'X-Queen-Tenant': randomUUID(), Authorization: `Bearer ${randomUUID()}` };
const marks = (c) => fs.readdirSync(`${c.instance.runDir}/nginx/marks`);

/* Sends only the head of a request, so no worker sees it. nginx answers 100 if it asks for the body. */
async function sendHead(c, route, changes = {}) {
    const connection = await rawConnect(c.instance.url);
    const lines = Object.entries({ Host: 'queen', 'Content-Length': 90, Expect: '100-continue', ...headers, ...changes }).map(([name, value]) => `${name}: ${value}\r\n`);
    connection.write(`POST /api/v1/${route} HTTP/1.1\r\n${lines.join('')}\r\n`);
    return connection;
}

async function knock(...request) {
    const connection = await sendHead(...request);
    return connection.response().finally(() => connection.close());
}

/* Keeps the line of key/value calls full while work() runs. Resolves to the number of refused calls. */
async function flooding(c, work, padding = '') {
    const release = await hold(c.instance, STOP_KEY_WRITES);
    const sent = [];
    let refused = 0, running = true;
    const send = () => sent.push(c.queen.post('/api/v1/kv', `[{"op":"incr","ns":"n","key":"k","delta":1,"forever":true}${padding}]`, { headers })
        .then((answer) => { refused += answer.status === 429; }));
    times(150, send);
    const stream = (async () => {
        for (; running; await sleep(5)) send(); // the pace of the flood
    })();
    try {
        await until(() => refused > 0, 'the line is full');
        await work(() => refused);
    } finally {
        running = false;
        await Promise.all([stream, release()]);
    }
    await Promise.all(sent);
    return refused;
}

describe('a full line', () => {
    const c = useQueen({ workers: 1, env });

    it('has nginx refuse the writes of that line and no others, until the flood ends', async () => {
        let answer;
        const refused = await flooding(c, async () => {
            await until(async () => {
                const others = [knock(c, 'push'), knock(c, 'ack'), knock(c, 'kv', { 'X-Queen-Tenant': randomUUID() }), knock(c, 'kv', { Authorization: `Bearer ${randomUUID()}` }),
                    knock(c, 'kv', { 'Content-Length': 200000 }), knock(c, 'kv', { Origin: 'https://shop.example' })];
                answer = await knock(c, 'kv');
                assert.deepEqual((await Promise.all(others)).map(({ status }) => status), times(6, () => 100));
                return answer.status === 429;
            }, 'nginx refuses');
        });
        assert.match(answer.headers['retry-after'], /^[1-5]$/);
        assert.equal(JSON.parse(answer.body).code, 'overloaded');
        await until(() => marks(c).length === 0, 'the marks are removed');
        assert.equal((await knock(c, 'kv')).status, 100);
        await until(async () => await refusals(c, 'producing', 'backlog') === refused + 1, 'all refusals are counted');
        assert.equal(await refusals(c, 'producing', 'front'), 0);
    });
});

describe('a flooded line of large bodies', () => {
    const c = useQueen({ workers: 1, env });

    it('has nginx accept only a few uploads at a time', async (t) => {
        const line = `kv.large.${headers['X-Queen-Tenant']}.${headers.Authorization.slice(-22)}`;
        const uploads = [];
        const limit = 24 * fs.readFileSync(`${c.instance.runDir}/nginx.conf`, 'utf8').match(/^worker_processes (\d+);/m)[1];
        t.after(() => uploads.forEach((connection) => connection.close()));
        const begin = async () => {
            uploads.push(await sendHead(c, 'kv', { 'Content-Length': 200000 }));
            return (await uploads.at(-1).response()).status;
        };
        await flooding(c, () => until(() => marks(c).some((name) => name.startsWith('flooded.') && name.endsWith(line)), 'the line is marked'), ' '.repeat(100000));
        await until(() => marks(c).length === 0, 'the marks are removed');
        for (let i = 0; i < limit + 2; i++) assert.equal(await begin(), 100);

        // As a worker would, but for the next ten minutes.
        for (let i = 0; i < 60; i++) fs.writeFileSync(`${c.instance.runDir}/nginx/marks/flooded.${Math.floor(Date.now() / 10000) + i}.${line}`, '');
        for (let i = 0; i < limit + 2; i++) assert.equal(await begin(), i < limit ? 100 : 429);
    });

    it('has nginx test no mark for an ack or pop, and one for a small write', async () => {
        // nginx logs each test of a link that leads to itself.
        const loop = `${c.instance.runDir}/nginx/loop`, conf = `${c.instance.runDir}/nginx.conf`;
        fs.symlinkSync(loop, loop);
        fs.writeFileSync(conf, fs.readFileSync(conf, 'utf8').replaceAll(/-f \$queen_\w+_file/g, `-f ${loop}`));
        signal(c.instance.pids().nginx, 'SIGHUP');
        const send = (route) => c.queen.post(`/api/v1/${route}`, {}, { headers, agent: false });
        const tests = (route) => c.instance.log('nginx').split('\n').filter((text) => text.includes(loop) && text.includes(`/api/v1/${route} `)).length;
        await until(async () => await send('kv') && tests('kv') > 0, 'nginx has read its configuration');
        const routes = ['ack', 'ack/batch', 'pop/queue/q', 'push'];
        await until(async () => {
            for (const route of routes) await send(route);
            return tests('push') > 0;
        }, 'a push is logged');
        assert.deepEqual(routes.map(tests), [0, 0, 0, 1]);
    });
});

describe('a full line in one of two workers', () => {
    const c = useQueen({ workers: 2, env });

    it('leaves the way to the other open', async () => {
        const [stopped] = c.instance.pids().worker;
        signal([stopped], 'SIGSTOP');
        await flooding(c, (refused) => until(async () => {
            assert.deepEqual([(await knock(c, 'kv')).status, marks(c)], [100, []]);
            return refused() > 200;
        }, 'the worker has refused many').finally(() => signal([stopped], 'SIGCONT')));
    });
});
