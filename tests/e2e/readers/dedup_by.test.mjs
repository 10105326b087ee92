// Messages that share a transactionId, and the option dedupBy.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

const ORDERS = Array.from({ length: 20 }, (_, order) => ['created', 'paid'].map((id) => [id, { order, to: 'all' }, `order-${order}`])).flat();

describe('a reader of messages that share an id', () => {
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
            const readers = [undefined, 'transactionId', 'message'].map((dedupBy) => queue({ from: source, ...options, dedupBy }));
            const [plain, merging, reader] = await Promise.all(readers);
            await pushEvents(c.queen, source, ORDERS);
            assert.deepEqual(ids(await copies(c.queen, merging, source)), ['created', 'paid']);
            const originals = await drain(c.queen, source), received = await copies(c.queen, plain, source);
            assert.deepEqual(ids(await copies(c.queen, reader, source)), extended(originals));
            const owners = new Set(received.filter((copy) => !copy.transactionId.includes('~')).map((copy) => copy.id));
            assert.deepEqual(ids(received), ['created', 'paid', ...extended(originals.filter(({ id }) => !owners.has(id)))].sort());
            for (const name of [plain, reader]) {
                await seekBack(source, name);
                assert.deepEqual(await copies(c.queen, name, source), []);
            }
        });
    }

    it('keeps apart the repeats of an id in one partition, in one batch and in several', async () => {
        const source = await queue({ dedupWindowSeconds: 0 }), early = await queue({ from: source }), pushed = [];
        for (const n of [1, 2, 3]) {
            pushed.push(...await pushEvents(c.queen, source, [['tick', n]]));
            await caughtUp(c.queen, source, early);
        }
        for (const reader of [early, await queue({ from: source, start: 'all' })]) {
            assert.deepEqual((await copies(c.queen, reader, source)).map((copy) => [copy.transactionId, copy.data]),
                [['tick', 1], [`tick~${pushed[1].message_id}`, 2], [`tick~${pushed[2].message_id}`, 3]]);
        }
    });

    it('extends an id that another source, a push or a delayed push has taken', async () => {
        const [a, b] = [await queue(), await queue()], reader = await queue({ from: [a, b] });
        await c.queen.pushItems([{ queue: reader, transactionId: 'own', payload: 1 }, { queue: reader, transactionId: 'late', payload: 1, delaySeconds: 3600 }]);
        await pushEvents(c.queen, a, [['paid']]);
        await caughtUp(c.queen, a, reader);
        await pushEvents(c.queen, b, [['paid'], ['own'], ['late']]);
        assert.deepEqual(ids(await copies(c.queen, reader, b)), ['own', 'paid', ...extended(await drain(c.queen, b))].sort());
    });

    it('knows a message again that follows another with its id after a seek back', async () => {
        const source = await queue({ dedupWindowSeconds: 0 });
        await pushEvents(c.queen, source, [['tick', 1]]);
        const reader = await queue({ from: source });
        await pushEvents(c.queen, source, [['tick', 2]]);
        await caughtUp(c.queen, source, reader);
        await seekBack(source, reader);
        assert.deepEqual((await copies(c.queen, reader, source)).map((copy) => copy.data), [2, 1]);
    });

    it('copies all when the holders of the ids are too large for one look-up', async () => {
        const source = await queue(), reader = await queue({ from: source }), names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
        for (const id of names) await pushEvents(c.queen, reader, [[id, randomBytes(750000).toString('base64')]]);
        await drain(c.queen, reader);
        await pushEvents(c.queen, source, names.map((id) => [id]));
        assert.deepEqual(ids(await copies(c.queen, reader, source)), extended(await drain(c.queen, source)));
    });

    it('gives one copy to a message that comes by two paths', async () => {
        const source = await queue(), middle = await queue({ from: source }), last = await queue({ from: [source, middle] });
        await pushEvents(c.queen, source, [['1']]);
        await caughtUp(c.queen, source, middle);
        assert.deepEqual(ids(await copies(c.queen, last, source, middle)), ['1']);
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

    it('keeps the option through mode replace and an export, and a file that omits it resets it', async () => {
        const source = await queue(), reader = await queue({ from: source, dedupBy: 'message' });
        await c.queen.configure(reader, {}, { mode: 'replace' });
        const file = (await c.queen.get(`/api/v1/export?queue=${reader}`)).json;
        assert.equal(file.queues[reader].options.dedupBy, 'message');
        assert.deepEqual((await c.queen.post('/api/v1/apply', file)).json.changes, []);
        await c.queen.post('/api/v1/apply', { queues: { [reader]: { options: { from: source } } } });
        assert.equal((await stored(reader)).dedupBy, undefined);
    });

    it('refuses an unknown value, and warns of the option without a source', async () => {
        const send = (options) => c.queen.post('/api/v1/configure', { queue: unique(), options });
        assert.match((await send({ dedupBy: 'email' })).json.error, /dedupBy.*"transactionId" or "message"/);
        assert.match((await send({ dedupBy: 'message' })).headers['queen-warning'], /dedupBy has no effect until from/);
    });
});
