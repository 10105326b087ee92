// After a rewind, a step with a fixed id is a duplicate at every delivery. Its answer and the reports say so.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { ackOf, hastenJobs, jobQueue } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const GROUP = { consumerGroup: 'shop', subscriptionMode: 'all', batch: 1 };
const CURE = /still open.*as before a seek, ack the message without the push/;

const step = (message, out) => c.queen.post('/api/v1/transaction', { operations: [
    { type: 'ack', ...ackOf(message, 'completed') }, { type: 'push', queue: out, transactionId: `result-${message.transactionId}`, payload: 1 }] });
const entries = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json.partitions;

async function findings(queue) {
    const { json } = await c.queen.get('/api/v1/resources/attention');
    return json.findings.filter((finding) => finding.queue === queue && finding.consumerGroup === 'shop').map(({ state }) => state);
}

const KINDS = {
    'an ordered partition': {
        async make() {
            const queue = unique();
            await c.queen.push(queue, ['a']);
            return queue;
        },
        expire: (queue) => expireLeases(c.instance, queue),
    },
    'a job': { make: () => jobQueue(c.queen, ['a'], { maxDeliveries: 0 }), expire: (queue) => hastenJobs(c.queen, queue, 'running') },
};

describe('a step whose result is stored already', () => {
    for (const [kind, { make, expire }] of Object.entries(KINDS)) {
        it(`is explained after the rewind of ${kind}`, async () => {
            const queue = await make(), out = unique();
            const take = () => c.queen.take(queue, ['a'], GROUP, { waitMs: 60000 });
            assert.equal((await step((await take()).messages[0], out)).json.success, true);
            const seek = await c.queen.post(`/api/v1/consumer-groups/shop/queues/${queue}/seek`, { timestamp: '2000-01-01T00:00:00Z' });
            assert.equal(seek.status, 200, seek.text);

            for (let delivery = 0; delivery < 3; delivery++) {
                const answer = await step((await take()).messages[0], out);
                assert.equal(answer.json.reason, 'duplicate', answer.text);
                assert.match(answer.json.error, /^QDUP transaction rolled back: operation 1: duplicate: transactionId "result-a"/);
                assert.match(answer.json.error, CURE);
                assert.match(answer.headers['queen-warning'], CURE);
                await expire(queue);
            }
            const [{ state, explanation, remedy, suspects }] = await entries(queue);
            assert.deepEqual([state, suspects], ['duplicate_step', null]);
            assert.match(`${explanation} ${remedy}`, /rolled back.*seek.*ack the message alone/);
            assert.deepEqual(await findings(queue), ['duplicate_step']);

            await (await take()).complete();
            assert.deepEqual(await entries(queue), []);
        });
    }

    it('is no fault if it only repeats a committed step', async () => {
        const queue = unique(), out = unique();
        await c.queen.push(queue, ['a', 'b']);
        const { messages: [first] } = await c.queen.take(queue, ['a', 'b'], { ...GROUP, batch: 2 });
        await step(first, out);
        const repeat = await step(first, out);
        assert.deepEqual([repeat.json.reason, repeat.headers['queen-warning']], ['duplicate', undefined]);
        assert.match(repeat.json.error, /at offset 0$/);
        assert.equal((await entries(queue))[0].lastError, null);
    });
});
