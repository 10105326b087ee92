// `queen platform` with a role that has ten connections, on IPv4 and IPv6.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Watched } from '../container/container.mjs';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { sized } from '../lib/soak.mjs';
import { assertRoundTrip } from './lib/setup.mjs';

const script = `${checkout}/deploy/queen.sh`;
const hasIpv6 = fs.existsSync('/proc/net/if_inet6') && /^0{31}1 /m.test(fs.readFileSync('/proc/net/if_inet6', 'utf8'));

describe('queen platform', { timeout: 300000 }, () => {
    const hosts = [];
    let server, first;
    const healthy = ({ queen }) => until(async () => (await queen.get('/health')).status === 200, 'the host is healthy');

    async function deploy() {
        const instance = await startInstance({ up: false, env: {
            DATABASE_URL: databaseUrl([server], { user: 'small', database: 'small' }),
            QUEEN_BIND: hasIpv6 ? '::1,127.0.0.1' : '127.0.0.1', QUEEN_PORT: '', QUEEN_WORKERS: '',
        } });
        instance.env.PORT = String(instance.port);
        const host = { instance, queen: new Queen(instance), process: new Watched(script, ['platform'], { env: instance.env }) };
        hosts.push(host);
        await host.process.logged(/Queen is up/);
        return host;
    }
    function stop(host) {
        host.queen.close();
        host.process.child.kill('SIGTERM');
        return host.process.ended;
    }

    before(async () => {
        server = await startPostgres();
        await server.psql('create role small login connection limit 10');
        await server.psql('create database small owner small');
        first = await deploy();
        await healthy(first);
    });
    after(async () => {
        await Promise.all(hosts.map((host) => stop(host).then(() => host.instance.stop())));
        await server?.remove();
    });

    it('needs DATABASE_URL, and prefers Queen\'s own variables', async () => {
        const chosen = (env) => run(script, ['platform', 'printenv', 'QUEEN_PORT', 'QUEEN_DATABASE_URL', 'QUEEN_SPOOL'], { env: { PATH: process.env.PATH, ...env } });
        await assert.rejects(chosen({}), /needs DATABASE_URL/);
        assert.equal(await chosen({ PORT: '1', DATABASE_URL: 'a' }), '1\na\nfalse\n');
        assert.equal(await chosen({ PORT: '1', DATABASE_URL: 'a', QUEEN_PORT: '2', QUEEN_DATABASE_URL: 'b', QUEEN_SPOOL: 'true' }), '2\nb\ntrue\n');
    });

    it('listens on each address of QUEEN_BIND, and checks each', { skip: !hasIpv6 }, async () => {
        const { instance } = first;
        await assertRoundTrip(`http://[::1]:${instance.port}`, 'six', '-g');
        await assertRoundTrip(instance.url, 'four');
        assert.equal(await run(script, ['platform', 'printenv', 'QUEEN_BIND'], { env: { PATH: process.env.PATH, DATABASE_URL: 'a' } }), '0.0.0.0,::\n');
        assert.match(await instance.queenctl('export'), /six/);
        assert.match(await run(script, ['status'], { env: { ...instance.env, QUEEN_BIND: '' } }), /^healthy: http:..\[::1\]:/m);
        const check = (QUEEN_BIND) => run(script, ['platform', 'sh', '-c', '"$0" check 2>&1', `${instance.runDir}/bin/queenctl.program`], { env: { ...instance.env, QUEEN_BIND } });
        for (const wrong of [',', '::1,', '::1,::1', '::1,:::']) await assert.rejects(check(wrong), /QUEEN_BIND/);
        assert.doesNotMatch(await check('127.0.0.1,::1'), /JWT_ENABLED/);
        await assert.rejects(check('127.0.0.1,::'), /JWT_ENABLED/);
    });

    it('serves a mixed load and queenctl, and is refused no connection', async () => {
        const { queen, instance } = first, CLIENTS = 12, ROUNDS = sized(8, 80), done = new Set(), logged = server.log().length;
        const served = async (send) => {
            const answer = await until(() => send().then((one) => one.status !== 429 && one), 'the call is admitted');
            assert.ok(answer.status < 300, answer.text);
            return answer.status === 204 ? {} : answer.json;
        };
        async function produce(client) {
            for (let round = 0; round < ROUNDS; round++) {
                const id = `${client}-${round}`, job = (kind, more) => ({ queue: 'jobs', payload: kind + id, transactionId: kind + id, ...more });
                await served(() => queen.pushItems([job('plain'), job('delayed', { delaySeconds: 0.1 }), job('unique', { uniqueKey: id })]));
                await served(() => queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [job('transaction')] }] }));
                await served(() => queen.get('/api/v1/resources/queues'));
            }
        }
        async function work() {
            const { messages = [] } = await served(() => queen.pop('jobs', { batch: 10 }));
            for (const { transactionId, partitionId, leaseId } of messages) {
                const [result] = await served(() => queen.ack({ transactionId, partitionId, leaseId, status: 'completed' }));
                if (result.success) done.add(transactionId);
            }
            return messages.length > 0;
        }
        // until() pauses between its tries, so a try takes all the jobs that are ready.
        const consume = () => until(async () => {
            while (await work());
            return done.size === 4 * CLIENTS * ROUNDS;
        }, 'all jobs are done', 240000);
        async function operate() {
            await instance.queenctl('migrate');
            assert.match(await instance.queenctl('doctor'), /needs 10 connections .* works with 8/);
        }
        await queen.configure('jobs', { profile: 'jobs' });
        await Promise.all([operate(), ...Array.from({ length: CLIENTS }, (_, client) => [produce(client), consume()]).flat()]);
        assert.doesNotMatch(server.log().slice(logged), /too many connections/);
        assert.equal((await queen.get('/metrics')).json.database.poolSize, 4);
    });

    it('a flood of one kind of call lets the others on its connection through', async () => {
        const { queen } = first;
        await queen.configure('held', { leaseTime: 600 });
        await queen.push('held', ['a']);
        const [{ leaseId }] = (await queen.pop('held', { wait: true })).json.messages;
        const calls = [
            () => queen.post(`/api/v1/lease/${leaseId}/extend`, { seconds: 600 }),
            () => queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [{ queue: 'flood', payload: 1 }] }] }),
            () => queen.post('/api/v1/configure', { queue: 'flood', options: {} }),
        ];
        for (const flooding of calls) {
            let passed = false;
            const flood = Array.from({ length: 24 }, async () => { while (!passed) await flooding(); });
            const others = calls.map((call) => until(async () => (await call()).status === 200, `${call} passes ${flooding}`));
            await Promise.all([...flood, Promise.all(others).finally(() => { passed = true; })]);
        }
    });

    it('in an overlapping deploy, the old host serves until it stops, and then the new one', async () => {
        const second = await deploy();
        await until(async () => (await second.queen.get('/health')).json.connections === 'exhausted', 'the new host tells why it waits');
        await first.queen.push('deploy', ['before']);
        await healthy(first);
        assert.equal(await stop(first), 0);
        await healthy(second);
        await second.queen.take('deploy', ['before'], {}, { waitMs: 60000 });
    });
});
