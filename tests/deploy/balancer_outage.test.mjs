// Behind the balancer, a host without its database leaves requests to the others. If none has it, one of them spools.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AS_LAST_RESORT, hasPeers, useFarHost } from '../lib/far_host.mjs';
import { blocked, hold } from '../lib/hold.mjs';
import { lockPartitionsSql } from '../lib/internals/log_locks.mjs';
import { NamedTimers, SPOOL_HEAD_START } from '../lib/internals/named_timers.mjs';
import { duringOutage } from '../lib/outage.mjs';
import { Queen, until, useQueen } from '../lib/queen.mjs';
import { buildRelease, skipUnlessBuilt } from '../lib/release.mjs';
import { startExample, startMockHost } from './lib/proxies.mjs';

const RELEASE = 'ab1ad7e3', BALANCED = { headers: { 'Queen-Balancer': '1' } };
const timers = new NamedTimers();
const near = useQueen({ workers: 1 });

const declines = async (host) => (await host.queen.get('/status', BALANCED)).status === 504;
const counter = async (host, name) => (await host.queen.counters())[name];

async function startClient(t, ports, options) {
    const balancer = await startExample('balancer', ports, options), client = new Queen(balancer);
    t.after(() => {
        client.close();
        return balancer.stop();
    });
    return client;
}

/* Resolves to the statuses of the pushes, which are sent one after the other. */
async function pushAll(client, queue, ids) {
    const statuses = [];
    for (const transactionId of ids) statuses.push((await client.pushItems([{ queue, transactionId, payload: 1 }])).json[0]?.status);
    return [...new Set(statuses)];
}

