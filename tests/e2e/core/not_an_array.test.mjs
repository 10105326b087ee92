// A body with an object where a list belongs: refused on every route, and the worker goes on.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

const OBJECT = { a: { b: [1] }, c: 2 };
const op = (more) => ({ operations: [more] });

describe('an object where a list belongs', { concurrency: 4 }, () => {
    const c = useQueen();
    for (const [route, body] of [
        ['/api/v1/push', { items: OBJECT }],
        ['/api/v1/ack/batch', { acknowledgments: OBJECT }],
        ['/api/v1/transaction', { operations: OBJECT }],
        ['/api/v1/transaction', op({ type: 'push', items: OBJECT })],
        ['/api/v1/transaction', { kv: OBJECT }],
        ['/api/v1/transaction', { kv: [{ op: 'getMany', ns: 'n', keys: OBJECT }] }],
        ['/api/v1/transaction', { timers: OBJECT }],
        ['/api/v1/transaction', { ...op({ type: 'push', queue: unique(), payload: 1 }), requiredLeases: OBJECT }],
        ['/api/v1/kv', { operations: OBJECT }],
        ['/api/v1/kv', op({ op: 'getMany', ns: 'n', keys: OBJECT })],
        ['/api/v1/timers', { operations: OBJECT }],
        ['/streams/v1/state/get', { query_id: 'x', partition_id: 'y', keys: OBJECT }],
        ['/streams/v1/cycle', { query_id: 'x', partition_id: 'y', state_ops: OBJECT }],
        ['/streams/v1/cycle', { query_id: 'x', partition_id: 'y', push_items: OBJECT }],
    ])
        it(`${route} ${JSON.stringify(body)}`, async () => {
            const answer = await c.queen.post(route, body);
            assert.equal(answer.status, 400, answer.text);
            assert.equal(typeof answer.json.error, 'string', answer.text);
        });
});
