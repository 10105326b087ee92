// The bundled nginx under a flood: each class of requests has its room, memory is bounded, and refusals are counted.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http2 from 'node:http2';
import { after, describe, it } from 'node:test';
import { checkout, copyEmptyCluster, freePort, run, signal, startInstance } from '../lib/instance.mjs';
import { Queen, unique, until, useQueen } from '../lib/queen.mjs';
import { rawConnect } from '../lib/raw_socket.mjs';
import { RELEASES, skipWithout } from '../lib/release.mjs';
import { answerFiles, slowReaders } from '../lib/slow_readers.mjs';
import { MIB, skipWithoutMount, SmallDisk } from '../lib/small_disk.mjs';
import { machineEnvironment } from './lib/machine.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { assertRoundTrip, asUser, curl, makeCertificate, scratchDirectory } from './lib/setup.mjs';

const LIMIT = 10;
const COPIED_RELEASES = RELEASES.slice(RELEASES.indexOf('ab1ad7e3')); // users may have copies of their nginx files
const range = (length) => Array.from({ length }, (_, i) => i);
const dir = scratchDirectory();
after(() => fs.rmSync(dir, { recursive: true }));

const c = useQueen({ workers: 1 });

const connections = [];
const disconnect = () => connections.splice(0).forEach((connection) => connection.close());

/* Starts requests whose bodies never come. Resolves to the number that nginx lets in; they last until disconnect(). */
async function occupy(instance, route, count) {
    let admitted = 0;
    for (let i = 0; i < count; i++) {
        const connection = await rawConnect(instance.url);
        connections.push(connection);
        connection.write(`${route} HTTP/1.1\r\nHost: queen\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n`);
        const { status } = await connection.response();
        assert.ok(status === 100 || status === 429, `${route}: ${status}`);
        if (status === 100) admitted++;
    }
    return admitted;
}

async function refusals(instance) {
    const { text } = await curl(`${instance.url}/metrics/prometheus`);
    return Object.fromEntries([...text.matchAll(/^queen_refusals_total\{class="(\w+)",reason="front"\} (\d+)$/gm)].map(([, name, n]) => [name, Number(n)]));
}

/* The keeper has been stopped. It goes on once nginx has written every refusal, because it may miss a line that arrives while it reads. */
async function assertRefusals(instance, expected) {
    const total = (counts) => Object.values(counts).reduce((a, b) => a + b);
    await until(() => fs.readFileSync(`${instance.runDir}/nginx/refusals`, 'utf8').split('\n').length > total(expected), 'the refusals are written');
    signal(instance.pids().keeper, 'SIGCONT');
    await until(async () => total(await refusals(instance)) >= total(expected), 'the refusals are counted');
    assert.deepEqual(await refusals(instance), expected);
}

async function start(t, env) {
    const instance = await startInstance({ workers: 1, env });
    t.after(async () => {
        disconnect();
        signal(instance.pids().keeper, 'SIGCONT');
        await instance.stop();
    });
    return instance;
}

describe('the room of each class', () => {
    const tight = useQueen({ workers: 1, env: { QUEEN_FRONT_MAX_REQUESTS: String(LIMIT) } });

    it('parked polls leave room for an ack, a renewal, a report and the push that wakes them', async () => {
        const queue = unique(), held = unique();
        await tight.queen.push(held, ['a']);
        const batch = await tight.queen.take(held, ['a']);
        const polls = range(LIMIT + 1).map((i) => tight.queen.pop(queue, { consumerGroup: `g${i}`, wait: true, timeout: 120000 }));
        assert.equal((await Promise.any(polls)).status, 429);
        assert.equal((await tight.queen.extend(batch.leaseId)).status, 200);
        await batch.complete();
        assert.equal((await tight.queen.get('/api/v1/resources/queues')).status, 200);
        await tight.queen.push(queue, ['b']);
        assert.deepEqual((await Promise.all(polls)).map((answer) => answer.status).sort(), [...Array(LIMIT).fill(200), 429]);
    });

    it('slow producers leave room for pops and acks', async (t) => {
        t.after(disconnect);
        const queue = unique();
        await tight.queen.push(queue, ['a']);
        let admitted = 0; // nginx may still count the push above
        await until(async () => (admitted += await occupy(tight.instance, 'POST /api/v1/push', LIMIT - admitted)) === LIMIT, 'the class is full');
        assert.equal(await occupy(tight.instance, 'POST /api/v1/push', 2), 0);
        await (await tight.queen.take(queue, ['a'])).complete();
    });
});

