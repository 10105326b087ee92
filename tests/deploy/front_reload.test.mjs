// A reload of the bundled nginx alone. The test plays the worker, so that it decides where an answer pauses.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { after, before, it } from 'node:test';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const STDOUT = 6, END_REQUEST = 3;
const CONTENT_BYTES = 8184; // libfcgi writes records of 8 KiB, with their header
const PATH = `${process.env.PATH}:/usr/sbin`;
const dir = scratchDirectory(), worker = net.createServer();
let env, master;

const frontEnd = (action, settings) => run(`${dir}/front-end.sh`, [action], { env: { ...env, ...settings } });
const children = () => fs.readFileSync(`/proc/${master.pid}/task/${master.pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
const record = (type, content) => Buffer.concat([Buffer.from([1, type, 0, 1, content.length >> 8, content.length & 255, 0, 0]), Buffer.from(content)]);

before(async () => {
    fs.chmodSync(dir, 0o755);
    fs.symlinkSync(`${checkout}/deploy/front-end.sh`, `${dir}/front-end.sh`);
    fs.symlinkSync(`${checkout}/nginx`, `${dir}/nginx`);
    // So few connections make one nginx process.
    env = { PATH, QUEEN_RUN_DIR: `${dir}/run`, QUEEN_BIND: '127.0.0.1', QUEEN_PORT: await freePort(), QUEEN_WORKERS: 1, QUEEN_MAX_CONNECTIONS: 8 };
    await frontEnd('write');
    await once(worker.listen({ path: `${dir}/run/worker.sock`, writableAll: true }), 'listening');
    master = spawn('nginx', ['-e', 'stderr', '-p', `${dir}/run`, '-c', `${dir}/run/nginx.conf`, '-g', 'daemon off;'], { env, stdio: 'ignore' });
    await until(() => children().length === 1, 'nginx');
});
after(async () => {
    worker.close();
    if (master?.kill()) await once(master, 'exit');
    fs.rmSync(dir, { recursive: true });
});

it('finishes a running answer, after however many records it pauses', { timeout: 120000 }, async () => {
    const bursts = [1, 2, 3, 4, 6, 8, 10, 12], head = 'Status: 200 OK\r\n\r\n', [old] = children();
    let received = 0, sent = -head.length, outcome;
    http.get(`http://127.0.0.1:${env.QUEEN_PORT}/api/v1/pop/queue/large`, { agent: false }, (answer) => {
        answer.on('data', (data) => received += data.length).on('close', () => outcome = answer.complete ? 'complete' : 'cut');
    }).on('error', () => outcome = 'cut');
    const [socket] = await once(worker, 'connection');
    socket.on('error', () => {}).resume();
    master.kill('SIGHUP');
    await until(() => fs.readFileSync(`/proc/${old}/cmdline`, 'utf8').includes('shutting down'), 'the old process to retire');
    for (const count of bursts) {
        const records = Array.from({ length: count }, (_, i) => record(STDOUT, (sent < 0 && i === 0 ? head : '').padEnd(CONTENT_BYTES, 'x')));
        signal([old], 'SIGSTOP'); // so that it finds the whole burst at once
        await new Promise((resolve) => socket.write(Buffer.concat(records), resolve));
        signal([old], 'SIGCONT');
        sent += count * CONTENT_BYTES;
        await until(() => received === sent || outcome, `a burst of ${count} records`);
    }
    socket.end(Buffer.concat([record(STDOUT, ''), record(END_REQUEST, Buffer.alloc(8))]));
    await until(() => outcome, 'the end of the answer');
    assert.deepEqual([outcome, received], ['complete', sent]);
});

it('configures the nginx that runs, after its package has installed another version', async () => {
    const real = (await run('sh', ['-c', 'command -v nginx'], { env })).trim(), file = `${dir}/run/nginx/next/nginx.conf`;
    await frontEnd('check');
    const expected = fs.readFileSync(file, 'utf8');
    fs.mkdirSync(`${dir}/installed`);
    for (const version of ['1.22.1', '1.28.0']) {
        const script = `#!/bin/sh\ncase $1 in -[vV]) ${real} $1 2>&1 | sed '1s|/.*|/${version}|' >&2 ;; esac\n`;
        fs.writeFileSync(`${dir}/installed/nginx`, script, { mode: 0o755 });
        await frontEnd('check', { PATH: `${dir}/installed:${PATH}` });
        assert.equal(fs.readFileSync(file, 'utf8'), expected, version);
    }
});

it('warns of failed requests unless the configuration that it replaces spares connections', async () => {
    const file = `${dir}/run/nginx.conf`, pidFile = `${dir}/run/nginx.pid`;
    for (const [directive, message] of [['', /closes idle/], ['keepalive_min_timeout 1s;', /^nginx: new configuration$/m]]) {
        for (const interrupted of [false, true]) {
            fs.writeFileSync(file, `http {\n    ${directive}\n}\n`);
            if (interrupted) {
                await frontEnd('check');
                fs.writeFileSync(pidFile, 'none');
                await assert.rejects(frontEnd('reload'));
                fs.writeFileSync(pidFile, String(master.pid));
            }
            await frontEnd('check');
            const old = children();
            assert.match(await frontEnd('reload'), message);
            await until(() => !children().some((pid) => old.includes(pid)), 'the old process to end');
        }
    }
});
