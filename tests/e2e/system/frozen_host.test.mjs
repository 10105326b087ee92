// A frozen process or host holds up the other hosts for a limited time only. All run under a role that owns nothing.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { IMITATE_SCHEMA, IS_OWN_SESSION, READ_A_TABLE } from '../../lib/internals/sessions.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const PATIENCE_MS = 25000;
const parentOf = (pid) => Number(fs.readFileSync(`/proc/${pid}/status`, 'utf8').match(/^PPid:\s+(\d+)/m)[1]);
const programs = ({ instance }) => {
    const { worker, flusher, keeper } = instance.pids();
    return [...worker, ...flusher, ...keeper];
};

describe('frozen processes', () => {
    const hosts = {};
    let server, url;
    const count = async (where) => Number(await server.psql(`select count(*) from pg_stat_activity where ${where}`));

    before(async () => {
        server = await startPostgres({ unix_socket_directories: os.tmpdir() });
        await server.psql('create role app login');
        await server.psql('create database other');
        for (const args of [['migrate'], ['grant', 'app']]) assert.equal((await queenctl(databaseUrl([server]), args)).code, 0);
        url = databaseUrl([server], { user: 'app' });
        const urls = { tcp: url, unix: `host='${os.tmpdir()}' port=${server.port} user=app dbname=postgres`, other: url };
        await Promise.all(Object.entries(urls).map(async ([name, QUEEN_DATABASE_URL]) => {
            const instance = await startInstance({ workers: name === 'other' ? 2 : 1, env: { QUEEN_DATABASE_URL, QUEEN_STMT_TIMEOUT_MS: '5000' } });
            hosts[name] = { instance, queen: new Queen(instance) };
        }));
    });
    after(async () => {
        for (const { queen } of Object.values(hosts)) queen.close();
        await Promise.all(Object.values(hosts).map(({ instance }) => instance.stop()));
        await server?.remove();
    });

    /* A psql whose output nobody reads. */
    function session(t, target, name, sql) {
        const psql = spawn('psql', ['-X', '-q', '-d', target], { env: { ...process.env, PGAPPNAME: name }, stdio: ['pipe', 'pipe', 'ignore'] });
        psql.stdin.write(`${sql};\n`);
        t.after(() => psql.kill('SIGKILL'));
        return psql;
    }

    it('hosts that freeze while they receive a pop lose their locks, and go on when they thaw', { timeout: 90000 }, async (t) => {
        const names = ['tcp', 'unix'], { queen } = hosts.other;
        const flood = "copy (select repeat('x', 1000) from generate_series(1, 1000000)) to stdout";
        const holding = `begin; ${READ_A_TABLE}; ${flood}`;
        session(t, url, 'queen-backup', holding);
        session(t, url, 'queen-pop', flood);
        session(t, databaseUrl([server], { database: 'other' }), 'queen-pop', `${IMITATE_SCHEMA}; ${holding}`);
        await until(async () => await count("wait_event = 'ClientWrite'") === 3, "sessions that are not this broker's wait for their clients");

        // The claim waits at this gate, so that its answer is sent only after the freeze.
        await beforeWrites(server, [WRITES.lease], 'perform pg_advisory_xact_lock_shared(1)');
        for (const [name, bytes] of [['tcp', 12e6], ['unix', 1e6]]) {
            await hosts[name].queen.pushItems([{ queue: name, transactionId: 'a', payload: randomBytes(bytes).toString('base64') }]);
        }
        const gate = session(t, url, 'gate', 'select pg_advisory_lock(1)');
        await until(async () => await count("application_name = 'gate' and state = 'idle' and query ~ 'advisory'") === 1, 'the gate is shut');
        const pops = names.map((name) => hosts[name].queen.pop(name));
        await until(async () => await count("wait_event = 'advisory'") === 2, 'both claims wait');
        const running = names.flatMap((name) => programs(hosts[name]));
        const frozen = [...names.map((name) => parentOf(hosts[name].instance.pids().worker[0])), ...running];
        signal(frozen, 'SIGSTOP');
        try {
            gate.stdin.end();
            await until(async () => await count("wait_event = 'ClientWrite'") === 5, 'both backends wait with their locks');
            for (const name of names) await until(async () => (await queen.pop(name)).status === 200, `the message of ${name}`, PATIENCE_MS);
        } finally {
            signal(frozen, 'SIGCONT');
        }
        await until(() => /ended the database session \d+ of queen-pop/.test(hosts.other.instance.log('keeper')), 'the keeper logs it');
        for (const answer of await Promise.all(pops)) assert.notEqual(answer.status, 200);
        for (const name of names) {
            await until(async () => (await hosts[name].queen.get('/health')).status === 200, `${name} is healthy`);
            await hosts[name].queen.push(`after-${name}`, ['b']);
            await hosts[name].queen.take(`after-${name}`, ['b']);
        }
        assert.deepEqual(names.flatMap((name) => programs(hosts[name])), running);
        assert.equal(await count("wait_event = 'ClientWrite'"), 3);
    });

    it('the sessions of every lane can be ended', async () => {
        assert.equal(await server.psql(`select distinct application_name from pg_stat_activity where usename = 'app' and application_name ~ '^queen-(?!backup)'
            and not ${IS_OWN_SESSION}`), '');
    });

    it('a frozen worker, flusher and keeper are reported and replaced, and so is nginx', { timeout: 90000 }, async (t) => {
        const { instance, queen } = hosts.other;
        const { worker: [stopped, spared], flusher, keeper } = instance.pids();
        const frozen = [stopped, ...flusher, ...keeper];
        const reports = (state) => until(async () => {
            // The frozen worker may hold the connection that nginx chooses.
            const answer = await queen.get('/health', { signal: AbortSignal.timeout(300) }).catch(() => null);
            return answer?.status === 200 && ['workers', 'flusher', 'keeper'].every((part) => answer.json[part] === state);
        }, `all are ${state}`, PATIENCE_MS);
        // Meanwhile, one worker of nginx is frozen on the second host, and all of nginx on the third.
        const nginxOf = (host) => host.instance.pids().nginx, ofWorker = nginxOf(hosts.tcp), whole = nginxOf(hosts.unix);
        const all = [...frozen, ofWorker[1], ...whole];
        signal(all, 'SIGSTOP');
        t.after(() => signal(all, 'SIGCONT'));
        await Promise.all([reports('stalled'), until(() => {
            const now = programs(hosts.other);
            return now.length === 4 && !now.some((pid) => frozen.includes(pid));
        }, 'all three are replaced', PATIENCE_MS)]);
        await reports('running');
        assert.ok(programs(hosts.other).includes(spared));
        assert.match(instance.log('worker'), new RegExp(`queen-keeper ${keeper[0]} has made no progress`));

        await until(() => !nginxOf(hosts.tcp).includes(ofWorker[1]) && !nginxOf(hosts.unix).some((pid) => whole.includes(pid)), 'nginx is replaced', PATIENCE_MS);
        assert.equal(nginxOf(hosts.tcp)[0], ofWorker[0]);
        for (const host of [hosts.tcp, hosts.unix]) await until(() => host.queen.get('/health').then(({ status }) => status === 200, () => false), 'nginx serves');
    });
});
