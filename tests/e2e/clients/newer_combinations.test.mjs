// Positions, sinks and failure control together with tenants, encryption and the shared commits.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { assertError, Queen, unique, useQueen } from '../../lib/queen.mjs';

class TenantQueen extends Queen {
    tenant = randomUUID();

    request(method, target, options) {
        return super.request(method, target, { ...options, headers: { ...options?.headers, 'x-queen-tenant': this.tenant } });
    }
}

describe('newer features in combination', { concurrency: 4 }, () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } });
    const expire = (batch) => expireLeases(c.instance, batch);
    const tenant = (t) => {
        const queen = new TenantQueen(c.instance);
        t.after(() => queen.close());
        return queen;
    };

    it("positions and maxSize reach only the tenant's own queue", async (t) => {
        const [own, queue, group] = [tenant(t), unique(), { consumerGroup: 'g' }];
        const move = async () => (await own.post('/api/v1/transaction', { positions: [{ queue, offset: 1, ...group }] })).json;
        await c.queen.push(queue, ['a', 'b']);
        assert.equal((await move()).reason, 'queue_not_found');
        await own.configure(queue, { maxSize: 2 });
        await own.push(queue, ['x', 'y']);
        const full = await own.pushItems([{ queue, payload: 1 }]);
        assertError(full, 429);
        assert.equal(full.json.queue, queue);
        await c.queen.push(queue, ['c']);
        await move();
        await own.take(queue, ['y'], group);
        await c.queen.take(queue, ['a', 'b', 'c'], group);
    });

    it('an encrypted poison message stays whole through maxDeliveries and a bulk replay', async (t) => {
        const [own, queue] = [tenant(t), unique()];
        const sent = { headers: { kind: 'x' }, traceId: randomUUID() };
        await own.configure(queue, { encryptionEnabled: true, maxDeliveries: 1 });
        await own.pushItems([{ queue, transactionId: 'poison', payload: 7, ...sent }]);
        await expire(await own.take(queue, ['poison'], { batch: 1 }));
        await own.nothing(queue, { batch: 1 });
        assert.equal((await own.post('/api/v1/dlq/replay', { queue })).json.replayed, 1);
        const [{ data, headers, traceId }] = (await own.pop(queue)).json.messages;
        assert.deepEqual({ data, headers, traceId }, { data: 7, ...sent });
    });

    it('an ack of part of a batch does not hide the poison behind it', async () => {
        const queue = unique();
        await c.queen.configure(queue, { maxDeliveries: 1 });
        await c.queen.push(queue, ['a', 'poison', 'b']);
        const batch = await c.queen.take(queue, ['a', 'poison', 'b']);
        await batch.ack([['a', 'completed']]);
        await expire(batch);
        await expire(await c.queen.take(queue, ['poison']));
        await c.queen.take(queue, ['b']);
    });

    it('among concurrent transactions, only those that fail a message pause their partition', async () => {
        const queue = unique();
        await c.queen.configure(queue, { retryDelay: 3600000 });
        const acks = [];
        for (let n = 0; n < 8; n++) {
            await c.queen.push(queue, ['a', `b${n}`], `p${n}`);
            const { partitionId, leaseId } = await c.queen.take(queue, ['a'], { batch: 1 });
            acks.push({ type: 'ack', transactionId: 'a', partitionId, leaseId, status: n % 2 ? 'failed' : 'completed' });
        }
        await Promise.all(acks.map((ack) => c.queen.post('/api/v1/transaction', { operations: [ack] })));
        const next = [];
        for (let answer; (answer = await c.queen.pop(queue, { batch: 1 })).status === 200;) next.push(answer.json.messages[0].transactionId);
        assert.deepEqual(next.sort(), ['b0', 'b2', 'b4', 'b6']);
    });
});