describe('two hosts', () => {
    const [first, second] = [{}, { QUEEN_REQUEST_TIMEOUT_MS: '8000' }]
        .map((env) => useFarHost(near, { workers: 1, env: { ...timers.env, ...env, QUEEN_PUSH_SPOOL_AFTER_MS: '100' } }));

    for (const released of [false, true]) describe(released ? 'the released balancer' : "today's balancer", { skip: released && skipUnlessBuilt(RELEASE, 'its balancer') }, () => {
        async function start(t, ports) {
            const tree = released ? await buildRelease(RELEASE) : undefined;
            t.after(timers.skip(SPOOL_HEAD_START));
            return startClient(t, ports, { from: { 'queen-balancer.conf': tree, 'examples/balancer.conf': tree } });
        }

        it('keeps a partition in order while one host lacks its database', async (t) => {
            const client = await start(t, [first.instance.port, second.instance.port]), queue = `one-${released}`;
            await pushAll(client, queue, 'ab');
            await duringOutage(first, async () => {
                assert.deepEqual(await pushAll(client, queue, 'cdef'), ['queued']);
                assert.equal((await client.get('/health')).status, 200);
            });
            await until(async () => !await declines(first), 'the host takes requests again');
            await pushAll(client, queue, 'gh');
            await near.queen.take(queue, [...'abcdefgh']);
        });

        // The released balancer does not mark its last resort.
        it('spools on one host while none has the database, even beside a host without workers', { skip: released }, async (t) => {
            const stopped = await startMockHost(t, (request, response) => response.writeHead(...request.headers['queen-balancer'] === '1' ? [504, { 'Queen-Declined': '1' }] : [503]).end('{}'));
            const client = await start(t, [stopped, first.instance.port, second.instance.port, stopped]), queue = `all-${released}`;
            const before = await counter(first, 'push_buffered');
            await duringOutage(first, () => duringOutage(second, async () => {
                assert.deepEqual(await pushAll(client, queue, 'abcd'), ['buffered']);
                assert.equal((await client.get('/health')).json.database, 'disconnected');
            }));
            assert.equal(await counter(first, 'push_buffered'), before);
            await second.queen.push(queue, ['e']);
            await near.queen.take(queue, [...'abcde']);
        });
    });

    it('prefers a draining host that has the database, and finds a spool among many hosts', async (t) => {
        const draining = await startMockHost(t, (request, response) => response.writeHead(...request.headers['queen-balancer'] === '1' ? [504, { 'Queen-Declined': 'draining' }] : [201]).end('[{"status":"queued"}]'));
        await duringOutage(first, async () => {
            assert.deepEqual(await pushAll(await startClient(t, [draining, first.instance.port]), 'ranks', 'ab'), ['queued']);
            assert.deepEqual(await pushAll(await startClient(t, Array(12).fill(first.instance.port)), 'ranks', 'cd'), ['buffered']);
        });
    });

    it("ends the balancer's waiting pops, and no others", async () => {
        await until(async () => !await declines(first), 'the host takes requests');
        const wait = { wait: true, timeout: 300000 }, direct = first.queen.pop('direct', wait), balanced = first.queen.pop('idle', wait, BALANCED);
        await until(async () => await counter(first, 'pop_parked') === 2, 'the polls wait');
        await duringOutage(first, async () => assert.equal((await balanced).status, 204));
        await first.queen.push('direct', ['a']);
        assert.equal((await direct).status, 200);
    });

    // A poll whose statement runs at the moment of the loss waits for the database instead, so this may need another round.
    it("declines the balancer's other polls", () => until(async () => {
        await until(async () => !await declines(first), 'the host takes requests');
        let status;
        const poll = first.queen.get('/api/v1/ephemeral/pop?queue=idle&wait=true&timeout=10000', BALANCED).then((answer) => ({ status } = answer));
        await until(async () => status || await counter(first, 'pop_parked') === 1, 'the poll waits');
        await duringOutage(first, () => poll);
        return status === 504;
    }, 'a poll is declined'));

    it('declines a push that it had admitted before the loss, instead of spooling it', async () => {
        await until(async () => !await declines(first), 'the host takes requests');
        await first.queen.push('late', ['a']);
        const before = await counter(first, 'push_buffered');
        // Connections that are closed, and whose replacements get no answer, count as an outage only after half a second.
        const { relay } = first, { serve } = relay, waiting = [];
        relay.serve = (socket) => waiting.push(socket.on('error', () => {}));
        for (const socket of relay.sockets) socket.destroy();
        await until(() => waiting.length >= 8, 'the host connects again');
        const answer = await first.queen.post('/api/v1/push', { items: ['x', 'y'].map((partition) => ({ queue: 'late', partition, payload: 1 })) }, BALANCED);
        relay.serve = serve;
        for (const socket of waiting) socket.destroy();
        assert.deepEqual([answer.status, await counter(first, 'push_buffered')], [504, before]);
    });

    it('does not spool the rest of a push that is partly stored', async (t) => {
        await until(() => hasPeers(second.instance), 'the host knows of its peers');
        await until(async () => !await declines(second), 'the host takes requests');
        const queue = 'partly', items = ['free', 'locked'].map((partition) => ({ queue, partition, transactionId: 'b', payload: 1 }));
        for (const { partition } of items) await second.queen.push(queue, ['a'], partition);
        t.after(await hold(near.instance, lockPartitionsSql(queue, { name: 'locked' })));
        // The second item waits behind this push until that times out.
        const ahead = second.queen.pushItems([{ queue, partition: 'locked', payload: 1 }]);
        await blocked(near.instance, 1);
        const push = second.queen.post('/api/v1/push', { items }, BALANCED);
        await until(async () => (await near.queen.popPartition(queue, 'free', { autoAck: true })).text.includes('"transactionId":"b"'), 'one item is stored');
        const [{ json }] = await duringOutage(second, () => Promise.all([push, ahead]));
        assert.match(json.error, /another host could overtake .*some items were stored/);
    });

    it('declines while the database is silent', async () => {
        await until(async () => !await declines(first), 'the host takes requests');
        const { relay } = first, { serve } = relay, waiting = [];
        relay.serve = (socket) => waiting.push(socket.on('error', () => {}));
        for (const socket of relay.sockets) socket.pause();
        const push = first.queen.push('silent', ['a']);
        await until(() => declines(first), 'the host declines');
        relay.serve = serve;
        for (const socket of relay.sockets) socket.resume();
        for (const socket of waiting) socket.destroy();
        await push;
        await until(async () => !await declines(first), 'the host takes requests again');
    });

    it("answers the balancer's check without counting it", async () => {
        const before = await counter(second, 'responses_4xx');
        assert.equal((await second.queen.request('CHECK', '/status')).status, 405);
        assert.equal(await counter(second, 'responses_4xx'), before);
    });

    it("gives another host's spool a head start after an outage", async (t) => {
        t.after(timers.hold(SPOOL_HEAD_START));
        await duringOutage(first, async () => {
            const { json } = await first.queen.post('/api/v1/push', { items: [{ queue: 'head-start', payload: 1 }] }, AS_LAST_RESORT);
            assert.equal(json[0].status, 'buffered');
            assert.ok(await declines(first));
        });
        assert.ok(await declines(first));
    });
});
