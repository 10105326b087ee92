// What an ack with next shares with its pop, and what happens when one of them fails or is refused.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../../lib/instance.mjs';
import { HOUR, jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { entries } from '../../lib/lists.mjs';
import { ackNext, idsOf, orderedQueue } from '../../lib/next.mjs';
import { startPgRelay } from '../../lib/pg_relay.mjs';
import { Batch, Queen, until, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const SINGLE = { consumerGroup: 'g', subscriptionMode: 'all', batch: 1 };
const WAIT = { wait: true, timeout: 60000 };
const database = useQueen();

/* A host of its own, which reaches the database through a relay. */
function useHost(env) {
    const c = {};
    before(async () => {
        c.relay = await startPgRelay(`${database.instance.runDir}/postgres/.s.PGSQL.5432`);
        const QUEEN_DATABASE_URL = `host=127.0.0.1 port=${c.relay.port} user=queen dbname=queen sslmode=disable`;
        c.instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL, ...env } });
        c.queen = new Queen(c.instance);
    });
    after(async () => {
        c.queen?.close();
        await c.instance?.stop();
        await c.relay?.close();
    });
    return c;
}

describe('an ack with next', () => {
    const c = useHost();
    const counter = async (name) => (await c.queen.counters())[name];

    /* Leases j2, by which time the ready board knows an ordered queue. */
    async function start(makeQueue) {
        const queue = await makeQueue(c.queen, jobIds(4), { leaseTime: HOUR }), next = { queue, batch: 1 };
        let batch = await c.queen.take(queue, ['j0'], SINGLE);
        for (let i = 0; i < 2; i++) batch = (await ackNext(c.queen, batch, next)).json.next;
        return { queue, batch, next };
    }

    async function assertLastIsNew(queue, delivered) {
        const last = delivered ? new Batch(c.queen, delivered) : await c.queen.take(queue, ['j3'], { ...SINGLE, ...WAIT });
        assert.deepEqual(last.messages.map((m) => [m.transactionId, m.deliveryAttempt]), [['j3', 1]]);
        await last.complete();
    }

    it('leases the next message of its partition in its own commit', () => until(async () => {
        const { queue, batch, next } = await start(orderedQueue), earlier = await c.queen.counters();
        const { json } = await ackNext(c.queen, batch, next), now = await c.queen.counters();
        await assertLastIsNew(queue, json.next);
        return now.pop_piggybacks === earlier.pop_piggybacks + 1 && now.pop_claims === earlier.pop_claims;
    }, 'the pop rides'));

    it("loses no message if the flusher loses PostgreSQL's answer", () => until(async () => {
        const { queue, batch, next } = await start(orderedQueue);
        c.relay.cut('ack_lease', 'after');
        const { json } = await ackNext(c.queen, batch, next);
        assert.equal(json.results[0].success, true);
        await assertLastIsNew(queue, json.next);
        return c.relay.hits === 1;
    }, 'the pop rides'));

    it('keeps its ack if the claim fails', async () => {
        const { queue, batch, next } = await start(jobQueue);
        c.relay.cut('claim', 'before');
        const { json } = await ackNext(c.queen, batch, next);
        assert.deepEqual([json.results[0].success, json.next.status, json.next.code], [true, 503, 'timeout']);
        await assertLastIsNew(queue);
    });

    /* Resolves once the ack waits for a stopped flusher. */
    async function ackIntoStoppedFlusher(t, makeQueue, options, fields) {
        const { queue, batch, next } = await until(async () => {
            const fused = await counter('ack_fused'), started = await start(makeQueue);
            return await counter('ack_fused') > fused && started;
        }, 'the flusher takes acks');
        const { flusher } = c.instance.pids(), earlier = await c.queen.counters();
        signal(flusher, 'SIGSTOP');
        t.after(() => signal(flusher, 'SIGCONT'));
        const answer = ackNext(c.queen, batch, { ...next, ...fields }, options);
        answer.catch(() => {}); // it may be aborted
        await until(async () => await counter('ack_requests') > earlier.ack_requests, 'the ack has arrived');
        return { queue, flusher, answer, earlier };
    }

    // A worker gives up a stopped flusher after a while, so a slow attempt is repeated.
    it('claims a job while its ack is being committed', (t) => until(async () => {
        const { flusher, answer, earlier } = await ackIntoStoppedFlusher(t, jobQueue);
        await until(async () => await counter('pop_messages') > earlier.pop_messages, 'the job is claimed');
        const early = await counter('ack_items') === earlier.ack_items;
        signal(flusher, 'SIGCONT');
        assert.deepEqual(idsOf((await answer).json.next), ['j3']);
        return early;
    }, 'the claim comes first'));

    it('claims from a list of job queues without limits while its ack is being committed', (t) => until(async () => {
        const queues = [await jobQueue(c.queen, ['first']), await jobQueue(c.queen, ['second'])];
        const { flusher, answer, earlier } = await ackIntoStoppedFlusher(t, jobQueue, {}, { queue: undefined, queues: entries(queues) });
        await until(async () => await counter('pop_messages') > earlier.pop_messages, 'the job is claimed');
        const early = await counter('ack_items') === earlier.ack_items;
        signal(flusher, 'SIGCONT');
        assert.deepEqual(idsOf((await answer).json.next), ['first']);
        return early;
    }, 'the claim comes first'));

    it('delivers no lease that has run out while its ack was slow', (t) => until(async () => {
        const { queue, flusher, answer, earlier } = await ackIntoStoppedFlusher(t, jobQueue, {}, { leaseSeconds: 1 });
        await until(async () => await counter('pop_messages') > earlier.pop_messages, 'the job is claimed');
        const taken = await c.queen.take(queue, ['j3'], { ...SINGLE, ...WAIT });
        signal(flusher, 'SIGCONT');
        const { json } = await answer;
        assert.equal(json.results[0].success, true);
        await taken.complete();
        return json.next === null;
    }, 'the ack is slower than the lease'));

    it('fills every place that a slow ack frees under maxConcurrency', async (t) => {
        const limited = (queen) => jobQueue(queen, jobIds(6), { maxConcurrency: 2 });
        const { flusher, answer } = await ackIntoStoppedFlusher(t, limited, {}, wide(2));
        signal(flusher, 'SIGCONT');
        assert.deepEqual(idsOf((await answer).json.next), ['j3', 'j4']);
    });

    for (const [kind, makeQueue] of [['an ordered queue', orderedQueue], ['a job queue', jobQueue]]) {
        it(`hands the new lease of ${kind} back if its client has left`, (t) => until(async () => {
            const leaving = new AbortController();
            const { queue, flusher, earlier } = await ackIntoStoppedFlusher(t, makeQueue, { signal: leaving.signal });
            leaving.abort();
            const now = await until(async () => {
                const counters = await c.queen.counters();
                return (counters.pop_gone > earlier.pop_gone || counters.ack_items > earlier.ack_items) && counters;
            }, 'the worker notices');
            signal(flusher, 'SIGCONT');
            if (now.pop_gone > earlier.pop_gone) await assertLastIsNew(queue);
            return now.pop_gone > earlier.pop_gone;
        }, 'the client leaves before the answer'));

        it(`is answered in full on ${kind} if the flusher is killed`, async (t) => {
            const { queue, flusher, answer } = await ackIntoStoppedFlusher(t, makeQueue);
            signal(flusher, 'SIGKILL');
            const { json } = await answer;
            assert.deepEqual([json.results[0].success, idsOf(json.next)], [true, ['j3']]);
            await assertLastIsNew(queue, json.next);
        });
    }
});