describe('refusals by nginx', () => {
    it('never take the room of acks, and are counted by class, also while the keeper is stopped', async (t) => {
        const instance = await start(t, { QUEEN_FRONT_MAX_REQUESTS: String(LIMIT) });
        signal(instance.pids().keeper, 'SIGSTOP');
        assert.equal(await occupy(instance, 'POST /api/v1/fetch', LIMIT + 1), LIMIT);
        assert.equal(await occupy(instance, 'POST /api/v1/transaction', LIMIT + 1), LIMIT);
        const refused = [
            'GET /api/v1/pop?namespace=ack', 'GET /api/v1/pop/queue/ack', 'GET /api/v1/pop/queue/a%2Fb/partition/extend?x=/api/v1/ack',
            'GET /api/v1/ephemeral/pop?queue=q', // with the fetch, five that wait
            'PUT /api/v1/kv/locks/ack', 'POST /api/v1/ephemeral/push', 'POST /streams/v1/cycle', // four that produce
            'GET /api/v1/dlq', 'POST /api/v1/%61ck', 'POST /api/v1/ack/../push', 'POST /health', 'GET /', // five others
        ];
        for (const route of refused) assert.equal(await occupy(instance, route, 1), 0, route);
        for (const route of ['ack', 'ack/batch?x=1', 'lease/a%2Fb/extend', 'ephemeral/ack', 'locks']) {
            assert.equal(await occupy(instance, `POST /api/v1/${route}`, 2), 2, route);
        }
        assert.equal(await occupy(instance, 'POST /api/v1/ack', 600), 0);
        await assertRefusals(instance, { settling: 600, producing: 4, waiting: 5, reporting: 5 });
        assert.doesNotMatch(instance.log('nginx'), /limiting/);
    });

    it('for the rate limit are counted too', async (t) => {
        const instance = await start(t, { QUEEN_RATE_LIMIT: '1', QUEEN_RATE_BURST: '1' });
        signal(instance.pids().keeper, 'SIGSTOP');
        const admitted = await occupy(instance, 'POST /api/v1/push', 20);
        assert.ok(admitted < 20);
        await assertRefusals(instance, { settling: 0, producing: 20 - admitted, waiting: 0, reporting: 0 });
    });

    it('count the streams of one HTTP/2 connection, and few worker connections still leave room for a push', async (t) => {
        const { certificate, key } = await makeCertificate(dir);
        const instance = await start(t, { QUEEN_MAX_CONNECTIONS: '16', QUEEN_TLS_CERTIFICATE: certificate, QUEEN_TLS_KEY: key });
        const tested = spawnSync('/usr/sbin/nginx', ['-t', '-e', 'stderr', '-p', instance.runDir, '-c', 'nginx.conf'], { encoding: 'utf8', ...await asUser('queen') });
        assert.match(tested.stderr, /syntax is ok/);
        assert.doesNotMatch(tested.stderr, /deprecated/);
        const session = http2.connect(`https://127.0.0.1:${instance.port}`, { ca: fs.readFileSync(certificate) });
        connections.push({ close: () => session.destroy() });
        const ask = async (method, path, body) => {
            const stream = session.request({ ':method': method, ':path': path }).resume();
            if (body) stream.end(JSON.stringify(body));
            return (await once(stream, 'response'))[0][':status'];
        };
        const polls = range(20).map((i) => ask('GET', `/api/v1/pop/queue/q?consumerGroup=g${i}&wait=true&timeout=120000`));
        assert.equal(await Promise.any(polls), 429);
        assert.equal(await ask('POST', '/api/v1/push', { items: [{ queue: 'q', payload: 'x'.repeat(300000) }] }), 201);
        assert.deepEqual([...new Set(await Promise.all(polls))].sort(), [200, 429]);
    });
});

