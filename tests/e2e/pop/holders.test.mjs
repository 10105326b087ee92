// A lease names its holder. tests/sql/workers/lease_holders.sql has the bounds of the stored names.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { describe, it } from 'node:test';
import { startExample } from '../../deploy/lib/proxies.mjs';
import { startSite } from '../../deploy/lib/sign_on.mjs';
import { send } from '../../deploy/lib/site.mjs';
import { useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { STOP_HOLDER_WRITES } from '../../lib/internals/log_locks.mjs';
import { ackOf, hastenJobs, jobQueue } from '../../lib/jobs.mjs';
import { ackNext, orderedQueue } from '../../lib/next.mjs';
import { assertError, unique, until, useQueen, UUID_V7 } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { SqsQueue } from '../../lib/sqs_queue.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';
import { startHandler, startWorker } from '../ctl/worker.mjs';

/** @typedef {import('../../lib/queen.mjs').Queen} Queen */

const SINGLE = { consumerGroup: 'g', batch: 1 };
const API_LOCATION = `location / {
    include /usr/share/queen/nginx/location/api.conf;
    include /usr/share/queen/nginx/location/defaults.conf;
    fastcgi_pass queen_workers;
}`;

/** @type {(queen: Queen, path: string, options?: object) => Promise<any>} */
async function report(queen, path, options) {
    const answer = await queen.get(`/api/v1/${path}`, options);
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}

/** @type {(queen: Queen, queue: string, options?: object) => Promise<(string | null)[]>} */
async function holders(queen, queue, options) {
    const { leases } = await report(queen, `resources/queues/${queue}/leases`, options);
    return leases.map(({ holder }) => holder);
}

describe('the holder of a lease', () => {
    const c = useSqs();
    const why = async (queue) => (await report(c.queen, `resources/queues/${queue}/why`)).partitions;
    const groupLease = async (queue) => (await report(c.queen, `consumer-groups/g/queues/${queue}`)).partitions[0].lease;

    const POPS = {
        queue: (queue, consumer) => c.queen.pop(queue, { ...SINGLE, consumer }),
        partition: (queue, consumer) => c.queen.popPartition(queue, 'Default', { ...SINGLE, consumer }),
        namespace: (namespace, consumer) => c.queen.popDiscover({ ...SINGLE, namespace, consumer }),
        list: (queue, consumer) => c.queen.post(`/api/v1/pop/queues?consumer=${consumer}`, { queues: [{ queue, ...SINGLE }] }),
    };
    for (const [kind, pop] of Object.entries(POPS)) {
        it(`is in each report after a pop of a ${kind}`, async () => {
            const queue = unique(), consumer = unique('c');
            await c.queen.configure(queue, {}, { namespace: queue });
            await c.queen.push(queue, ['a']);
            assert.match((await pop(queue, consumer)).json.leaseId, UUID_V7);
            assert.deepEqual(await holders(c.queen, queue), [consumer]);
            assert.equal((await groupLease(queue)).holder, consumer);
            assert.equal((await why(queue))[0].holder, consumer);
        });
    }

    it('stays through a renewal and an expiry, until the next pop', async () => {
        const queue = await orderedQueue(c.queen, ['a']);
        const batch = await c.queen.take(queue, ['a'], { ...SINGLE, consumer: 'first' });
        await c.queen.extend(batch.leaseId);
        assert.deepEqual(await holders(c.queen, queue), ['first']);
        await expireLeases(c.instance, { partitionId: batch.partitionId });
        assert.deepEqual((await why(queue)).map(({ state, holder }) => [state, holder]), [['lease_expired', 'first']]);
        const again = await c.queen.take(queue, ['a'], SINGLE);
        assert.deepEqual(await holders(c.queen, queue), ['127.0.0.1']);
        await again.ack([['a', 'retry']]);
        assert.equal((await why(queue))[0].holder, null);
    });

    for (const makeQueue of [orderedQueue, jobQueue]) {
        it(`passes to an ack's next that names nobody, in ${makeQueue.name}`, async () => {
            const queue = await makeQueue(c.queen, ['a', 'b', 'c', 'd']);
            let delivery = (await c.queen.pop(queue, { ...SINGLE, consumer: 'first' })).json;
            for (const [consumer, holder] of [[undefined, 'first'], ['second', 'second'], [undefined, 'second']]) {
                delivery = (await ackNext(c.queen, delivery, { queue, batch: 1, consumer })).json.next;
                assert.deepEqual(await holders(c.queen, queue), [holder]);
            }
        });
    }

    it("is the caller behind a balancer that the host trusts, and never a caller's header", async (t) => {
        const trust = 'set_real_ip_from 127.0.0.1; real_ip_header X-Forwarded-For;';
        const host = await startSite(c.instance, `server { listen 8090; ${trust} ${API_LOCATION} }`);
        t.after(host.stop);
        const [trusting, bundled] = await Promise.all([host, c.instance].map(({ url }) => startExample('balancer', [new URL(url).port])));
        t.after(trusting.stop);
        t.after(bundled.stop);
        for (const [{ url }, holder] of [[trusting, '127.0.0.2'], [host, '127.0.0.2'], [bundled, '127.0.0.1'], [c.instance, '127.0.0.2']]) {
            const queue = await orderedQueue(c.queen, ['a']);
            await send(url, `/api/v1/pop/queue/${queue}`, { localAddress: '127.0.0.2', headers: { 'X-Forwarded-For': '192.0.2.1' } });
            assert.deepEqual(await holders(c.queen, queue), [holder], url);
        }
    });

    it('is named for each job, also in its retry', async () => {
        const queue = await jobQueue(c.queen, ['a', 'b']);
        const first = await c.queen.take(queue, ['a'], { ...SINGLE, consumer: 'one' });
        await c.queen.take(queue, ['b'], { ...SINGLE, consumer: 'two' });
        assert.deepEqual(await holders(c.queen, queue), ['one', 'two']);
        assert.deepEqual((await why(queue)).map(({ holder }) => holder), ['one', 'two']);
        assert.equal((await groupLease(queue)).holder, 'one');
        await c.queen.ack(ackOf(first.messages[0], 'failed'));
        assert.deepEqual((await why(queue)).map(({ holder }) => holder), [null, 'two']);
        await hastenJobs(c.queen, queue);
        await c.queen.take(queue, ['a'], { ...SINGLE, consumer: 'three' });
        assert.equal((await report(c.queen, `jobs/${queue}/a`)).holder, 'three');
        const { running } = await report(c.queen, `resources/jobs?queue=${queue}`);
        assert.deepEqual(running.map(({ holder }) => holder).sort(), ['three', 'two']);
        assert.match((await finish(c, ['jobs', 'show', queue, 'a'])).out, /worker: +three/);
    });

    it('is the address of an SQS receive', async () => {
        const queue = await SqsQueue.create(c.sqs);
        await queue.send('a');
        await queue.receive();
        assert.deepEqual(await holders(c.queen, queue.name), ['127.0.0.1']);
    });

    it('is named by the claim of a stream', async () => {
        const queue = await orderedQueue(c.queen, ['a']), consumer = unique('c');
        const { query_id } = (await c.queen.post('/streams/v1/queries', { name: queue, source_queue: queue, config_hash: 'h' })).json;
        const batch = await c.queen.take(queue, ['a'], SINGLE);
        await batch.complete();
        const claim = { query_id, consumer_group: 'g', partition_ids: [batch.partitionId] };
        assertError(await c.queen.post('/streams/v1/claim', { ...claim, consumer: 'x'.repeat(257) }), 400, /consumer .*256 bytes/);
        await c.queen.post('/streams/v1/claim', { ...claim, consumer });
        await c.queen.push(queue, ['b']);
        assert.equal((await why(queue))[0].holder, consumer);
    });

    it('has at most 256 bytes and no control character', async () => {
        const queue = await orderedQueue(c.queen, ['a', 'b']), longest = '<b>"\'\\%s{é},\u009b'.padEnd(254, 'x');
        assertError(await c.queen.pop(queue, { consumer: `${longest}x` }), 400, /consumer .*256 bytes, found 257/);
        assertError(await c.queen.pop(queue, { consumer: 'a\x1b[2J' }), 400, /consumer .*control character/);
        const batch = await c.queen.take(queue, ['a'], { ...SINGLE, consumer: longest });
        assert.deepEqual(await holders(c.queen, queue), [longest]);
        for (const args of [['leases', queue], ['why', queue]]) {
            const { out } = await finish(c, args);
            assert.ok(out.includes('<b>"\'') && !out.includes('\u009b'), out);
        }
        const { next } = (await ackNext(c.queen, batch, { queue, consumer: `${longest}x` })).json;
        assert.match(next.error, /consumer .*256 bytes/);
    });

    it("is a runner's host and process id, from its pop and from its ack", async (t) => {
        const queue = await jobQueue(c.queen, ['a', 'b']), handler = await startHandler(t, () => {});
        const { child } = startWorker(t, c, queue, ['--post', handler.url]);
        for (const count of [1, 2]) {
            await until(() => handler.calls.length === count, 'the job runs');
            assert.deepEqual(await holders(c.queen, queue), [`${hostname()}:${child.pid}`]);
            handler.calls.at(-1).response.end();
        }
    });
});

describe('with tokens and two hosts, the holder', () => {
    const settings = { workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } };
    const near = useQueen(settings), far = useFarHost(near, settings);
    const tenant = randomUUID();
    const as = async (claims) => bearer(await sign({ role: 'read-write', tenant, ...claims }));
    const push = (queue, options) =>
        near.queen.post('/api/v1/push', { items: [{ queue, partition: 'p', payload: 1 }] }, options);

    it("is the token's subject, and only its tenant's", async () => {
        const queue = unique(), own = await as({ sub: 'billing', queues: [queue] });
        const stranger = await as({ tenant: randomUUID() });
        for (const caller of [own, stranger]) {
            await push(queue, caller);
            await near.queen.pop(queue, SINGLE, caller);
        }
        assert.deepEqual(await holders(far.queen, queue, own), ['billing']);
        assert.deepEqual(await holders(far.queen, queue, stranger), ['127.0.0.1']);
        assertError(await far.queen.get(`/api/v1/resources/queues/${queue}/leases`, await as({ queues: ['other'] })), 403, /queues claim/);
    });

    it('is named when a push leases to a poll', async () => {
        const caller = await as({ sub: 'service' });
        await until(async () => {
            const queue = unique(), consumer = unique('c'), before = (await near.queen.counters()).pop_handovers;
            await push(queue, caller);
            await ackNext(near.queen, (await near.queen.pop(queue, SINGLE, caller)).json, undefined, caller);
            const poll = near.queen.pop(queue, { ...SINGLE, consumer, wait: true, timeout: 60000 }, caller);
            await until(async () => (await near.queen.counters()).pop_parked === 1, 'the poll waits');
            await quiet(near.instance);
            await push(queue, caller);
            await poll;
            assert.deepEqual(await holders(far.queen, queue, caller), [consumer]);
            return (await near.queen.counters()).pop_handovers > before;
        }, 'a handover');
    });

    it('is named when an ack leases the next message', async () => {
        const caller = await as({ sub: 'service' });
        await until(async () => {
            const queue = unique(), consumer = unique('c'), before = (await near.queen.counters()).pop_piggybacks;
            for (let i = 0; i < 3; i++) await push(queue, caller);
            let delivery = (await near.queen.pop(queue, SINGLE, caller)).json;
            for (const turn of ['a new name', 'a known name']) {
                delivery = (await ackNext(near.queen, delivery, { queue, batch: 1, consumer }, caller)).json.next;
                assert.deepEqual(await holders(far.queen, queue, caller), [consumer], turn);
            }
            return (await near.queen.counters()).pop_piggybacks > before;
        }, 'a lease in the statement of an ack');
    });

    it('is named later if its name cannot be stored, and the pop is served', async (t) => {
        const queue = unique(), consumer = unique('c'), caller = await as({ sub: 'service' });
        await push(queue, caller);
        const release = await hold(near.instance, STOP_HOLDER_WRITES);
        t.after(release);
        const poll = await far.queen.pop(queue, { ...SINGLE, consumer, wait: true, timeout: 60000 }, caller);
        assert.deepEqual([poll.status, await holders(near.queen, queue, caller)], [200, [null]]);
        await release();
        await until(async () => (await holders(near.queen, queue, caller))[0] === consumer, 'the name is stored');
    });

    it('is known after the host that served the pop was killed', async () => {
        const queue = unique(), consumer = unique('c'), caller = await as({ sub: 'service' });
        await push(queue, caller);
        await far.queen.pop(queue, { ...SINGLE, consumer }, caller);
        await far.instance.killAll();
        assert.deepEqual(await holders(near.queen, queue, caller), [consumer]);
    });
});