describe('the rights and limits of next', () => {
    const c = useHost({ JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_TENANT_RATE_LIMIT: '5' });
    const as = async (claims) => bearer(await sign({ sub: 'consumer', role: 'read-write', ...claims }));

    /* A new tenant with a in its queue mine, which is leased, and b in its queue other. */
    async function start() {
        const tenant = randomUUID(), owner = await as({ tenant });
        const items = [['mine', 'a'], ['other', 'b']].map(([queue, transactionId]) => ({ queue, transactionId, payload: 1 }));
        assert.equal((await c.queen.post('/api/v1/push', { items }, owner)).status, 201);
        return { tenant, owner, batch: (await c.queen.pop('mine', {}, owner)).json };
    }

    it('end at the queues of the token and of its tenant', async () => {
        const { tenant, owner, batch } = await start(), next = { queue: 'other' };
        const { json } = await ackNext(c.queen, batch, next, await as({ tenant, queues: ['mine'] }));
        assert.deepEqual([json.results[0].success, json.next.status], [true, 403]);
        assert.equal((await ackNext(c.queen, batch, next, await as({ tenant: randomUUID() }))).json.next, null);
        assert.deepEqual(idsOf((await ackNext(c.queen, batch, next, owner)).json.next), ['b']);
    });

    it("include the tenant's rate, from which the acks are exempt", async () => {
        const { owner, batch } = await start();
        await ackNext(c.queen, batch, undefined, owner);
        await until(async () => {
            const answers = await Promise.all(Array.from({ length: 20 }, () => ackNext(c.queen, batch, { queue: 'mine' }, owner)));
            assert.ok(answers.every(({ json }) => json.results[0].success));
            return answers.some(({ json }) => json.next?.status === 429 && json.next.code === 'rate_limited');
        }, 'a pop is refused');
    });
});
