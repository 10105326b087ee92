// With the default settings, writes wait through a short stall of the database.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { times } from '../../lib/load_probe.mjs';
import { useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1 });

it('a lock that is held for 3 s refuses no write', async () => {
    await c.queen.configure('limited', { enforce: ['maxSize'], maxSize: 1000 });
    const release = await hold(c.instance, 'lock table queen.log_segments, queen.kv in exclusive mode');
    const loads = {
        limited: times(100, () => c.queen.pushItems([{ queue: 'limited', payload: 1 }])),
        pushes: times(800, () => c.queen.pushItems([{ queue: 'plain', payload: 1 }])),
        transactions: times(250, () => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', queue: 'steps', payload: 1 }] })),
        keys: times(250, (n) => c.queen.post('/api/v1/kv', [{ op: 'put', ns: 'n', key: `k${n}`, value: 1, forever: true }])),
    };
    await c.instance.psql('select pg_sleep(3)').finally(release);
    const refused = {};
    for (const [name, sent] of Object.entries(loads)) refused[name] = (await Promise.all(sent)).filter((answer) => answer.status >= 300).length;
    assert.deepEqual(refused, { limited: 0, pushes: 0, transactions: 0, keys: 0 });
});