describe("an operator's nginx with a path prefix", () => {
    const current = (name) => fs.readFileSync(`${checkout}/nginx/${name}`, 'utf8');
    const filesOf = (release) => (name) => run('git', ['-C', checkout, 'show', `${release}:nginx/${name}`]);

    /* Resolves to the URL of the prefix. */
    async function startOwn(t, httpText, serverText, directives = '') {
        const nginx = await startOwnNginx((address) => `
            ${httpText.replace('/run/queen', c.instance.runDir)}
            server { listen ${address}; set $queen_prefix /mq; ${directives} ${serverText} location / { return 200 shop; } }`);
        t.after(nginx.stop);
        return `${nginx.url}/mq`;
    }

    it('gives every route the class that the workers give it', async (t) => {
        const source = (file) => fs.readFileSync(`${checkout}/app/worker/${file}`, 'utf8');
        const classes = Object.fromEntries([...source('admission/work.c').matchAll(/\[(WORK_\w+)\] =[^[]*?CLASS_(\w+)/g)].map(([, work, name]) => [work, name.toLowerCase()]));
        const routes = [...source('routes.c').matchAll(/\{"[A-Z]+",\s*"([^"]*)",\s*ACCESS_\w+,\s*(WORK_\w+)/g)];
        assert.equal(routes.length, source('routes.c').match(/\{"[A-Z]+",/g).length);
        const url = await startOwn(t, current('queen-http.conf'), '', 'return 200 $queen_class;');
        const client = new Queen({ url });
        t.after(() => client.close());
        const classOf = async (target) => (await client.get(target)).text;
        for (const [, pattern, work] of routes) {
            const expected = /^(health|status|metrics)/.test(pattern) ? '' : classes[work];
            for (const [name, query] of [['x', ''], ['ack', '?a=/api/v1/push'], ['a%2Fb', '?']]) {
                const target = `/mq/${pattern.replaceAll(':', name).replace('*', `${name}/${name}`)}${query}`;
                assert.equal(await classOf(target), expected, target);
            }
        }
        assert.equal(await classOf('/api/v1/push'), '', 'outside the prefix');
    });

    it('works with copies of the released files, alone or beside a current one', { skip: skipWithout(COPIED_RELEASES[0], 'the test of the released nginx files') }, async (t) => {
        const mixes = COPIED_RELEASES.map(filesOf).flatMap((released) => [[released, released], [released, current], [current, released]]);
        for (const [httpFile, apiFile] of mixes) {
            const location = `location /mq/ { ${await apiFile('location/api.conf')} fastcgi_pass queen_workers; }`;
            await assertRoundTrip(await startOwn(t, await httpFile('queen-http.conf'), location), unique());
        }
    });
});

describe('the limits', () => {
    it('rise from class to class, up to the largest that nginx accepts', async () => {
        fs.symlinkSync(`${checkout}/deploy/front-end.sh`, `${dir}/front-end.sh`);
        fs.symlinkSync(`${checkout}/nginx`, `${dir}/nginx`);
        for (const [settings, expected] of [
            [{}, [11452, 12476, 13500]],
            [{ QUEEN_MAX_CONNECTIONS: 16 }, [10, 11, 12]],
            [{ QUEEN_FRONT_MAX_REQUESTS: 1 }, [1, 2, 3]],
            [{ QUEEN_FRONT_MAX_REQUESTS: 65535 }, [63487, 64511, 65535]],
        ]) {
            const place = { QUEEN_RUN_DIR: `${dir}/run`, QUEEN_BIND: '127.0.0.1', QUEEN_PORT: await freePort() };
            const machine = await machineEnvironment(dir, { cores: 2, files: 20000 });
            await run(`${dir}/front-end.sh`, ['write'], { env: { PATH: process.env.PATH, ...place, ...machine, ...settings } });
            const limits = fs.readFileSync(`${dir}/run/nginx.conf`, 'utf8').matchAll(/limit_conn (?:class|unsettled|requests) (\d+);/g);
            assert.deepEqual([...limits].map(([, limit]) => Number(limit)), expected);
        }
    });
});

describe("nginx's memory", () => {
    const peakKb = () => c.instance.pids().nginx
        .reduce((sum, pid) => sum + Number(fs.readFileSync(`/proc/${pid}/status`, 'utf8').match(/VmHWM:\s+(\d+)/)[1]), 0);

    it('stays below 256 kB for each slow upload, and other large pushes go on', async (t) => {
        const body = JSON.stringify({ items: [{ queue: unique(), payload: 1 }] }).padEnd(800000), before = peakKb();
        const uploads = await Promise.all(range(80).map(() => rawConnect(c.instance.url)));
        t.after(() => uploads.forEach((upload) => upload.close()));
        const head = `POST /api/v1/push HTTP/1.1\r\nHost: queen\r\nContent-Length: ${body.length}\r\n\r\n`;
        await Promise.all(uploads.map(({ socket }) => new Promise((resolve) => { socket.write(head + body.slice(0, -1), resolve); })));
        assert.equal((await c.queen.post('/api/v1/push', body)).status, 201);
        for (const upload of uploads) {
            upload.write(' ');
            assert.equal((await upload.response()).status, 201);
        }
        assert.ok(peakKb() - before < uploads.length * 256, `${peakKb() - before} kB`);
    });
});

describe("nginx's temporary files", { skip: skipWithoutMount('the test of slow readers on a small disk') }, () => {
    it('take nothing of the reserve, and a large pop that gets no turn is refused as backlog', async (t) => {
        const disk = new SmallDisk(256), instance = await disk.instance(), queen = new Queen(instance);
        let readers = null;
        t.after(async () => {
            readers?.read();
            await readers?.mebibytes.catch(() => {});
            queen.close();
            disk.release();
            await instance.down().finally(() => disk.remove());
        });
        Object.assign(instance.env, { QUEEN_WORKERS: '1', QUEEN_REQUEST_TIMEOUT_MS: '5000' });
        await copyEmptyCluster(instance.runDir);
        await instance.up();
        await until(async () => (await queen.pushItems([{ queue: 'q', transactionId: 'a', payload: 'x'.repeat(20 * MIB) }])).status === 201, 'the push');
        disk.leave((64 + 15) * MIB);
        readers = slowReaders(instance, range(7).map((i) => ['GET', `/api/v1/pop/queue/q?consumerGroup=g${i}&batch=1&wait=true&timeout=120000`]));
        await until(() => readers.begun() === 7, 'the answers have begun');
        const refused = await queen.pop('q');
        assert.deepEqual(answerFiles(instance), []);
        assert.deepEqual([refused.status, refused.json.code, 'retry-after' in refused.headers], [429, 'overloaded', true]);
        assert.match((await queen.get('/metrics/prometheus')).text, /^queen_refusals_total\{class="waiting",reason="backlog"\} 1$/m);
        readers.read();
        assert.deepEqual(await readers.mebibytes, Array(7).fill(20));
    });
});
