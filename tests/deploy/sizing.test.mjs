// Everything that is derived from cores, shared memory and file limits, on small and large machines.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { hold } from '../lib/hold.mjs';
import { checkout, freePort, run, signal, startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPgBouncer, startPostgres } from '../lib/postgres.mjs';
import { until } from '../lib/queen.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { sized } from '../lib/soak.mjs';
import { machineEnvironment } from './lib/machine.mjs';
import { assertRoundTrip, curl, scratchDirectory } from './lib/setup.mjs';

const MACHINES = [
    { cores: 1, files: 'unlimited', shmMb: 64, workers: 1, maxConnections: 252 },
    { cores: 10, files: 1073741816, shmMb: 4 << 20, workers: 5, maxConnections: 300 },
    { cores: 64, files: 2048, shmMb: 64, workers: 32, maxConnections: 1596 },
    { cores: 256, files: 'unlimited', shmMb: 'unlimited', workers: 32, maxConnections: 1596 },
];
const dir = scratchDirectory();
after(() => fs.rmSync(dir, { recursive: true }));

async function startOn(t, machine, env) {
    const instance = await startInstance({ workers: '', env: { ...await machineEnvironment(dir, machine), QUEEN_ACK_REGISTRY_MB: '', ...env } });
    t.after(() => instance.stop());
    return instance;
}

async function assertServes(instance, workers) {
    await until(() => instance.pids().worker.length === workers, () => `${workers} workers, not ${instance.pids().worker.length}`);
    await Promise.all(Array.from({ length: sized(2, 16) }, (_, i) => assertRoundTrip(instance.url, `queue-${i}`)));
}

describe('control groups', () => {
    const v1 = (quota, group = '') => ({ [`cpu/${group}cpu.cfs_quota_us`]: quota, [`cpu/${group}cpu.cfs_period_us`]: 100000 });
    const v1Mounts = (root) => [[root, 'cpuset', 'cgroup', 'rw,cpuset'], [root, 'cpu', 'cgroup', 'rw,cpu,cpuacct'], [root, 'memory', 'cgroup', 'rw,memory']];
    for (const [name, expected, cgroup] of [
        ['no limit', 'cores 32', { files: { 'fs/cpu.max': 'max 100000', 'fs/memory.max': 'max' } }],
        ['none mounted', 'cores 32', { mounts: [] }],
        ['unreadable values', 'cores 32', { files: { 'fs/cpu.max': '100000 0', 'fs/memory.max': '' } }],
        ['a quota above the affinity', 'cores 32', { files: { 'fs/cpu.max': '6400000 100000' } }],
        ['a fraction of a core', 'cores 1', { files: { 'fs/cpu.max': '10000 100000' } }],
        ['two and a half cores in another period', 'cores 3', { files: { 'fs/cpu.max': '125000 50000' } }],
        ["an ancestor's limits", 'cores 4\nmemory_mb 512', {
            groups: '0::/pods/pod:1/app',
            files: { 'fs/pods/pod:1/app/cpu.max': '800000 100000', 'fs/pods/pod:1/cpu.max': 'max 100000', 'fs/pods/cpu.max': '400000 100000', 'fs/pods/pod:1/memory.max': 512 << 20 },
        }],
        ['a mount point with a space', 'cores 2', { mounts: [['/', 'a\\040b', 'cgroup2', 'rw']], files: { 'a b/cpu.max': '200000 100000' } }],
        ['a mount of another group', 'cores 32', { groups: '0::/ab', mounts: [['/a', 'fs', 'cgroup2', 'rw']], files: { 'fs/cpu.max': '200000 100000' } }],
        ['version 1 without a limit', 'cores 32', { groups: '2:cpu,cpuacct:/\n1:memory:/', mounts: v1Mounts('/'), files: { ...v1(-1), 'memory/memory.limit_in_bytes': '9223372036854771712' } }],
        ['version 1 on a host', 'cores 6', { groups: '3:cpuset:/c\n2:cpu,cpuacct:/a/b\n0::/', mounts: v1Mounts('/'), files: { ...v1(-1, 'a/b/'), ...v1(600000, 'a/'), ...v1(100000, 'c/') } }],
        ['version 1 in a container', 'cores 2\nmemory_mb 256', {
            groups: '2:cpu,cpuacct:/docker/1\n1:memory:/docker/1', mounts: v1Mounts('/docker/1'), files: { ...v1(150000), 'memory/memory.limit_in_bytes': 256 << 20 },
        }],
    ]) {
        it(name, async () => {
            assert.equal((await queenctl('', ['resources'], await machineEnvironment(dir, { cores: 32, cgroup }))).output, `${expected}\n`);
        });
    }

    it('size the workers, nginx, the private cluster, the shared memory and the memory for bodies', async (t) => {
        const cgroup = { files: { 'fs/cpu.max': '250000 100000', 'fs/memory.max': 384 << 20 } };
        const instance = await startOn(t, { cores: 64, cgroup }, { QUEEN_ADMIT_HOLD_MS: '100', QUEEN_ADMIT_WAIT_MS: '50000' });
        await assertServes(instance, 2);
        assert.equal(instance.pids().nginx.length - 1, 3);
        assert.equal(await instance.psql("select current_setting('max_connections'), current_setting('shared_buffers')"), '252|48MB');
        assert.match(['worker', 'flusher', 'keeper'].map((name) => instance.log(name)).join(''), /the ack registry gets 32 of 64 MiB/);

        // Each of the two workers has 64 MiB, so one of three bodies of 33 MiB finds no room.
        fs.writeFileSync(`${dir}/body`, JSON.stringify({ items: [{ queue: 'queue-0', payload: 1 }] }).padEnd(33 << 20));
        const release = await hold(instance, 'lock table queen.log_segments in exclusive mode');
        const pushes = [1, 2, 3].map(() => curl(`${instance.url}/api/v1/push`, '--data-binary', `@${dir}/body`));
        await until(async () => /reason="memory"\S* [1-9]/.test((await curl(`${instance.url}/metrics/prometheus`)).text), 'a refusal for memory').finally(release);
        await Promise.all(pushes);
    });
});

