// On one host, nothing that is sent after a `buffered` answer overtakes the spooled message.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { checkout, run, signal, startInstance } from '../../lib/instance.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';

describe('order behind the spool', { timeout: 180000 }, () => {
    let instance, queen;
    before(async () => {
        instance = await startInstance({ env: { QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
    });

    const maintenance = async (enabled) => assert.equal((await queen.post('/api/v1/system/maintenance', { enabled })).status, 200);
    const postgres = (command) => run(path.join(checkout, 'deploy/private-postgres.sh'), [command, instance.runDir], { env: instance.env });
    const push = async (queue, payload) => (await queen.pushItems([{ queue, payload }])).json[0].status;

    async function delivered(queue, count) {
        const payloads = [];
        await until(async () => {
            const answer = await queen.pop(queue, { batch: 1000, partitions: 1000, autoAck: true });
            if (answer.status === 200) payloads.push(...answer.json.messages.map((message) => message.data));
            return payloads.length >= count;
        }, `${count} messages arrive`);
        return payloads;
    }

    async function withoutKeeper(work) {
        const { keeper } = instance.pids();
        signal(keeper, 'SIGSTOP');
        try {
            await work();
        } finally {
            signal(keeper, 'SIGCONT');
        }
    }

    it('pushes, transactions and stream cycles follow it after maintenance; other partitions go on', async () => {
        const queues = ['by-push', 'by-transaction', 'by-cycle'];
        await queen.push('source', ['s']);
        const { partitionId } = await queen.take('source', ['s']);
        const stream = await queen.post('/streams/v1/queries', { name: 's', source_queue: 'source', config_hash: 'h' });
        const waiting = [];
        await withoutKeeper(async () => {
            await maintenance(true);
            for (const queue of queues) assert.equal(await push(queue, 1), 'buffered');
            await maintenance(false);
            waiting.push(
                queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue: 'by-transaction', payload: 2 }] }),
                queen.post('/streams/v1/cycle', {
                    query_id: stream.json.query_id, partition_id: partitionId, consumer_group: 'g',
                    push_items: [{ queue: 'by-cycle', payload: 2 }],
                }));
            assert.equal(await push('unrelated', 1), 'queued');
            assert.equal(await push('by-push', 2), 'buffered');
        });
        for (const answer of await Promise.all(waiting)) assert.equal(answer.json.success, true, answer.text);
        for (const queue of queues) assert.deepEqual(await delivered(queue, 2), [1, 2], queue);
    });

    it('steady producers keep their order through an outage, and the spool empties under their load', async () => {
        const queue = unique();
        const producers = Array.from({ length: 4 }, (_, id) => ({ id, sent: 0, accepted: [], status: '' }));
        const allReport = (status) => until(() => producers.every((producer) => producer.status === status), `every push is ${status}`);
        let running = true;
        await postgres('stop');
        const load = producers.map(async (producer) => {
            while (running) {
                const n = producer.sent++;
                producer.status = await push(queue, { id: producer.id, n });
                producer.accepted.push(n);
            }
        });
        try {
            await allReport('buffered');
            await queen.pushItems([1, 2, 3].map((n) => ({ queue: 'several-segments', payload: { n, text: 'x'.repeat(1 << 20) } })));
            await postgres('start');
            await allReport('queued');
            await until(async () => (await queen.get('/api/v1/system/maintenance')).json.bufferedMessages === 0, 'the spool is empty');
        } finally {
            running = false;
            await Promise.all(load);
        }
        assert.deepEqual((await delivered('several-segments', 3)).map((p) => p.n), [1, 2, 3]);
        const payloads = await delivered(queue, producers.reduce((sum, producer) => sum + producer.sent, 0));
        for (const { id, accepted } of producers) assert.deepEqual(payloads.filter((p) => p.id === id).map((p) => p.n), accepted);
    });

    it('jobs keep their order, whether they were spooled as jobs or for Default', async () => {
        const scopes = { mixed: ['message', 'partition', 'message'], late: ['partition'] };
        await withoutKeeper(async () => {
            await maintenance(true);
            for (const [queue, list] of Object.entries(scopes)) {
                for (const [n, leaseScope] of list.entries()) {
                    await queen.configure(queue, { leaseScope });
                    assert.equal(await push(queue, n), 'buffered');
                }
            }
            await maintenance(false);
            await queen.configure('late', { leaseScope: 'message' });
            assert.equal(await push('late', 1), 'buffered');
        });
        assert.deepEqual([await delivered('mixed', 3), await delivered('late', 2)], [[0, 1, 2], [0, 1]]);
    });

    it('pushes follow a spool that was written before a restart', async () => {
        const queue = unique();
        await maintenance(true);
        assert.equal(await push(queue, 1), 'buffered');
        await instance.down();
        await instance.up();
        await withoutKeeper(async () => {
            await maintenance(false);
            assert.equal(await push(queue, 2), 'buffered');
        });
        assert.deepEqual(await delivered(queue, 2), [1, 2]);
    });
});
