// Paths and conditions that would not mean what their author thinks.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { FilteredGroup, WHERE } from '../../lib/filters.mjs';
import { storeConditionsAndUpgrade, storeReaderOptions } from '../../lib/internals/readers.mjs';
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

    const ODD_STEPS = ['id%2', '‘total’', '“total”', '`total`', 'a+b', 'a/b', 'a*2', 'a|b', '*', '#', '$', '-1', 'n-', 'amount::int', 'order?', 'a×b', 'a–b', '«a»', '＂a＂', '€', '👍', 'to\u200btal'];
    const PLAIN_STEPS = ['größe', '名前', 'ユーザー', 'मूल्य', 'ราคา', 'السعر', 'цена', 'імʼя', 'e\u0301', 'µs', '𠮷', '_id', '$ref', '@type', 'a:b-c', '0'];
    const ODD_IN_JSON = ['items[0]', 'lower()', 'order->id', 'unit price', 'total ', 'x>1']; // the text form cannot parse these

    it('is refused with the way to quote its step, wherever a path is read', async () => {
        for (const step of [...ODD_STEPS, ...ODD_IN_JSON]) {
            const path = `data.a.${step}`;
            for (const where of [[[path, 'exists']], ...ODD_STEPS.includes(step) ? [`data.n > 1 and ${path} = 0`] : []])
                for (const text of [
                    await refused({ where }),
                    await refused({ from: [{ queue: source, where }] }),
                    await refused({ partitionBy: path }),
                    refusal(await c.queen.post('/api/v1/apply', { queues: { [unique()]: { options: { from: source, where } } } })),
                    refusal(await c.queen.pop(source, { consumerGroup: 'g', where: typeof where === 'string' ? where : JSON.stringify(where) })),
                    refusal(await c.queen.post('/api/v1/consumer-groups/g/subscription', { queue: source, where })),
                    refusal(await c.queen.post('/api/v1/feed', { where })),
                ])
                    assert.ok(text.endsWith(`write data.a.'${step}'`), `${step}: ${text}`);
        }
        assert.match(await refused({ where: 'data.to\u200btal exists' }), /U\+200B/);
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

    it('can name such a key in quotes in JSON and in partitionBy too', async () => {
        const from = await newQueue(c.queen), reader = unique();
        const options = { from, where: [["data.'unit price'.net", '>', 1], ['data."a.b"', 'exists']], partitionBy: "data.'o''k/2'" };
        assert.equal((await c.queen.configure(reader, options)).options.where, "data.'unit price'.net > 1 and data.'a.b' exists");
        await pushEvents(c.queen, from, [1, 2].map((net) => [`${net}`, { 'unit price': { net }, 'a.b': 0, "o'k/2": 'x' }]));
        assert.deepEqual(idsByPartition(await copies(c.queen, reader, from)), { x: ['2'] });
    });

    it('still fits if it was stored without quotes at the limit of its length', async () => {
        const from = await newQueue(c.queen), reader = await newQueue(c.queen, { from });
        await storeReaderOptions(c.instance, reader, { where: "data.a/b != '".padEnd(16383, 'x') + "'", partitionBy: "data.'tis" });
        await pushEvents(c.queen, from, [['yes', { 'a/b': '', "'tis": 'x' }], ['no', {}]]);
        assert.deepEqual(idsByPartition(await copies(c.queen, reader, from)), { x: ['yes'] });
    });

    it('gets its quotes in the upgrade, so that pops and exported files still match', async () => {
        const rest = (odd) => `(data.x.${odd}.'a b' in (-1.5e+3, [2.5, 'data.a/b'], 'it''s .a/b \\\\') or not (headers.a.-b = '.%')) and data.headers.${odd} exists`;
        for (const step of [...ODD_STEPS, ...PLAIN_STEPS]) {
            const stored = rest(step), quoted = rest(`'${step}'`), shown = ODD_STEPS.includes(step) ? quoted : stored;
            const { queue } = await FilteredGroup.start(c.queen), reader = await newQueue(c.queen, { from: [{ queue, where: WHERE }, source], where: WHERE });
            if (!/['"]/.test(step)) await storeReaderOptions(c.instance, reader, { where: WHERE, partitionBy: `data.x.${step}` });
            await storeConditionsAndUpgrade(c.instance, [queue, reader], WHERE, stored);
            await new FilteredGroup(c.queen, queue).take([], { where: quoted });
            const { queues } = (await c.queen.get(`/api/v1/export?queue=${reader}`)).json;
            assert.deepEqual([queues[reader].options.from, queues[reader].options.where], [[{ queue, where: shown }, source], shown]);
            assert.deepEqual((await c.queen.post('/api/v1/apply', { queues })).json.changes, [], step);
        }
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
        assert.equal(await configure({ where: PLAIN_STEPS.map((step) => [`data.${step}`, 'exists']), partitionBy: 'data.名前' }), '');
    });
});