describe("the bundled nginx's limits", () => {
    before(() => {
        fs.symlinkSync(`${checkout}/deploy/front-end.sh`, `${dir}/front-end.sh`);
        fs.symlinkSync(`${checkout}/nginx`, `${dir}/nginx`);
    });

    /* The script fails unless nginx accepts the configuration. */
    async function render(machine, settings) {
        const place = { QUEEN_RUN_DIR: `${dir}/run`, QUEEN_BIND: '127.0.0.1', QUEEN_PORT: await freePort() };
        await run(`${dir}/front-end.sh`, ['write'], { env: { PATH: process.env.PATH, ...place, ...await machineEnvironment(dir, machine), ...settings } });
        const text = ['nginx.conf', 'nginx/queen-http.conf'].map((name) => fs.readFileSync(`${dir}/run/${name}`, 'utf8')).join('');
        const [processes, nofile, connections, kept, requests] = ['worker_processes', 'worker_rlimit_nofile', 'worker_connections', 'keepalive', 'limit_conn requests']
            .map((directive) => Number(text.match(new RegExp(`${directive} (\\w+);`))[1]));
        return { processes, nofile, connections, kept, requests };
    }

    for (const { cores, workers } of MACHINES) {
        it(`fit nginx and the workers on ${cores} cores`, async () => {
            for (const files of [2048, 20000, 1073741816, 'unlimited']) {
                for (const [count, each] of [[], [1, 16], [64, 1000000]]) {
                    const limits = await render({ cores, files }, { QUEEN_WORKERS: count, QUEEN_MAX_CONNECTIONS: each });
                    const { processes, nofile, connections, kept, requests } = limits;
                    const allowed = Number(files) || Infinity, held = (count ?? workers) * Math.min(each ?? 16000, allowed - 256);
                    const check = (holds, rule) => assert.ok(holds, `${rule}: ${JSON.stringify({ files, held, ...limits })}`);
                    check(processes <= cores && nofile <= allowed, 'within the machine');
                    check(connections + 2 * processes < nofile, 'descriptors for the channels of old and new processes');
                    check(requests + kept * processes <= held, 'a worker connection for every request');
                    check(2 * requests + kept * processes <= connections * processes, 'two nginx connections for every request');
                    check(requests >= Math.min(held / 2, connections * processes / 3, 65535), 'no needless refusals');
                }
            }
        });
    }

    it("QUEEN_FRONT_MAX_REQUESTS goes up to nginx's maximum", async () => {
        assert.equal((await render({ cores: 1 }, { QUEEN_FRONT_MAX_REQUESTS: 65535 })).requests, 65535);
        await assert.rejects(render({ cores: 1 }, { QUEEN_FRONT_MAX_REQUESTS: 65536 }), /QUEEN_FRONT_MAX_REQUESTS=65536: .* 1 to 65535/);
    });
});

