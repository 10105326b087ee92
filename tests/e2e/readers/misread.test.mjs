// Paths and conditions that would not mean what their author thinks.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { storeReaderOptions } from '../../lib/internals/readers.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { copies, idsByPartition, newQueue, pushEvents } from '../../lib/readers.mjs';

describe('a condition that may be misread', () => {
    const c = useQueen();
    const source = unique();
    before(() => c.queen.configure(source));

    function doubts(answer) {
        assert.equal(answer.status, 200, answer.text);
        return answer.rawHeaders.filter((text) => /^(where|partitionBy): /.test(text)).join('\n');
    }
    const configure = async (options) => doubts(await c.queen.post('/api/v1/configure', { queue: unique(), options: { from: source, ...options } }));

    function refusal(answer) {
        assert.equal(answer.status, 400, answer.text);
        return answer.json.error;
    }
    const refused = async (options) => refusal(await c.queen.post('/api/v1/configure', { queue: unique(), options: { from: source, ...options } }));

    const SPELLINGS = [
        ['data.items[0].sku', 'data.items.0.sku'],
        ["data.order['a'][1]", 'data.order.a.1'],
        ['data.items.*.sku', 'data.items.0.sku', /no wildcards/],
        ['data.items[*].sku', 'data.items.0.sku', /no wildcards/],
        ['data.items[].sku', 'data.items.0.sku', /no wildcards/],
        ['data.items[-1]', 'data.items.0', /from the start/],
        ['data.amount::int', 'data.amount', /no casts/],
        ['data.name.lower()', 'data.name', /no functions/],
        ["data.order->'customer'->>'id'", 'data.order.customer.id'],
        ['data.$.total', 'data.total'],
        ['data.order?.total', 'data.order.total'],
        ["data.'total'", 'data.total'],
        ['data.to\u200btal', 'data.total', /invisible character U\+200B/],
        ['data.total ', 'data.total', /invisible character U\+0020/],
    ];

    it('is refused with the right spelling of its path, in a list and in partitionBy', async () => {
        for (const [path, meant, reason = /plain key/] of SPELLINGS)
            for (const [option, value] of [['where', [[path, 'exists']]], ['partitionBy', path]]) {
                const text = await refused({ [option]: value });
                assert.ok(text.startsWith(option) && text.includes(`; write ${meant}`), `${path}: ${text}`);
                assert.match(text, reason);
            }
    });

    it('is refused in the text form, for one source, and in a queue file', async () => {
        const where = 'data.n > 1 and data.amount::int > 5';
        assert.match(await refused({ where }), /write data.amount\b/);
        assert.match(await refused({ from: [{ queue: source, where }] }), /write data.amount\b/);
        const file = { queues: { [unique()]: { options: { from: source, where } } } };
        assert.match(refusal(await c.queen.post('/api/v1/apply', file)), /write data.amount\b/);
    });

    it('is refused if it is empty, and the filter stays', async () => {
        const queue = unique();
        await c.queen.configure(queue, { from: source, where: 'data = 1' });
        for (const where of ['', ' \n'])
            for (const options of [{ from: source, where }, { from: [{ queue: source, where }] }]) {
                assert.match(refusal(await c.queen.post('/api/v1/configure', { queue, options })), /is empty.*null/);
                assert.match(refusal(await c.queen.post('/api/v1/apply', { queues: { [queue]: { options } } })), /is empty.*null/);
            }
        assert.equal((await c.queen.configure(queue, {})).options.where, 'data = 1');
        assert.equal((await c.queen.configure(queue, { where: [] })).options.where, undefined, "Queen MQ's Python library sends this for none");
    });

    it('can name such a key in quotes, which the answer keeps', async () => {
        const where = "data.'items[0]'.'a::b' = 1 and data.'*' exists";
        assert.equal((await c.queen.configure(unique(), { from: source, where })).options.where, where);
    });

    it('keeps its literal meaning if it is stored, also through a change of another option', async () => {
        const from = await newQueue(c.queen), reader = await newQueue(c.queen, { from });
        await storeReaderOptions(c.instance, reader, { where: 'data.n::int = 1 and headers.kind != 0', partitionBy: 'data.to[0]' });
        await c.queen.configure(reader, { leaseTime: 7 });
        await c.queen.pushItems([{ queue: from, transactionId: 'yes', headers: { kind: '0' }, payload: { 'n::int': 1, 'to[0]': 'x' } }]);
        await pushEvents(c.queen, from, [['no', { n: 1 }]]);
        assert.deepEqual(idsByPartition(await copies(c.queen, reader, from)), { x: ['yes'] });
    });

    it('is told that a header is text', async () => {
        assert.match(await refused({ where: 'headers.priority != 0' }), /headers.priority is text.* write != '0'/);
        assert.match(await refused({ where: [['partition', '!=', 7]] }), /partition is text.* write != '7'/);
        assert.match(await configure({ where: "headers.priority > '5'" }), /headers.priority is text, so > compares bytes/);
    });

    it('does not include ordinary keys and comparisons', async () => {
        const where = "data.items.0.sku = 'a[0]' and data.$ref exists and data.@type exists and data.'unit price' > 1 and data.größe != 0"
            + " and data.a:b-c exists and headers.x.y != '0' and partition >= 'm'";
        assert.equal(await configure({ where, partitionBy: 'headers.x-customer' }), '');
    });
});
