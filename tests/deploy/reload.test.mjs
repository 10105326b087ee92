// queenctl scale and reload: under load, with parked polls, and with changes that must be refused.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Client } from '../lib/http.mjs';
import { checkout, run, signal, startInstance } from '../lib/instance.mjs';
import { unique, until } from '../lib/queen.mjs';
import { sized } from '../lib/soak.mjs';
import { assertRoundTrip, curl, installAgain, makeCertificate, REFUSE_MIGRATION, scratchDirectory } from './lib/setup.mjs';

describe('changing a running instance', () => {
    let dir, instance, client;
    const configure = (...lines) => fs.writeFileSync(`${dir}/queen.env`, ['QUEEN_WORKERS=1', ...lines].join('\n'));
    const makeReload = (env = {}) => run(`${checkout}/deploy/queen.sh`, ['reload'], { env: { ...instance.env, ...env } });
    const workersBecome = (n) => until(() => instance.pids().worker.length === n, `${n} workers`);

    before(async () => {
        dir = scratchDirectory();
        configure();
        instance = await startInstance({ migrated: true, env: { QUEEN_CONFIG: `${dir}/queen.env`, QUEEN_WORKERS: '', QUEEN_DATABASE_URL: '' } });
        client = new Client(instance.url, { timeoutMs: 200000 });
    });
    after(async () => {
        client?.close();
        await instance?.stop();
        fs.rmSync(dir, { recursive: true });
    });

    /* A poll that was parked before the change must get a message that is pushed after it. */
    async function withParkedPoll(change) {
        const queue = unique();
        const poll = client.pop(queue, { wait: 'true', timeout: 180000 }).catch((error) => ({ status: error.message }));
        await until(async () => /^queen_parked_long_polls\S* 1$/m.test((await curl(`${instance.url}/metrics/prometheus`)).text), 'parked');
        await change();
        await curl(`${instance.url}/api/v1/push`, '-d', JSON.stringify({ items: [{ queue, payload: 1 }] }));
        assert.equal((await poll).status, 200);
    }

    /* No client retries, so one failed request fails the test. Resolves to the number of requests. */
    async function underLoad(change, clients = sized(4, 16)) {
        let running = true, requests = 0;
        const loop = async (queue) => {
            for (let n = 0; running; n++, requests += 4) {
                assert.equal((await client.push([{ queue, payload: n }])).status, 201);
                const popped = await client.pop(queue, { wait: 'true' });
                assert.equal(popped.status, 200);
                const [{ data, transactionId, partitionId, leaseId }] = popped.json().messages;
                assert.equal(data, n);
                assert.match(String((await client.ack([{ transactionId, partitionId, leaseId, status: 'completed' }])).body), /"success":true/);
                assert.equal((await client.request('GET', '/status')).status, 200);
            }
        };
        const loops = Promise.allSettled(Array.from({ length: clients }, () => loop(unique())));
        try {
            await until(() => requests > 100, 'load');
            await change();
        } finally {
            running = false;
            assert.deepEqual((await loops).filter((result) => result.reason), []);
        }
        return requests;
    }

    it('scales from one worker to several and back without a failed request or a cut poll', async (t) => {
        await withParkedPoll(async () => {
            const requests = await underLoad(async () => {
                for (const n of [sized(4, 8), 1]) {
                    assert.match(await instance.queenctl('scale', String(n)), new RegExp(`^workers: ${n} `));
                    await workersBecome(n + 1); // the first worker still holds the poll
                }
            });
            t.diagnostic(`${requests} requests`);
        });
        await workersBecome(1);
    });

    it('reloads programs and settings under load, and leaves an unchanged nginx alone', async () => {
        const { nginx } = instance.pids();
        configure('QUEEN_ZSTD_LEVEL=3', 'QUEEN_WORKERS=2', 'QUEEN_WORKER_SLOTS=64');
        await withParkedPoll(() => underLoad(makeReload));
        await workersBecome(2);
        const now = instance.pids();
        assert.deepEqual(now.nginx, nginx);
        for (const kind of ['worker', 'flusher', 'keeper']) {
            assert.equal(fs.readlinkSync(`/proc/${now[kind][0]}/exe`), `${instance.runDir}/bin/queen-${kind}`); // not "(deleted)"
        }
        assert.match(await instance.queenctl('config'), /^QUEEN_ZSTD_LEVEL=3$/m);
    });

    it('refuses what it cannot apply, and keeps the workers it has', async () => {
        const { worker } = instance.pids();
        for (const count of ['0', '65', 'many', '']) await assert.rejects(instance.queenctl('scale', count), /from 1 to 64/);
        await assert.rejects(instance.queenctl('scale', '64'), /need 66 slots/);
        await assert.rejects(makeReload({ QUEEN_IO_THREADS: '3' }), /QUEEN_IO_THREADS: .* needs a restart/);
        for (const [lines, reason] of [
            [['QUEEN_ACK_REGISTRY_MB=8', 'QUEEN_DATABASE_URL=host=/nowhere'], /need a full restart: QUEEN_DATABASE_URL QUEEN_ACK_REGISTRY_MB\n/],
            [['QUEEN_ZSTD_LEVEL=99'], /QUEEN_ZSTD_LEVEL/],
            [['QUEEN_WORKERS=60', 'QUEEN_POP_CONNECTIONS=64'], /database connections and \d+ are free/],
            [['QUEEN_TLS_KEY=/nowhere'], /QUEEN_TLS_CERTIFICATE=: TLS needs a file/],
        ]) {
            configure(...lines);
            await assert.rejects(instance.queenctl('reload'), reason);
        }
        configure();
        const program = `${instance.runDir}/bin/queen-worker`;
        fs.renameSync(program, `${program}.away`);
        await assert.rejects(instance.queenctl('reload'), /new workers did not start/);
        fs.renameSync(`${program}.away`, program);
        assert.deepEqual(instance.pids().worker, worker);
    });

    it('shows a new build whose migration has failed, until a reload succeeds', async () => {
        const status = () => run(`${checkout}/deploy/queen.sh`, ['status'], { env: instance.env }), env = { QUEEN_BUILD_DIR: `${dir}/build` };
        fs.cpSync(`${instance.runDir}/bin`, `${dir}/build/bin`, { recursive: true, filter: (file) => !file.endsWith('/queenctl') });
        fs.renameSync(`${dir}/build/bin/queenctl.program`, `${dir}/build/bin/queenctl`);
        installAgain(`${dir}/build/bin`, 'newer', ['worker']);
        await instance.psql(REFUSE_MIGRATION);
        try {
            await assert.rejects(makeReload(env), /no room/);
            await assert.rejects(status(), /upgrade: NOT finished.* build of queen-worker is running. Run make reload/);
        } finally {
            await instance.psql('drop event trigger refuse');
        }
        await makeReload(env);
        assert.doesNotMatch(await status(), /upgrade:/);
    });

    it('notices another database in QUEEN_DATABASE_URL_FILE', async () => {
        fs.writeFileSync(`${dir}/url`, `host=${instance.runDir}/postgres user=queen dbname=queen`);
        configure(`QUEEN_DATABASE_URL_FILE=${dir}/url`);
        await instance.queenctl('reload');
        fs.writeFileSync(`${dir}/url`, 'host=/nowhere');
        await assert.rejects(instance.queenctl('reload'), /need a full restart: QUEEN_DATABASE_URL/);
        configure();
        await instance.queenctl('reload');
    });

    it('replaces a killed worker with the settings in use, not those of an edited file', async () => {
        configure('QUEEN_ZSTD_LEVEL=99');
        signal(instance.pids().worker, 'SIGKILL');
        await until(async () => (await curl(`${instance.url}/health`)).status === 200, 'healthy');
    });

    it('keeps its size when the pool is killed', async () => {
        configure();
        await instance.queenctl('reload');
        await instance.queenctl('scale', '3');
        const old = instance.pids().worker;
        signal([Number(fs.readFileSync(`${instance.runDir}/pid/worker.pid`, 'utf8'))], 'SIGKILL');
        await until(() => instance.pids().worker.filter((pid) => !old.includes(pid)).length === 3, 'three new workers');
        await instance.queenctl('scale', '1');
    });

    it('finishes a reload that ended before nginx got its signal', async () => {
        const file = `${instance.runDir}/nginx.pid`, pid = fs.readFileSync(file);
        configure('QUEEN_ACCESS_LOG=true');
        fs.writeFileSync(file, 'none');
        await assert.rejects(instance.queenctl('reload'), /reloaded in part/);
        fs.writeFileSync(file, pid);
        const old = instance.pids().nginx.filter((other) => other !== Number(pid));
        assert.match(await instance.queenctl('reload'), /nginx: new configuration/);
        await until(() => !instance.pids().nginx.some((other) => old.includes(other)), "nginx's old workers have ended");
        client.close(); // They have closed its idle connections, which it may not have noticed yet.
    });

    it('keeps idle client connections if only the comments of the nginx configuration differ', async () => {
        const { nginx } = instance.pids();
        for (const file of ['nginx.conf', 'nginx/queen-http.conf']) fs.appendFileSync(`${instance.runDir}/${file}`, '\n  # of an earlier release\n');
        await underLoad(async () => assert.doesNotMatch(await instance.queenctl('reload'), /nginx/));
        assert.deepEqual(instance.pids().nginx, nginx);
    });

    it('fails no request when nginx reloads, or says that it may', async () => {
        const reload = () => instance.queenctl('reload');
        const [version] = (await run('sh', ['-c', 'nginx -v 2>&1'], { env: { PATH: `${process.env.PATH}:/usr/sbin` } })).match(/[\d.]+/);
        configure('QUEEN_MAX_BODY_BYTES=1000000');
        if (version.localeCompare('1.27.4', 'en', { numeric: true }) < 0) assert.match(await reload(), /nginx: new configuration.*closes idle/);
        else await underLoad(async () => assert.match(await reload(), /^nginx: new configuration$/m), 64);
    });

    it('reloads nginx with a rate limit for each client, and lets it outlast the longest poll', async () => {
        configure('QUEEN_RATE_LIMIT=1', 'QUEEN_RATE_BURST=2', 'QUEEN_POP_MAX_TIMEOUT_MS=600000');
        await withParkedPoll(async () => assert.match(await instance.queenctl('reload'), /nginx: new configuration/));
        assert.ok(fs.readFileSync(`${instance.runDir}/nginx.conf`, 'utf8').match(/worker_shutdown_timeout (\d+)s/)[1] > 600);
        const pop = `${instance.url}/api/v1/pop/queue/limited`;
        await until(async () => /^HTTP\S+ 429.*Retry-After.*"overloaded"/s.test((await curl(pop, '-i')).text), 'a refusal');
        assert.equal((await curl(pop, '--interface', '127.0.0.2')).status, 204);
        assert.equal((await curl(`${instance.url}/health`)).status, 200);
    });

    it('serves TLS with HTTP/2, and takes a renewed certificate', async () => {
        const url = `https://127.0.0.1:${instance.port}`;
        for (let round = 0; round < 2; round++) {
            const { certificate, key } = await makeCertificate(dir);
            const old = instance.pids().nginx.slice(1);
            configure(`QUEEN_TLS_CERTIFICATE=${certificate}`, `QUEEN_TLS_KEY=${key}`);
            await instance.queenctl('reload');
            await until(() => !instance.pids().nginx.some((pid) => old.includes(pid)), 'the old nginx processes have ended');
            assert.equal((await curl(`${url}/health`, '--cacert', certificate)).version, '2');
            await assertRoundTrip(url, unique(), '--cacert', certificate);
        }
        assert.match(await instance.up(), /already up: https:/);
        assert.match(await run(`${checkout}/deploy/queen.sh`, ['status'], { env: { ...instance.env, QUEEN_CONFIG: '' } }), /^healthy: https:/m);
    });
});
