// null counts as absent in the lease of an ack and in the items of a transaction.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

describe('null fields', { concurrency: 2 }, () => {
    const c = useQueen();
    const ackOf = ({ transactionId, partitionId }) => ({ transactionId, partitionId, status: 'completed', error: null, consumerGroup: null, leaseId: null });

    it('a null leaseId is an ack without a lease', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        const { messages: [m] } = (await c.queen.pop(queue, { autoAck: 'true' })).json;
        const [result] = (await c.queen.ack(ackOf(m))).json;
        assert.deepEqual([result.success, result.noop], [true, true]);
    });

    it('a transaction takes nulls in its pushes and acks', async () => {
        const queue = unique();
        const answer = await c.queen.post('/api/v1/transaction', {
            operations: [{ type: 'push', items: [{ queue, partition: null, payload: { a: 1 }, transactionId: null, traceId: null }] }],
            requiredLeases: [], kv: null, timers: null,
        });
        assert.deepEqual([answer.status, answer.json.success], [200, true], answer.text);
        const { messages: [m] } = (await c.queen.pop(queue)).json;
        assert.deepEqual([m.partition, m.data, m.transactionId, m.traceId, m.producerSub], ['Default', { a: 1 }, m.id, null, null]);
        const acked = await c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ackOf(m) }], requiredLeases: [m.leaseId], kv: null });
        assert.equal(acked.json.success, true, acked.text);
        await c.queen.nothing(queue);
    });
});
