// An error that an operator's trigger or constraint raises is a failure of the database, and never a lost precondition.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { forbidNamespace, returnAsRefusal } from '../../lib/internals/rollbacks.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const put = (ns) => ({ op: 'put', ns, key: 'k', value: 1, forever: true });

describe('errors that are not Queen\'s own', () => {
    const c = useQueen();

    async function transactionFails(body, error) {
        const { status, json, text } = await c.queen.post('/api/v1/transaction', body);
        assert.deepEqual([status, json?.success, json?.reason, json?.failedIndex], [200, false, 'db_error', undefined], text);
        assert.match(json.error, error);
    }

    it('a trigger refuses a push of a transaction', async (t) => {
        const partition = unique();
        t.after(await beforeWrites(c.instance, [WRITES.partition(partition)], "raise check_violation using message = 'not here'"));
        await transactionFails({ operations: [{ type: 'push', queue: unique(), partition, payload: 1 }] }, /not here/);
    });

    it('a transaction is rolled back with a code that the worker does not list', async (t) => {
        const ns = unique();
        t.after(await returnAsRefusal(c.instance, 'raise_exception'));
        t.after(await beforeWrites(c.instance, [WRITES.key(ns)], "raise 'not here'"));
        await transactionFails({ kv: [put(ns)] }, /not here/);
    });

    it('a constraint refuses a key of a transaction', async (t) => {
        const ns = unique();
        t.after(await forbidNamespace(c.instance, ns));
        await transactionFails({ kv: [put(ns)] }, /violates check constraint/);
    });

    it('a constraint refuses a key of the key/value routes', async (t) => {
        const ns = unique();
        t.after(await forbidNamespace(c.instance, ns));
        for (const operations of [[put(ns)], [put(ns), { ...put(ns), key: 'other' }]]) {
            const { status, json, text } = await c.queen.post('/api/v1/kv', operations);
            assert.deepEqual([status, json?.reason], [500, '23514'], text);
        }
    });
});
