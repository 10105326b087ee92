// The clients' stream runners sort a batch by createdAt and id. Messages that share a createdAt must have ascending ids.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen, UUID_V7 } from '../../lib/queen.mjs';

describe('the order of message ids', () => {
    const c = useQueen();
    const COUNT = 200;
    const items = (queue) => Array.from({ length: COUNT }, (_, n) => ({ queue, payload: n }));
    const writers = {
        'a push': (queue) => c.queen.pushItems(items(queue)),
        'a transaction': (queue) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: items(queue) }] }),
        'pushes from SQL': (queue) => c.instance.psql(`select queen.push('${queue}', 'p', to_jsonb(n)) from generate_series(0, ${COUNT - 1}) n`),
    };

    for (const [name, write] of Object.entries(writers)) {
        it(`sorting the messages of ${name} by id keeps their order`, async () => {
            const queue = unique();
            await write(queue);
            const messages = [];
            while (messages.length < COUNT) {
                const answer = await c.queen.pop(queue, { batch: String(COUNT), autoAck: 'true', wait: 'true', timeout: '20000' });
                assert.equal(answer.status, 200, answer.text);
                messages.push(...answer.json.messages);
            }
            for (const { id } of messages) assert.match(id, UUID_V7);
            messages.sort((a, b) => (a.id < b.id ? -1 : 1));
            assert.deepEqual(messages.map((m) => m.data), items(queue).map((item) => item.payload));
        });
    }
});
