// Requests that have a condition in several partitions: they are stored whole or not at all.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { deleteHashes } from '../../lib/internals/txns.mjs';
import { times } from '../../lib/load_probe.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { sendTogether } from '../../lib/together.mjs';
import { finish, start } from '../ctl/program.mjs';

describe('a transfer', () => {
    const c = useQueen({ workers: 1 });

    const item = (queue, partition, transactionId, expectedOffset) => ({ queue, partition, transactionId, payload: 1, expectedOffset });
    const asPush = (items) => ({ target: '/api/v1/push', body: { items } });
    const asTransaction = (items) => ({ target: '/api/v1/transaction', body: { operations: [{ type: 'push', items }] } });
    const asLinks = (items) => ({ target: '/api/v1/transaction', body: {
        operations: items.map(({ payload, transactionId, ...link }) => ({ type: 'link', ...link, from: { queue: items[0].queue, partition: 'origin', offset: 0 } })) } });
    const stored = (queue) => appendedCount(c.instance, queue);

    function outcome(json) {
        if (json.code === 'offset_conflict') return `${json.partition}: expected ${json.expectedOffset}, next ${json.nextOffset}`;
        if (json.error) return json.reason ?? json.error;
        return (json.results ?? json).every((result) => result.status === 'duplicate' || result.duplicate) ? 'duplicate' : 'stored';
    }

    for (const [name, form] of [['push', asPush], ['transaction', asTransaction], ['transaction of links', asLinks]]) describe(`in a ${name}`, () => {
        const send = async (...items) => outcome((await c.queen.post(form(items).target, form(items).body)).json);

        /* Returns a queue with two messages, of which one is in the account a. */
        async function accounts(options = {}) {
            const queue = unique();
            await c.queen.configure(queue, options);
            await c.queen.pushItems([item(queue, 'origin', 'origin'), item(queue, 'a', 'opened')]);
            return queue;
        }

        for (const [when, options] of [['inside the dedup window', {}], ['without deduplication', { dedupWindowSeconds: 0 }]])
            it(`stores no credit of a rival whose debit has the winner's id, ${when}`, async () => {
                const queue = await accounts(options);
                const debit = item(queue, 'a', 'debit', 1), credit = (account) => item(queue, account, 'credit', 0);
                assert.equal(await send(debit, credit('b')), 'stored');
                if (options.dedupWindowSeconds === 0) await deleteHashes(c.instance, queue);
                assert.equal(await send(debit, credit('c')), 'a: expected 1, next 2');
                assert.equal(await send(credit('c'), debit), 'a: expected 1, next 2');
                assert.equal(await send(debit, item(queue, 'a', 'fee'), credit('c')), 'a: expected 1, next 2');
                assert.equal(await send(debit, credit('b'), credit('c')), 'a: expected 1, next 2');
                assert.match(await send({ ...debit, expectedOffset: 2 - (options.dedupWindowSeconds === 0) }, credit('c')), /^a: .* next 2/);
                assert.equal(await send(debit, credit('b')), 'duplicate');
                assert.equal(await stored(queue), 4);
            });

        it('is a repeat although only one of its queues deduplicates', async () => {
            const [queue, forgetful] = [await accounts(), unique()];
            await c.queen.configure(forgetful, { dedupWindowSeconds: 0 });
            const items = [item(queue, 'a', 'debit', 1), item(forgetful, 'b', 'credit', 0), item(forgetful, 'c', 'fee', 0)];
            assert.equal(await send(...items), 'stored');
            await deleteHashes(c.instance, forgetful);
            assert.equal(await send(...items), 'duplicate');
            assert.equal(await send(...items, item(forgetful, 'd', 'tip', 0)), 'a: expected 1, next 2');
            if (form !== asLinks) // a link has the id of its source
                assert.equal(await send(items[0], item(forgetful, 'b', 'other', 0)), 'b: expected 0, next 1');
            assert.deepEqual([await stored(queue), await stored(forgetful)], [3, 2]);
        });

        it('has one winner among requests that arrive together, and leaves the others alone', async () => {
            const queue = await accounts();
            const rivals = times(4, (n) => form([item(queue, 'a', 'debit', 1), item(queue, `to-${n}`, 'credit', 0)]));
            const others = times(2, (n) => form([item(queue, `x${n}`, 'debit', 0), item(queue, `y${n}`, 'credit', 0)]));
            const outcomes = (await sendTogether(c.instance, [...rivals, ...others])).map(outcome);
            assert.deepEqual(outcomes.slice(0, 4).sort(), [...times(3, () => 'a: expected 1, next 2'), 'stored']);
            assert.deepEqual([outcomes.slice(4), await stored(queue)], [['stored', 'stored'], 8]);
        });
    });

    describe('in queenctl push', () => {
        const layouts = {
            'a body': (items) => JSON.stringify({ items }),
            'a pretty-printed body': (items) => JSON.stringify({ items }, null, 2),
            'an array': (items) => JSON.stringify(items),
            'a pretty-printed array': (items) => JSON.stringify(items, null, 2),
        };
        const push = (queue, input, code, ...more) => finish(c, ['push', queue, '--items', ...more], { input, code });

        for (const [name, write] of Object.entries(layouts))
            it(`is never split as ${name}, but the lines before it are pushed`, async () => {
                const queue = unique();
                const credit = item(queue, 'b', 'credit'), debit = item(queue, 'a', 'debit', 0), stale = { ...debit, expectedOffset: 7 };
                const many = times(2500, (n) => ({ ...item(queue, 'b', `n${n}`), payload: 'x'.repeat(100) }));
                const refused = [[credit, stale], [...many, stale], [credit, { ...debit, partition: 5 }], [credit, { ...debit, queue: 'other' }], [credit, { no: 'payload' }, debit]];
                for (const items of refused) {
                    const { err } = await push(queue, `${JSON.stringify(item(queue, 'line', 'line'))}\n${write(items)}`, 1);
                    assert.match(err, /continue with --from-line [23]\n/);
                    assert.equal(await stored(queue), 1, err);
                }
                const from = name === 'a pretty-printed array' ? ['--from-line', '3'] : ['--from-item', '2'];
                assert.match((await push(queue, write([credit, debit]), 1, ...from)).err, /points into a request with expectedOffset/);
                assert.equal(await stored(queue), 1);
                assert.match((await push(queue, write([...many, debit]), 0)).out, /Pushed 2501,/);
            });

        it('is not split to fit into a full queue', async () => {
            const queue = unique();
            await c.queen.configure(queue, { maxSize: 2 });
            await c.queen.push(queue, ['old'], 'c');
            const items = [item(queue, 'a', 'debit', 0), item(queue, 'b', 'credit', 0)];
            await push(queue, JSON.stringify({ items }), 3, '--max-wait', '1');
            assert.equal(await stored(queue), 1);
        });

        it('says what to do if it is too large for one request', async () => {
            const queue = unique();
            const { err } = await push(queue, JSON.stringify(times(100_001, (expectedOffset) => ({ payload: 1, expectedOffset }))), 1);
            assert.match(err, /never split.*line of its own[^]*more than 100000/);
            assert.equal(await stored(queue), 0);
        });

        it('waits for the end of its array, and is dropped if that never comes', async () => {
            const queue = unique();
            const running = start(c, ['push', queue, '--items']);
            const text = (id, offset) => JSON.stringify(item(queue, 'a', id, offset));
            running.child.stdin.write(`[${text('first', 0)},${text('second')}]\n[${text('third', 2)},`);
            await until(async () => await stored(queue) === 2, 'the first array is pushed');
            running.child.stdin.end();
            assert.match((await running.ended).err, /ends inside the array[^]*continue with --from-line 2\n/);
            assert.equal(await stored(queue), 2);
        });

        it('leaves separate lines independent, also if only some are repeats', async () => {
            const queue = unique();
            const lines = ['a', 'b'].map((account) => JSON.stringify(item(queue, account, 'opened', 0)));
            await push(queue, lines[0], 0);
            assert.match((await push(queue, lines.join('\n'), 0)).out, /Pushed 1, skipped 1/);
        });
    });
});
