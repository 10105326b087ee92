// The standalone image, started again and again on one volume. It shares this host's network, so it gets free ports.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { curl } from '../deploy/lib/setup.mjs';
import { freePort, run } from '../lib/instance.mjs';
import { psql } from '../lib/postgres.mjs';
import { until } from '../lib/wait.mjs';
import { Container, makeVolumes, mountImage } from './container.mjs';

describe('the standalone image', { timeout: 900000 }, () => {
    const FIRST = 'it\'s a "$ecret" \\ :x', SECOND = 'second-password';
    let image, volumes, container, port, databasePort;
    const api = async (path, ...options) => JSON.parse((await curl(`http://127.0.0.1:${port}/api/v1/${path}`, ...options)).text || '{}');
    const url = (password, role = 'app') => `postgresql://${role}:${encodeURIComponent(password)}@127.0.0.1:${databasePort}/queen`;
    const sql = (password, text, role) => psql(url(password, role), text);
    const pop = (queue) => until(async () => (await api(`pop/queue/${queue}`)).messages?.[0], `a message of ${queue}`);
    const healthCheck = () => container.exec(...image.config.Healthcheck.Test.slice(1));

    /* As a new container, which keeps only the data. */
    async function launch(settings, command) {
        await container?.stop('SIGKILL');
        await run('find', [volumes.tmp, volumes.shm, '-mindepth', '1', '-delete']);
        const [uid, gid] = image.config.User.split(':');
        const env = { QUEEN_BIND: '127.0.0.1', QUEEN_PORT: port, PGPORT: databasePort, ...settings };
        container = new Container(image, { uid, gid, volumes, env }, command);
    }
    async function start(settings) {
        await launch(settings);
        await container.logged(/Queen is up/);
        await until(() => healthCheck().catch(() => false), 'the health check passes');
    }

    before(async () => {
        [image, volumes, port, databasePort] = await Promise.all([mountImage('localhost/queen-standalone'), makeVolumes(0), freePort(), freePort()]);
    });
    after(async () => {
        await container?.stop('SIGKILL');
        await Promise.all([volumes.remove(), image.remove()]);
    });

    it('lets an application create tables, add a job in a transaction and write once', async () => {
        await start({ APP_DATABASE_PASSWORD: FIRST });
        await sql(FIRST, `create schema shop; create table orders (id int); insert into orders values (7);
            select queen.add('mail', '{"order": 7}', '{"jobQueue": true}')`);
        const job = await pop('mail');
        assert.deepEqual(job.data, { order: 7 });
        const once = `select queen.once('${job.partitionId}', ${job.offset}, '${job.consumerGroup}', '${job.transactionId}')`;
        assert.deepEqual([await sql(FIRST, once), await sql(FIRST, once)], ['t', 'f']);
        assert.match(await container.exec('queenctl', 'doctor'), /connections/);
    });

    it('grants the application the functions of the manual', async () => {
        await sql(FIRST, "select queen.push('pushed', 'a', '1')");
        assert.equal((await pop('pushed')).data, 1);
        assert.equal(await sql(FIRST, `select string_agg(proname, ' ' order by proname) from pg_proc
            where pronamespace = 'queen'::regnamespace and prosecdef and has_function_privilege(oid, 'execute')`), 'add once push push_flow push_unique');
    });

    it('lets the application dump the whole database', async () => {
        await container.exec('pg_dump', '--format=custom', '--file=/tmp/all.dump', url(FIRST));
        assert.match(await container.exec('pg_restore', '--list', '/tmp/all.dump'), /TABLE DATA public orders .*TABLE DATA queen /s);
    });

    it('lets the application neither be the broker nor change its tables', async () => {
        await assert.rejects(sql(FIRST, 'select 1', 'queen'), /no pg_hba.conf entry/);
        await assert.rejects(sql(FIRST, 'delete from queen.schema_migrations'), /permission denied/);
    });

    it('refuses a second container on its volume', async (t) => {
        const own = await makeVolumes(0), env = { QUEEN_BIND: '127.0.0.1', QUEEN_PORT: await freePort() };
        t.after(() => own.remove());
        await container.exec('queen', 'backup', '/var/lib/queen/early.dump');
        for (const command of [['serve'], ['restore', '/var/lib/queen/early.dump']]) {
            const second = new Container(image, { uid: container.uid, gid: container.gid, volumes: { ...own, data: volumes.data }, env }, ['queen', ...command]);
            assert.equal(await second.ended, 1);
            assert.match(second.stdout + second.stderr, /another (container|supervisor)/);
        }
        await healthCheck();
    });

    it('keeps its data through SIGKILL, and takes another password', async () => {
        await api('push', '-d', '{"items":[{"queue":"kept","payload":1}]}');
        await container.stop('SIGKILL');
        await start({ APP_DATABASE_PASSWORD: SECOND });
        assert.equal((await pop('kept')).data, 1);
        assert.equal(await sql(SECOND, 'table orders'), '7');
        await assert.rejects(sql(FIRST, 'select 1'), /password authentication failed/);
        assert.equal(await container.stop('SIGTERM'), 0);
        assert.ok(!container.stdout.includes(SECOND));
    });

    it('has no database port without a password, and is unhealthy without its database', async () => {
        await start({});
        await assert.rejects(sql(SECOND, 'select 1'), /refused/);
        await container.exec('queen', 'backup', '/var/lib/queen/queen.dump');
        await container.exec('/usr/lib/queen/private-postgres.sh', 'stop', '/var/lib/queen/run');
        await assert.rejects(healthCheck(), /not healthy/);
        assert.equal(await container.stop('SIGTERM'), 0);
    });

    it('restores a backup, and keeps the application\'s tables and grants', async () => {
        await launch({}, ['queen', 'restore', '/var/lib/queen/queen.dump']);
        assert.equal(await container.ended, 0, container.stdout + container.stderr);
        await start({ APP_DATABASE_PASSWORD: SECOND });
        await sql(SECOND, "select queen.add('restored', to_jsonb(id)) from orders");
        assert.equal((await pop('restored')).data, 7);
        assert.equal(await container.stop('SIGTERM'), 0);
    });

    it('refuses a password for another database', async () => {
        await launch({ APP_DATABASE_PASSWORD: SECOND, QUEEN_DATABASE_URL: `postgresql://queen@127.0.0.1:${databasePort}/queen` });
        assert.equal(await container.ended, 1);
        assert.match(container.stdout, /APP_DATABASE_PASSWORD is for the image's own PostgreSQL/);
    });
});
