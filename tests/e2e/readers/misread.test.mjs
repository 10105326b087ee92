// Paths and conditions that keep their literal meaning, but get a warning.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';

describe('a condition that may be misread', () => {
    const c = useQueen();
    const source = unique();
    before(() => c.queen.configure(source));

    function doubts(answer) {
        assert.equal(answer.status, 200, answer.text);
        return answer.rawHeaders.filter((text) => /^(where|partitionBy): /.test(text)).join('\n');
    }
    const configure = async (options) => doubts(await c.queen.post('/api/v1/configure', { queue: unique(), options: { from: source, ...options } }));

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

    it('gets the right spelling of its path, in a list and in partitionBy', async () => {
        for (const [path, meant, reason = /plain key/] of SPELLINGS)
            for (const [option, value] of [['where', [[path, 'exists']]], ['partitionBy', path]]) {
                const warning = await configure({ [option]: value });
                assert.ok(warning.startsWith(option) && warning.endsWith(`you may mean ${meant}`), `${path}: ${warning}`);
                assert.match(warning, reason);
            }
    });

    it('gets it in the text form, for one source, and in a queue file', async () => {
        const where = 'data.n > 1 and data.amount::int > 5';
        assert.match(await configure({ where }), /you may mean data.amount$/);
        assert.match(await configure({ from: [{ queue: source, where }] }), /you may mean data.amount$/);
        const file = { queues: { [unique()]: { options: { from: source, where } } } };
        assert.match(doubts(await c.queen.post('/api/v1/apply', file)), /you may mean data.amount$/);
    });

    it('is told that a header is text', async () => {
        assert.match(await configure({ where: 'headers.priority != 0' }), /headers.priority is text.* you may mean != '0'/);
        assert.match(await configure({ where: [['partition', '!=', 7]] }), /partition is text.* you may mean != '7'/);
        assert.match(await configure({ where: "headers.priority > '5'" }), /headers.priority is text, so > compares bytes/);
    });

    it('does not include ordinary keys and comparisons', async () => {
        const where = "data.items.0.sku = 'a[0]' and data.$ref exists and data.@type exists and data.'unit price' > 1 and data.größe != 0"
            + " and data.a:b-c exists and headers.x.y != '0' and partition >= 'm'";
        assert.equal(await configure({ where, partitionBy: 'headers.x-customer' }), '');
    });
});
