// Pops of several queues on a host that cannot decrypt the messages of some.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { ackOf, jobQueue } from '../../lib/jobs.mjs';
import { Queen, unique, useQueen } from '../../lib/queen.mjs';
import { startWorker } from '../ctl/worker.mjs';

describe('a host without the key', { concurrency: 6 }, () => {
    let keyless;
    after(async () => {
        keyless?.close();
        await keyless?.instance.stop();
    });
    const c = useQueen({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } });
    before(async () => {
        keyless = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen` } }));
    });

    /* Two encrypted queues with the message s, and a plain one with a later p. */
    async function threeQueues(options) {
        const namespace = unique(), queues = [unique(), unique(), unique()];
        await Promise.all(queues.map((queue, i) => c.queen.configure(queue, { ...options, namespace, encryptionEnabled: i < 2 })));
        for (const [i, queue] of queues.entries()) await c.queen.push(queue, [i < 2 ? 's' : 'p']);
        return { namespace, queues };
    }
    const entries = (queues) => ({ queues: queues.map((queue) => ({ queue })) });
    const ids = (json) => json?.messages?.map((message) => message.transactionId) ?? json;
    const POPS = {
        list: ({ queues }, query) => keyless.post(`/api/v1/pop/queues?${query}`, entries(queues)),
        namespace: ({ namespace }, query) => keyless.get(`/api/v1/pop?namespace=${namespace}&${query}`),
    };

    for (const [name, pop] of Object.entries(POPS)) for (const [kind, options] of [['ordered', {}], ['job', { profile: 'jobs' }]]) {
        for (const query of ['batch=1', 'batch=1&wait=true', 'batch=9&partitions=9&autoAck=true']) {
            it(`skips the encrypted ${kind} queues of a ${name}, with ${query}`, async () => {
                const made = await threeQueues(options), first = await pop(made, query);
                assert.deepEqual(ids(first.json), ['p']);
                const second = await pop(made, query.replace('&wait=true', ''));
                assert.equal(second.status, 204, second.text);
                for (const queue of made.queues.slice(0, 2)) {
                    assert.match(second.headers['queen-warning'], new RegExp(`the queue "${queue}" was skipped: [^"]*key [0-9a-f]{16}`));
                    assert.deepEqual((await c.queen.pop(queue)).json.messages.map((m) => [m.transactionId, m.deliveryAttempt]), [['s', 1]]);
                }
            });
        }
    }

    it('answers 503 if no queue is left', async () => {
        const { queues } = await threeQueues();
        for (const query of ['', 'wait=true']) assert.equal((await POPS.list({ queues: queues.slice(0, 2) }, query)).json.code, 'decryption_failed');
    });

    it('leaves the readable start of a skipped batch out of the answer', async () => {
        const queues = [unique(), unique()];
        for (const queue of queues) await c.queen.push(queue, [queue]);
        await c.queen.configure(queues[0], { encryptionEnabled: true });
        await c.queen.push(queues[0], ['s']);
        assert.deepEqual(ids((await POPS.list({ queues }, 'batch=9')).json), [queues[1]]);
    });

    it('skips them for the next of an ack', async () => {
        const { queues } = await threeQueues({ profile: 'jobs' });
        const [job] = (await keyless.pop(await jobQueue(c.queen, ['first']))).json.messages;
        const { json } = await keyless.post('/api/v1/ack/batch', { acknowledgments: [ackOf(job, 'completed')], next: entries(queues) });
        assert.deepEqual(ids(json.next), ['p'], JSON.stringify(json));
    });

    it('returns to a skipped queue within one poll', async () => {
        const made = await threeQueues(), [secret] = made.queues;
        await c.queen.configure(secret, { encryptionEnabled: false });
        await c.queen.push(secret, ['readable']);
        assert.deepEqual(ids((await POPS.list(made, 'batch=1')).json), ['p']);
        await c.queen.take(secret, ['s'], { batch: 1, autoAck: true });
        assert.deepEqual(ids((await POPS.list(made, 'batch=1&wait=true&timeout=60000')).json), ['readable']);
    });

    it('runs the plain jobs of queenctl work, which prints the warning', async (t) => {
        const { queues } = await threeQueues({ profile: 'jobs' });
        const worker = startWorker(t, keyless, queues[0], [queues[2], '--', 'true']);
        await worker.says(/warning: the queue .* was skipped/);
        await c.queen.push(queues[2], ['later']);
        assert.deepEqual(await worker.outcomes(2), ['p completed', 'later completed']);
    });
});