describe('default settings with the private cluster', () => {
    // Each of the two largest machines starts 64 workers and some 500 database sessions.
    for (const machine of MACHINES.slice(0, sized(2, 4))) {
        it(`${machine.cores} cores, ${machine.files} files, ${machine.shmMb} MiB of /dev/shm: starts, reloads and serves`, async (t) => {
            const instance = await startOn(t, machine);
            assert.match(await instance.queenctl('reload'), new RegExp(`workers: ${machine.workers} `));
            await assertServes(instance, machine.workers);
            assert.equal(Number(await instance.psql('show max_connections')), machine.maxConnections);
            assert.equal(instance.pids().nginx.length - 1, Math.min(machine.cores, 64));
        });
    }
});

describe("default settings with PostgreSQL's stock 100 connections", () => {
    let server;
    before(async () => { server = await startPostgres(); });
    after(() => server.remove());

    it('64 cores run as many workers as fit, also if the database comes up after them', async (t) => {
        const settings = `${dir}/queen.env`;
        fs.writeFileSync(settings, '');
        const instance = await startOn(t, { cores: 64 }, { QUEEN_CONFIG: settings, QUEEN_DATABASE_URL: databaseUrl([server]) });
        assert.match(await instance.queenctl('reload'), /workers: 4 /);
        await assertServes(instance, 4);
        assert.match(instance.log('worker'), /4 workers instead of 32.*max_connections/);

        // As at a boot under systemd, which does not wait for the database.
        await server.ctl('stop');
        fs.rmSync(`${instance.runDir}/scale`);
        signal([Number(fs.readFileSync(`${instance.runDir}/pid/worker.pid`, 'utf8'))], 'SIGTERM');
        await until(() => instance.log('worker').includes('workers serving: 1'), 'one worker');
        await server.ctl('start');
        await assertServes(instance, 4);

        fs.writeFileSync(settings, 'QUEEN_WORKERS=32\n');
        await assert.rejects(instance.queenctl('reload'), /need 256 database connections/, 'an explicit number is not lowered');
    });

    it('a default that fits is kept, and OMP_NUM_THREADS counts as it does for nproc', async (t) => {
        await assertServes(await startOn(t, { cores: 1 }, { OMP_NUM_THREADS: '6', QUEEN_DATABASE_URL: databaseUrl([server]) }), 3);
    });

    it('8 cores reload with old and new workers side by side', async (t) => {
        const instance = await startOn(t, { cores: 8 }, { QUEEN_DATABASE_URL: databaseUrl([server]) });
        assert.match(await instance.queenctl('reload'), /^(?![^]*are short)[^]*workers: 4 /);
        await assertServes(instance, 4);
    });

    it('two hosts of 32 cores that start at once share them, and both can reload', async (t) => {
        const hosts = await Promise.all([1, 2].map(() => startOn(t, { cores: 32 }, { QUEEN_DATABASE_URL: databaseUrl([server]) })));
        const sizes = hosts.map((host) => host.pids().worker.length);
        assert.deepEqual([...sizes].sort(), [2, 4]);
        for (const [i, host] of hosts.entries()) {
            await host.queenctl('reload');
            await assertServes(host, sizes[i]);
        }
    });

    it("behind a pooler, the server's limit does not count", async (t) => {
        const pooler = await startPgBouncer(server, 'transaction');
        t.after(() => pooler.remove());
        await server.psql('alter system set max_connections = 25');
        await server.ctl('restart');
        await assertServes(await startOn(t, { cores: 4 }, { QUEEN_DATABASE_URL: databaseUrl([pooler]) }), 2);
    });
});
