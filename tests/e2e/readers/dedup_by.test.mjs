// The option dedupBy: messages that share a transactionId stay apart.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';
import { finish } from '../ctl/program.mjs';

const ORDERS = Array.from({ length: 20 }, (_, order) => ['created', 'paid'].map((id) => [id, { order, to: 'all' }, `order-${order}`])).flat();

describe('a reader with dedupBy message', () => {
    const c = useQueen({ workers: 1 });
    const queue = (options) => newQueue(c.queen, options);
    const ids = (messages) => messages.map((message) => message.transactionId).sort();
    const extended = (messages) => messages.map(({ transactionId, id }) => `${transactionId}~${id}`).sort();
    const stored = async (name) => (await c.queen.get(`/api/v1/resources/queues/${name}`)).json.options;
    const seekBack = async (source, reader) => assert.equal((await c.queen.post(
        `/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/seek`, { timestamp: '2000-01-01T00:00:00Z' })).status, 200);

    for (const options of [{ profile: 'jobs' }, { profile: 'jobs', spread: 8 }, { partitionBy: 'data.to' }]) {
        it(`gets each message once, also after a seek back, with ${JSON.stringify(options)}`, async () => {
            const source = await queue();
            const merging = await queue({ from: source, ...options }), reader = await queue({ from: source, ...options, dedupBy: 'message' });
            await pushEvents(c.queen, source, ORDERS);
            assert.deepEqual(ids(await copies(c.queen, merging, source)), ['created', 'paid']);
            assert.deepEqual(ids(await copies(c.queen, reader, source)), extended(await drain(c.queen, source)));
            await seekBack(source, reader);
            assert.deepEqual(await copies(c.queen, reader, source), []);
        });
    }

    it('keeps apart the repeats of an id in one partition', async () => {
        const source = await queue({ dedupWindowSeconds: 0 }), reader = await queue({ from: source, dedupBy: 'message' });
        for (const n of [1, 2, 3]) await pushEvents(c.queen, source, [['tick', n]]);
        assert.deepEqual((await copies(c.queen, reader, source)).map((copy) => copy.data), [1, 2, 3]);
    });

    it('adds the suffix once in a chain, so a message that comes by two paths has one copy', async () => {
        const source = await queue(), middle = await queue({ from: source, dedupBy: 'message' });
        const last = await queue({ from: [source, middle], dedupBy: 'message' });
        const [{ message_id: other }] = await pushEvents(c.queen, source, [['first']]);
        await pushEvents(c.queen, source, [[`first~${other}`]]);
        await caughtUp(c.queen, source, middle);
        assert.deepEqual(ids(await copies(c.queen, last, source, middle)), extended(await drain(c.queen, source)));
    });

    it('cuts a long id between two characters, and the copy can be acked', async () => {
        const source = await queue(), middle = await queue({ from: source, dedupBy: 'message' }), last = await queue({ from: middle, dedupBy: 'message' });
        const cases = [['x'.repeat(987), 'x'.repeat(987)], ['x'.repeat(1024), 'x'.repeat(987)], ['😀'.repeat(256), '😀'.repeat(246)], [`abc${'😀'.repeat(255)}`, `abc${'😀'.repeat(246)}`]];
        const pushed = await pushEvents(c.queen, source, cases.map(([id]) => [id]));
        await caughtUp(c.queen, source, middle);
        await caughtUp(c.queen, middle, last);
        const { messages } = (await c.queen.pop(last, { batch: 10 })).json;
        assert.deepEqual(messages.map((copy) => copy.transactionId), cases.map(([, kept], i) => `${kept}~${pushed[i].message_id}`));
        for (const { transactionId, partitionId, leaseId } of messages) {
            assert.equal((await c.queen.ack({ transactionId, partitionId, leaseId, status: 'completed' })).json[0].success, true);
        }
    });

    it('stops the metric of the alert, and a seek back brings what was dropped', async () => {
        const source = await queue(), merging = await queue({ from: source, profile: 'jobs' }), reader = await queue({ from: source, profile: 'jobs', dedupBy: 'message' });
        await pushEvents(c.queen, source, ORDERS);
        await caughtUp(c.queen, source, reader);
        await seekBack(source, reader);
        await caughtUp(c.queen, source, reader);
        assert.equal((await copies(c.queen, merging, source)).length, 2);
        const series = (family, name) => `queen_reader_${family}{queue="${name}",source="${source}"} `;
        const scrape = await until(async () => {
            const { text } = await c.queen.get('/metrics/prometheus');
            return [[reader, 40], [merging, 38]].every(([name, count]) => text.includes(`${series('duplicate_messages_total', name)}${count}\n`)) && text;
        }, 'the counts');
        assert.deepEqual([merging, reader].map((name) => scrape.includes(series('last_duplicate_age_seconds', name))), [true, false]);
        const remedy = async (name) => (await c.queen.get(`/api/v1/resources/queues/${name}/why`)).json.findings.find(({ state }) => state === 'reader_duplicates').remedy;
        assert.match(await remedy(merging), /set dedupBy to message/);
        assert.match(await remedy(reader), /only further copies of the same message/);

        for (let run = 0; run < 2; run++) await finish(c, ['configure', merging, 'dedupBy=message']);
        await seekBack(source, merging);
        assert.equal((await copies(c.queen, merging, source)).length, 40);
    });

    it('keeps the option through mode replace and an export, and a file that omits it is warned', async () => {
        const source = await queue(), reader = await queue({ from: source, dedupBy: 'message' });
        await c.queen.configure(reader, {}, { mode: 'replace' });
        const file = (await c.queen.get(`/api/v1/export?queue=${reader}`)).json;
        assert.equal(file.queues[reader].options.dedupBy, 'message');
        assert.deepEqual((await c.queen.post('/api/v1/apply', file)).json.changes, []);
        const { warnings } = (await c.queen.post('/api/v1/apply', { queues: { [reader]: { options: { from: source } } } })).json;
        assert.match(warnings[0].text, /omits dedupBy/);
        assert.equal((await stored(reader)).dedupBy, undefined);
    });

    it('warns of a foreign value, which releases have ignored, and of the option without a source', async () => {
        const send = (options) => c.queen.post('/api/v1/configure', { queue: unique(), options });
        const foreign = await send({ dedupBy: 'email', leaseTime: 7 });
        assert.deepEqual([foreign.json.options.leaseTime, foreign.json.options.dedupBy], [7, undefined]);
        assert.match(foreign.headers['queen-warning'], /dedupBy was ignored.*"transactionId" or "message"/);
        assert.match((await send({ dedupBy: 'message' })).headers['queen-warning'], /dedupBy has no effect until from/);
    });
});
