// One request of the largest kind costs others little: who comes later with something small is served first.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { storedPartitions } from '../../lib/internals/partitions.mjs';
import { storedSegments } from '../../lib/internals/segments.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { sized } from '../../lib/soak.mjs';

const MANY = sized(8000, 30000);
const PATIENT = '300000';

describe('large requests', () => {
    // These requests take many CPU seconds, which a busy machine does not give within the default timeouts.
    const c = useQueen({ workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: PATIENT, QUEEN_STMT_TIMEOUT_MS: PATIENT, QUEEN_ACK_VERDICT_TIMEOUT_MS: PATIENT } });

    const stored = async (queue) => (await storedPartitions(c.instance, queue)).filter(({ lastOffset }) => lastOffset >= 0).length;

    it('a push to many partitions: a small one need not wait for its end', { timeout: 300000 }, async () => {
        const queue = unique();
        const large = c.queen.pushItems(Array.from({ length: MANY }, (_, i) => ({ queue, partition: `p${i}`, payload: i })));
        await until(async () => (await stored(queue)) > 0, 'it is at work');
        assert.equal((await c.queen.pushItems([{ queue: unique(), payload: 1 }])).status, 201);
        assert.ok((await stored(queue)) < MANY);
        const answer = await large;
        assert.deepEqual([answer.status, answer.json.length, answer.json.every((r) => r.status === 'queued')], [201, MANY, true]);
        assert.equal(await stored(queue), MANY);
    });

    it('an ack of many partitions', { timeout: 300000 }, async () => {
        const acknowledgments = Array.from({ length: MANY }, (_, i) => ({ transactionId: 'a', partitionId: i % 3 ? randomUUID() : 'none', status: 'completed' }));
        const answer = await c.queen.post('/api/v1/ack/batch', { acknowledgments });
        assert.deepEqual([answer.status, answer.json.length, answer.json.some((r) => r.success)], [200, MANY, false]);
    });

    it('a large push to one partition is stored in parts, in order', async () => {
        const queue = unique(), text = 'x'.repeat(10000);
        const items = Array.from({ length: 500 }, (_, n) => ({ queue, transactionId: `${n}`, payload: { n, text } }));
        assert.equal((await c.queen.pushItems(items)).status, 201);
        const parts = new Set((await storedSegments(c.instance, queue)).map(({ commit }) => commit)).size;
        assert.ok(parts >= 4 && parts <= 6, `${parts} parts`);
        const answer = await c.queen.pop(queue, { batch: 500 });
        assert.deepEqual(answer.json.messages.map((m) => m.data.n), items.map((_, n) => n));
    });
});
