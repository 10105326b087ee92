// The image at work, against a PostgreSQL on loopback. Settings and probes come from the shipped files.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { assertRoundTrip, curl, makeCertificate } from '../deploy/lib/setup.mjs';
import { freePort, run } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { until } from '../lib/wait.mjs';
import { Container, makeVolumes, mountImage, Watched } from './container.mjs';
import { compose, pod, podContainer } from './files.mjs';

describe('the image', { timeout: 900000 }, () => {
    let image, server, port, url, settings;
    const push = async (queue, payload) => JSON.parse((await curl(`${url}/api/v1/push`, '-d', JSON.stringify({ items: [{ queue, payload }] }))).text)[0];
    const ready = async () => (await curl(url + podContainer.readinessProbe.httpGet.path)).status === 200;

    before(async () => {
        [image, server, port] = await Promise.all([mountImage(), startPostgres(), freePort()]);
        url = `http://127.0.0.1:${port}`;
        settings = { QUEEN_DATABASE_URL: databaseUrl([server]), QUEEN_PORT: port, QUEEN_BIND: '127.0.0.1' };
    });
    after(() => Promise.all([image.remove(), server.remove()]));

    /* Starts a container on new volumes. Both end with the test. */
    async function start(t, uid, gid, env, prepare = () => {}) {
        const volumes = await makeVolumes(gid);
        await prepare(volumes);
        const container = new Container(image, { uid, gid, volumes, env });
        t.after(async () => {
            await container.stop('SIGKILL');
            await volumes.remove();
        });
        return container;
    }

    it('on a platform, refuses pushes in an outage; with the spool, its stop warns of them', async (t) => {
        const volumes = await makeVolumes(0), env = { PORT: port, DATABASE_URL: settings.QUEEN_DATABASE_URL, QUEEN_BIND: '127.0.0.1' };
        t.after(() => volumes.remove());
        for (const [more, expected] of [[{}, [503, 0, false]], [{ QUEEN_SPOOL: 'true' }, [201, 0, true]]]) {
            const container = new Container(image, { uid: 10001, gid: 0, volumes, env: { ...env, ...more } }, ['queen', 'platform']);
            try {
                await container.logged(/Queen is up/);
                await assertRoundTrip(url, 'platform');
                assert.match(await container.exec('queen', 'platform', 'queenctl', 'doctor'), /works with 8/);
                assert.match(await container.exec('queen', 'platform', 'queenctl', 'queues'), /platform/);
                await server.ctl('stop');
                const { status } = await curl(`${url}/api/v1/push`, '-d', '{"items":[{"queue":"platform","payload":1}]}').finally(() => container.stop('SIGTERM'));
                await server.ctl('start');
                assert.deepEqual([status, await container.ended, container.stdout.includes('WARNING: accepted messages')], expected);
            } finally {
                await container.stop('SIGKILL');
            }
        }
    });

    describe('as a pod of a user without an account', () => {
        const uid = 1000770000, gid = pod.securityContext.fsGroup;
        let volumes, container;
        const probe = (name) => container.exec(...podContainer[name].exec.command);
        const processes = async () => (await container.exec('ps', '-eo', 'pid=,stat=,args=')).trim().split('\n').map((line) => line.trim());
        const startPod = () => {
            const env = { ...Object.fromEntries(podContainer.env.map(({ name, value }) => [name, value])), ...settings, QUEEN_ACCESS_LOG: 'true', QUEEN_SQS: 'true' };
            container = new Container(image, { uid, gid, volumes, env });
        };
        before(async () => { volumes = await makeVolumes(gid); });
        after(async () => {
            await container.stop('SIGKILL');
            await volumes.remove();
        });

        it('waits for the database, alive but not ready, and SIGTERM ends the wait', async () => {
            await server.ctl('stop');
            startPod();
            await container.logged(/waiting for the database: .*refused/);
            await probe('startupProbe');
            await probe('livenessProbe');
            assert.equal(await ready(), false);
            assert.equal(await container.stop('SIGTERM'), 130);
            assert.deepEqual(fs.readdirSync(volumes.shm), []);
        });

        it('serves once the database is there, on a read-only root', async () => {
            startPod();
            await container.logged(/waiting for the database/);
            await server.ctl('start');
            await container.logged(/Queen is up/);
            assert.equal(await ready(), true);
            await assertRoundTrip(url, 'orders');
            const found = await curl(`${url}/`, '-H', 'X-Amz-Target: AmazonSQS.GetQueueUrl', '-d', '{"QueueName":"orders"}');
            assert.deepEqual(JSON.parse(found.text), { QueueUrl: `${url}/000000000000/orders` });
            assert.match((await curl(`${url}/`)).text, /<html/);
            assert.match(await container.exec('queenctl', 'queues'), /orders/);
            assert.match(await container.exec('queenctl', 'status'), /worker +pid/);
            await assert.rejects(container.exec('touch', '/var/tmp/x'), /Read-only file system/);
            await assert.rejects(container.exec('id', '-un'), /cannot find name/);
        });

        it('has a queenctl check that refuses DATABASE_URL alone', async () => {
            assert.match(await container.exec('queenctl', 'check'), /^database: /m);
            const alone = ['QUEEN_DATABASE_URL=', 'DATABASE_URL=postgresql://127.0.0.1:1/app'];
            await assert.rejects(container.exec('env', ...alone, 'queenctl', 'check'), /DATABASE_URL is set/);
        });

        it('logs on stdout only, nginx too', async () => {
            await container.logged(/^\{.*"method":"POST","path":"\/api\/v1\/push"/m);
            for (const program of ['worker', 'flusher', 'keeper']) await container.logged(new RegExp(`^\\{.*"program":"[a-z-]*${program}"`, 'm'));
            await curl(`${url}/api/v1/push`, '-H', 'Content-Length: 999999999', '-d', 'x');
            await container.logged(/\[error\].*too large body/);
            assert.equal(container.stderr, '');
            assert.equal(await container.exec('find', '/tmp/queen', '-name', '*.log', '!', '-name', 'migrate.log', '-type', 'f', '-size', '+0'), '');
        });

        it('goes on logging when the relay is killed, and reaps orphans', async () => {
            const relays = (await processes()).filter((line) => line.endsWith(' cat')).map((line) => parseInt(line, 10));
            await container.exec('kill', '-KILL', Math.max(...relays));
            const [supervisor, keeper] = ['supervisor', 'pid'].map((kind) => fs.readFileSync(`${volumes.tmp}/queen/pid/keeper.${kind}`, 'utf8').trim());
            await container.exec('kill', '-KILL', supervisor);
            await until(async () => !(await processes()).some((line) => line.startsWith(`${keeper} `)), 'the orphaned keeper is reaped');
            await until(async () => JSON.parse((await curl(`${url}/health`)).text).keeper === 'running', 'a new keeper');
            await curl(`${url}/after-the-kill`);
            await container.logged(/after-the-kill/);
        });

        it('reloads', async () => {
            await container.exec('queenctl', 'reload');
            await assertRoundTrip(url, 'reloaded');
        });

        it('survives a full /dev/shm', async (t) => {
            t.after(() => fs.rmSync(`${volumes.shm}/filler`));
            assert.throws(() => fs.writeFileSync(`${volumes.shm}/filler`, Buffer.alloc(64 << 20)), /ENOSPC/);
            const workers = () => container.exec('pgrep', '-x', 'queen-worker'), earlier = await workers();
            for (let batch = 0; batch < 20; batch++) {
                const items = Array.from({ length: 1000 }, (_, i) => ({ queue: 'many', partition: `p${i % 50}`, transactionId: `${batch}.${i}`, payload: i }));
                assert.equal((await curl(`${url}/api/v1/push`, '-d', JSON.stringify({ items }))).status, 201);
            }
            await assertRoundTrip(url, 'full');
            assert.equal(await workers(), earlier);
        });

        it('stays alive without the database, and keeps its spool through SIGKILL', async () => {
            await server.ctl('stop');
            assert.equal(await ready(), false);
            await probe('livenessProbe');
            assert.equal((await push('spooled', 'kept')).status, 'buffered');
            await container.stop('SIGKILL');
            assert.match(fs.readdirSync(`${volumes.data}/spool`).join(), /\.spool/);
            await server.ctl('start');
            startPod();
            await container.logged(/Queen is up/);
            assert.equal(JSON.parse((await curl(`${url}/api/v1/pop/queue/spooled?wait=true`)).text).messages[0].data, 'kept');
        });

        it('is not alive while its workers hang', async () => {
            const workers = (await container.exec('pgrep', '-x', 'queen-worker|queen-pool')).trim().split('\n');
            await container.exec('kill', '-STOP', ...workers);
            await assert.rejects(probe('livenessProbe'), /no worker answers/);
            await container.exec('kill', '-CONT', ...workers);
        });

        it('answers a parked poll on SIGTERM, and leaves nothing behind', async () => {
            const poll = curl(`${url}/api/v1/pop/queue/orders?wait=true&timeout=120000`);
            await until(async () => /^queen_\w*parked\w*(\{.*\})? 1$/m.test((await curl(`${url}/metrics/prometheus`)).text), 'a parked poll');
            assert.equal(await container.stop('SIGTERM'), 0);
            assert.equal((await poll).status, 204);
            assert.match(container.stdout, /^stopped/m);
            assert.doesNotMatch(container.stdout, /did not stop/);
            assert.deepEqual(fs.readdirSync(volumes.shm), []);
        });
    });

    it('ignores the variables that Kubernetes injects for a Service named queen', async (t) => {
        const address = 'tcp://127.0.0.1:1';
        const injected = { QUEEN_PORT: address, QUEEN_PORT_6632_TCP: address, QUEEN_SERVICE_HOST: '127.0.0.1', QUEEN_SERVICE_PORT: 1 };
        // The default port may be in use on this host, so a settings file names another.
        const container = await start(t, 10001, 10001, { ...settings, ...injected, QUEEN_CONFIG: '/tmp/queen.env' },
            ({ tmp }) => fs.writeFileSync(`${tmp}/queen.env`, `QUEEN_PORT=${port}\n`));
        await container.logged(/Queen is up/);
        await assertRoundTrip(url, 'injected');
        await container.exec(...podContainer.livenessProbe.exec.command);
        await container.exec('queenctl', 'status');
        assert.doesNotMatch(container.stdout, /not a setting/);
    });

    it('runs with TLS and tokens, and with the volume itself as its run directory', async (t) => {
        const env = {
            ...settings, QUEEN_RUN_DIR: '/var/lib/queen', JWT_ENABLED: 'true', JWT_SECRET: 'x'.repeat(64),
            QUEEN_TLS_CERTIFICATE: '/tmp/certificate.pem', QUEEN_TLS_KEY: '/tmp/key.pem',
        };
        const container = await start(t, 4321, 0, env, ({ tmp }) => makeCertificate(tmp));
        await container.logged(/Queen is up/);
        const token = (await container.exec('queenctl', 'token', '--role', 'admin')).trim();
        await assertRoundTrip(`https://127.0.0.1:${port}`, 'secured', '-k', '-H', `Authorization: Bearer ${token}`);
        await container.exec(...podContainer.livenessProbe.exec.command);
    });

    it('started as root, it runs the programs as queen and still stops them', async (t) => {
        const container = await start(t, 0, 0, settings);
        await container.logged(/Queen is up/);
        assert.match(await container.exec('ps', '-o', 'user=', '-C', 'nginx,queen-worker'), /^(queen\n)+$/);
        assert.equal(await container.stop('SIGTERM'), 0);
        assert.match(container.stdout, /^stopped/m);
    });

    for (const [what, env, message, prepare] of [
        ['DATABASE_URL alone', { QUEEN_DATABASE_URL: '', DATABASE_URL: 'postgresql://127.0.0.1:1/app' }, /DATABASE_URL is set, but Queen reads QUEEN_DATABASE_URL/],
        ['its default address without tokens', { QUEEN_BIND: '', QUEEN_DATABASE_URL: 'host=/nonexistent user=queen' }, /QUEEN_BIND=0\.0\.0\.0 .*JWT_ENABLED=false/],
        ['no database', { QUEEN_DATABASE_URL: '' }, /set QUEEN_DATABASE_URL/],
        ['a volume that it cannot write', {}, /FILE_BUFFER_DIR=.* must be able to write/, ({ data }) => fs.chmodSync(data, 0o755)],
    ]) {
        it(`ends with an error on ${what}`, async (t) => {
            const container = await start(t, 4321, 4321, { ...settings, ...env }, prepare);
            assert.equal(await container.ended, 1);
            assert.match(container.stdout, message);
        });
    }

    it("runs under buildah as its own user, with the Compose file's password, limit and health check", async (t) => {
        const { environment, ulimits, healthcheck } = compose.services.queen, password = 'p@ss/word';
        await server.psql(`create role composed login password '${password}'`);
        await server.psql('create database composed owner composed');
        fs.writeFileSync(`${server.data}/pg_hba.conf`, 'host all all 127.0.0.1/32 scram-sha-256\n');
        await server.ctl('restart');
        const env = { ...environment, ...settings, QUEEN_DATABASE_URL: databaseUrl([server], { user: 'composed', database: 'composed' }) };
        const volumes = await makeVolumes(0);
        const args = ['run', '--isolation', 'chroot', '-v', `${volumes.tmp}:/tmp`, '-v', `${volumes.data}:/var/lib/queen`, '-v', `${volumes.shm}:/dev/shm`,
            ...Object.entries(env).flatMap(([name, value]) => ['--env', `${name}=${String(value).replace(/\$\{POSTGRES_PASSWORD.*\}/, password)}`])];
        const name = (await run('buildah', ['from', '--pull-never', '--ulimit', `nofile=${ulimits.nofile}:${ulimits.nofile}`, 'localhost/queen'])).trim();
        // There is no process 1 to signal here, so the shell tells its id.
        const container = new Watched('buildah', [...args, name, 'sh', '-c', 'echo $$; exec "$@"', 'sh', ...image.config.Cmd]);
        t.after(async () => {
            if (container.child.exitCode === null) process.kill(parseInt(container.stdout, 10), 'SIGTERM');
            await container.ended;
            await run('buildah', ['rm', name]);
            await volumes.remove();
        });
        await container.logged(/Queen is up/);
        await assertRoundTrip(url, 'composed');
        assert.match(await run('buildah', [...args, name, ...healthcheck.test.slice(1)]), /^healthy/m);
    });
});
