// Many consumers with autoAck on one partition: none is told that it is empty, and they take turns.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { times } from '../../lib/load_probe.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ env: { QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } });
const AUTO_ACK = { consumerGroup: 'g', subscriptionMode: 'all', autoAck: true, batch: 1 };

async function backlog(count, kind) {
    const queue = unique();
    await c.queen.configure(queue, { namespace: queue, encryptionEnabled: kind === 'encrypted' });
    await c.queen.push(queue, times(count, String), 'p');
    await c.queen.take(queue, ['0'], AUTO_ACK);
    return queue;
}

for (const [route, pop] of Object.entries({
    'a queue': (queue, more) => c.queen.pop(queue, { ...AUTO_ACK, ...more }),
    'a partition': (queue, more) => c.queen.popPartition(queue, 'p', { ...AUTO_ACK, ...more }),
})) for (const kind of ['plain', 'encrypted']) {
    describe(`pops of ${route} with autoAck, of ${kind} messages`, () => {
        it('each get a message of their own while there is a backlog', async () => {
            const queue = await backlog(200, kind);
            const answers = await Promise.all(times(120, () => pop(queue)));
            assert.deepEqual(answers.map(({ status }) => status), times(120, () => 200));
            const ids = answers.map(({ json }) => Number(json.messages[0].transactionId));
            assert.deepEqual(ids.sort((a, b) => a - b), times(120, (i) => i + 1));
        });

        it('take turns as long polls', async () => {
            const queue = await backlog(200, kind), counts = times(8, () => 0);
            let total = 0;
            await Promise.all(times(8, async (poll) => {
                for (; total < 160; total++, counts[poll]++) assert.equal((await pop(queue, { wait: true, timeout: 60000 })).status, 200);
            }));
            assert.ok(Math.min(...counts) >= 4, `of about 20 each, they got ${counts}`);
        });
    });
}

it('pops of a namespace with autoAck each get an encrypted message while there is a backlog', async () => {
    const query = new URLSearchParams({ ...AUTO_ACK, namespace: await backlog(200, 'encrypted') });
    for (let round = 0; round < 8; round++) {
        const answers = await Promise.all(times(6, () => c.queen.get(`/api/v1/pop?${query}`)));
        assert.deepEqual(answers.map(({ status }) => status), times(6, () => 200));
    }
});
