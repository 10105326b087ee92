// What a reading queue has judged and matched, in the queue's page, the metrics and why.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gateClaims } from '../../lib/internals/reader_claims.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { duringClaims, suspendKeeper } from '../../lib/reader_faults.mjs';
import { caughtUp, copies, newQueue, pushEvents } from '../../lib/readers.mjs';
import { finish } from '../ctl/program.mjs';

describe('the counts of a reading queue', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '100' } });
    const queue = (options) => newQueue(c.queen, options);
    const counts = async (name, route = 'resources') => (await c.queen.get(`/api/v1/${route}/queues/${name}`)).json.routeCounts;
    const noMatches = async (name) => (await c.queen.get(`/api/v1/resources/queues/${name}/why`)).json.findings
        .filter(({ state }) => state === 'reader_no_match').map(({ source, count, where }) => [source, count, where]);
    async function feed(source, reader, ...events) {
        await pushEvents(c.queen, source, events);
        await caughtUp(c.queen, source, reader);
    }

    it('include the matches without a copy, and show on both queues and in the metrics', async () => {
        const source = await queue(), reader = await queue({ from: source, where: 'data.n > 0', partitionBy: 'data.to' });
        await feed(source, reader, ['1', { n: 1, to: 'x' }, 'a'], ['1', { n: 1, to: 'x' }, 'b'], ['2', { n: 1 }], ['3', { n: 0 }]);
        await feed(source, reader, ['1', { n: 1, to: 'x' }, 'c'], ['4', { n: 1, to: 'x' }, 'c'], ['5', { n: 1, to: 'y' }]);
        for (const route of ['resources', 'status']) {
            assert.deepEqual(await counts(reader, route), { from: [{ queue: source, judged: 7, matched: 6 }] });
            assert.deepEqual(await counts(source, route), { readers: [{ queue: reader, judged: 7, matched: 6 }] });
        }
        const lines = [['judged', 7], ['matched', 6]].map(([name, count]) => `queen_reader_${name}_messages_total{queue="${reader}",source="${source}"} ${count}\n`);
        await until(async () => {
            const { text } = await c.queen.get('/metrics/prometheus');
            return lines.every((line) => text.includes(line));
        }, 'the metrics');
        assert.equal(await counts(await queue()), undefined);
    });

    it('let why report the source whose condition matches nothing, and restart with that condition', async () => {
        const [a, b] = [await queue(), await queue()], from = (where) => [a, { queue: b, where }];
        const reader = await queue({ from: from('data.n = 1') });
        assert.deepEqual(await noMatches(reader), []);
        await feed(a, reader, ['a']);
        await feed(b, reader, ['1', { n: 1 }]);
        await c.queen.configure(reader, { from: from("data.n = '1%s'") });
        await feed(b, reader, ['2', { n: 1 }], ['3', { n: 1 }]);
        await c.queen.configure(reader, { from: from("data.n = '1%s'"), partitionBy: 'same' });
        assert.deepEqual((await counts(reader)).from, [{ queue: a, judged: 1, matched: 1 }, { queue: b, judged: 2, matched: 0 }]);
        assert.deepEqual(await noMatches(reader), [[b, 2, "data.n = '1%s'"]]);
        assert.match((await finish(c, ['why', reader])).out, /has judged 2 messages of .*none has met the condition data.n = '1%s'\./);
        await feed(b, reader, ['4', { n: '1%s' }]);
        assert.deepEqual(await noMatches(reader), []);
    });

    it('leave out a batch that the previous condition has judged', async () => {
        const source = await queue(), reader = await queue({ from: source });
        await gateClaims(c.instance);
        const resume = await duringClaims(c.instance, { supply: () => pushEvents(c.queen, source, [['1']]), stop: () => suspendKeeper(c.instance) });
        try {
            await c.queen.configure(reader, { where: 'data.absent exists' });
        } finally {
            resume();
        }
        await copies(c.queen, reader, source);
        assert.equal((await counts(reader)).from[0].matched, 0);
    });
});
