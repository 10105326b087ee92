// Making and removing a reading queue: answers, refusals, retention and the reserved group.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { cutMessages, cutTogether } from '../../lib/internals/filters.mjs';
import { ageMessages } from '../../lib/internals/segments.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { copies, groupsOf, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';

// What create() of Queen MQ's libraries sends unasked.
const CLIENT_DEFAULTS = { leaseTime: 300, retryLimit: 3, priority: 0, delayedProcessing: 0, windowBuffer: 0, maxSize: 0, retentionSeconds: 0,
    completedRetentionSeconds: 0, encryptionEnabled: false };

describe('the options of a reading queue', () => {
    const c = useQueen();
    const queue = (options) => newQueue(c.queen, options);
    const send = (name, options, rest) => c.queen.post('/api/v1/configure', { queue: name, options, ...rest });
    const page = (name) => c.queen.get(`/api/v1/resources/queues/${name}`);
    const stored = async (name) => (await page(name)).json.options;
    const groups = (name) => groupsOf(c.queen, name);
    const remove = (name, query = '') => c.queen.request('DELETE', `/api/v1/resources/queues/${name}${query}`);

    function assertRefusal(answer, code, pattern, status = 400) {
        assertError(answer, status, pattern);
        assert.equal(answer.json.code, code, answer.text);
    }

    it('are answered with a route that shows each condition as text', async () => {
        const [a, b, reader] = [await queue(), await queue(), unique()];
        const answer = await send(reader, { from: [a, { queue: b, where: 'DATA.n IN [1,"x"]' }], where: [['headers.kind', '<>', 'it\'s']], partitionBy: 'data.id' });
        assert.deepEqual(answer.json.route, { partitionBy: 'data.id',
            from: [{ queue: a, where: "headers.kind != 'it''s'" }, { queue: b, where: "data.n in (1, 'x')" }] });
        assert.equal(answer.headers['queen-warning'], undefined);
        const again = await c.queen.configure(reader, answer.json.options);
        assert.deepEqual(again.route, answer.json.route);
        assert.deepEqual((await c.queen.configure(reader, { from: null })).route, { from: [] });
        assert.deepEqual(await stored(reader), await stored(a));
        assert.deepEqual([await groups(a), await groups(b)], [[], []]);
    });

    it('may stand at the top level, and add nothing to the answer of another queue', async () => {
        const source = await queue();
        const answer = await c.queen.post('/api/v1/configure', { queue: unique(), from: source, where: [{ field: 'data', op: 'exists' }] });
        assert.deepEqual(answer.json.route, { from: [{ queue: source, where: 'data exists' }] });
        assert.equal((await c.queen.configure(source)).route, undefined);
    });

    it('outlast the create() of a consumer, and mode replace', async () => {
        const source = await queue();
        const reader = await queue({ from: source, where: 'data.n = 1' });
        const { route } = await c.queen.configure(reader, CLIENT_DEFAULTS, { mode: 'replace' });
        assert.deepEqual(route, { from: [{ queue: source, where: 'data.n = 1' }] });
    });

    it('are refused with a code, and nothing is created', async () => {
        const [source, jobs, reader] = [await queue(), await queue({ profile: 'jobs' }), unique()];
        const cases = [
            [{ from: [source, 'missing-source'] }, 'source_not_found', /missing-source/],
            [{ from: jobs }, 'bad_source', /job queue/],
            [{ from: [source, source] }, 'bad_source', /from\[1\].*twice/],
            [{ from: 5 }, 'bad_source', /from.*number/],
            [{ from: '' }, 'bad_source', /empty/],
            [{ from: 'x'.repeat(513) }, 'bad_source', /512/],
            [{ from: [{ where: 'data = 1' }] }, 'bad_source', /from\[0\].*no queue/],
            [{ from: [{ queue: source, Where: 'data = 1' }] }, 'bad_source', /"Where" is unknown/],
            [{ from: reader }, 'route_loop', /itself/],
            [{ from: Array.from({ length: 17 }, (_, i) => `s${i}`) }, 'too_many_sources', /16/],
            [{ from: source, where: 'data.a = 1 xor data.b = 2' }, 'bad_where', /where: at character 12/],
            [{ from: [{ queue: source, where: [['data', '~', 1]] }] }, 'bad_where', /from\[0\]: where: at index 0/],
            [{ from: source, where: 7 }, 'bad_where', /where/],
            [{ where: 'data = 1' }, 'bad_where', /needs from/],
            [{ from: source, partitionBy: 'partition' }, undefined, /partitionBy must be same, data.PATH/],
            [{ from: source, partitionBy: `data${'.a'.repeat(17)}` }, undefined, /16 steps/],
            [{ from: source, start: 'earliest' }, undefined, /start must be "now" or "all"/],
        ];
        for (const [options, code, pattern] of cases) assertRefusal(await send(reader, options), code, pattern);
        assert.equal((await page(reader)).status, 404);
        assert.deepEqual(await groups(source), []);
    });

    it('partitionBy and start are refused in a queue that reads none', async () => {
        for (const options of [{ partitionBy: 'data.id' }, { start: 'all' }]) assertRefusal(await send(unique(), options), undefined, /needs from/);
    });

    it('form no loop at any depth, and no chain of over 8 readers, from whichever end it grows', async () => {
        const chain = [await queue()];
        while (chain.length <= 8) chain.push(await queue({ from: chain.at(-1) }));
        assertRefusal(await send(chain[0], { from: chain[8] }), 'route_loop', /itself/);
        assertRefusal(await send(unique(), { from: chain[8] }), 'route_loop', /9 reading queues, the limit is 8/);
        assertRefusal(await send(chain[0], { from: await queue() }), 'route_loop', /9 reading queues/);
        await c.queen.configure(chain[8], { from: [chain[7], chain[0]] });
    });

    it('allow 64 readers of one source', async () => {
        const source = await queue(), readers = [];
        while (readers.length < 64) readers.push(await queue({ from: source }));
        assertRefusal(await send(unique(), { from: source }), 'too_many_readers', /64/);
        await c.queen.configure(readers[0], { from: source, where: 'data = 1' });
        assert.equal((await remove(readers[0])).status, 200);
        await queue({ from: source });
    });

    it('keep a source from becoming a job queue', async () => {
        const source = await queue();
        await queue({ from: source });
        for (const options of [{ profile: 'jobs' }, { leaseScope: 'message' }]) assertRefusal(await send(source, options), 'bad_source', /cannot be a job queue/);
    });

    it('read in order what is left of the jobs of a former job queue', async () => {
        const source = await queue({ leaseScope: 'message' });
        await pushEvents(c.queen, source, [['1'], ['2']]);
        await c.queen.configure(source, { leaseScope: null });
        const reader = await queue({ from: source, start: 'all', where: "partition = 'Default'" });
        assert.deepEqual((await copies(c.queen, reader, source)).map((copy) => copy.transactionId), ['1', '2']);
    });

    it('do not change in a protected queue', async () => {
        const [source, reader] = [await queue(), await queue({ protected: true })];
        const answer = await send(reader, { from: source });
        assert.match(answer.headers['queen-warning'], /protected.*from/);
        assert.deepEqual([answer.json.route, await groups(source)], [{ from: [] }, []]);
    });

    describe('and retention:', () => {
        const RETENTION = { retentionEnabled: true, retentionSeconds: 900, completedRetentionSeconds: 600, maxWaitTimeSeconds: 1200, retentionKeepLast: 2 };
        const NONE = { retentionEnabled: false, retentionSeconds: 0, completedRetentionSeconds: 0, maxWaitTimeSeconds: 0, retentionKeepLast: undefined };
        const retention = ({ options }) => Object.fromEntries(Object.keys(RETENTION).map((option) => [option, options[option]]));

        it('a new reader takes that of its first source, and keeps it when the call is repeated', async () => {
            const [first, second, reader] = [await queue(RETENTION), await queue(), unique()];
            const options = { ...CLIENT_DEFAULTS, from: [first, second] };
            assert.deepEqual(retention(await c.queen.configure(reader, options)), RETENTION);
            await c.queen.configure(first, { retentionSeconds: 5 });
            assert.deepEqual(retention(await c.queen.configure(reader, options)), RETENTION);
            assert.deepEqual(retention(await c.queen.configure(unique(), { from: [second, first] })), NONE);
        });

        it('a queue that exists takes none', async () => {
            const from = await queue({ ...RETENTION, retentionBytes: 5000 }), pushed = unique();
            await pushEvents(c.queen, pushed, [['own']]);
            for (const [reader, mode, options] of [[pushed, 'merge', {}], [await queue(), 'replace', {}], [await queue(), 'merge', CLIENT_DEFAULTS]]) {
                const { json } = await c.queen.post('/api/v1/configure', { queue: reader, mode, options: { ...options, from } });
                assert.deepEqual([retention(json), json.options.retentionBytes], [NONE, undefined]);
            }
        });

        for (const [step, cut] of [['one partition', (name) => cutMessages(c.instance, name, 'completed')], ['many', (name) => cutTogether(c.instance, name, 'completed_retention')]]) {
            it(`a reader only holds back what completedRetentionSeconds deletes, in a step for ${step}`, async () => {
                const from = await queue(), push = (id) => c.queen.push(from, [id], 'P');
                const left = async () => {
                    await cut(from);
                    return (await c.queen.get(`/api/v1/resources/queues/${from}`)).json.totals.total;
                };
                await push('skipped');
                const reader = await queue({ from });
                await push('copied');
                await copies(c.queen, reader, from);
                await ageMessages(c.instance, from, '1 hour');
                const preview = await c.queen.post('/api/v1/configure', { queue: from, dryRun: true, options: { retentionEnabled: true, completedRetentionSeconds: 60 } });
                assert.deepEqual([await left(), preview.json.deletes], [2, undefined]);

                await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${from}/pause`, {});
                await push('held');
                await c.queen.take(from, ['skipped', 'copied', 'held'], { consumerGroup: 'g', subscriptionMode: 'all', autoAck: true });
                assert.equal(await left(), 1);
            });
        }

        it('a period that the caller itself turns off stays off', async () => {
            const from = await queue(RETENTION);
            for (const [option, value] of [['retentionSeconds', 0], ['maxWaitTimeSeconds', null], ['retentionEnabled', null]]) {
                const reader = await queue({ from });
                assert.deepEqual(retention(await c.queen.configure(reader, { from, [option]: value })), { ...RETENTION, [option]: NONE[option] });
            }
        });

        it('its own choice stays', async () => {
            const from = await queue(RETENTION), reader = unique();
            assert.deepEqual(retention(await c.queen.configure(reader, { from, retentionEnabled: false })), NONE);
            assert.deepEqual(retention(await c.queen.configure(reader, { from })), NONE);
            assert.deepEqual(retention(await c.queen.configure(await queue({ maxWaitTimeSeconds: 7 }), { from })), { ...NONE, maxWaitTimeSeconds: 7 });
            assert.deepEqual(retention(await c.queen.configure(unique(), { from, profile: 'jobs' })),
                { ...NONE, retentionEnabled: true, completedRetentionSeconds: 604800 });
        });
    });

    describe('and deletions:', () => {
        it('a source needs force, and then leaves the options of its readers', async () => {
            const [source, other] = [await queue(), await queue()];
            const only = await queue({ from: source, where: 'data = 1', start: 'all' }), both = await queue({ from: [source, other], where: 'data = 1' });
            await c.queen.pushItems([{ queue: source, payload: 1, delaySeconds: 3600 }]);
            assertRefusal(await remove(source), 'has_readers', /and 1 more.*force=true/, 409);
            assert.equal((await c.queen.get(`/api/v1/timers/${source}`)).json.rows.length, 1);
            const forced = await remove(source, '?force=true');
            assert.deepEqual([forced.json.deleted, forced.headers['queen-warning']], [true, undefined]);
            assert.deepEqual(await stored(only), await stored(other));
            assert.deepEqual((await c.queen.configure(both)).route, { from: [{ queue: other, where: 'data = 1' }] });
        });

        it('a reader takes its group along', async () => {
            const source = await queue();
            const reader = await queue({ from: source });
            assert.deepEqual(await groups(source), [placeOf(reader)]);
            assert.equal((await remove(reader)).status, 200);
            assert.deepEqual(await groups(source), []);
            assert.equal((await remove(source)).status, 200);
        });
    });

    it('reserve the group that holds the place', async () => {
        const source = await queue();
        const reader = await queue({ from: source }), consumerGroup = placeOf(reader), partitionId = randomUUID();
        const ack = { transactionId: 't', partitionId, consumerGroup, status: 'completed' };
        const answers = [
            await c.queen.pop(source, { consumerGroup }),
            await c.queen.popPartition(source, 'p', { consumerGroup }),
            await c.queen.popDiscover({ namespace: 'n', consumerGroup }),
            await c.queen.ack(ack),
            await c.queen.ackBatch([ack], consumerGroup),
            await c.queen.post('/api/v1/transaction', { operations: [{ type: 'ack', ...ack }] }),
            await c.queen.post(`/api/v1/messages/${partitionId}/t/dlq`, { consumerGroup }),
            await c.queen.post('/streams/v1/claim', { query_id: partitionId, consumer_group: consumerGroup, partition_ids: [partitionId] }),
            await c.queen.post('/streams/v1/cycle', { query_id: partitionId, partition_id: partitionId, consumer_group: consumerGroup }),
        ];
        for (const answer of answers) assertError(answer, 400, /reserved for reading queues/);
        const positioned = await c.queen.post('/api/v1/transaction', { positions: [{ queue: source, partition: 'p', consumerGroup, offset: 5 }] });
        assert.equal(positioned.json.success, false);
        assert.match(positioned.json.error, /reserved for reading queues/);
        const group = `/api/v1/consumer-groups/${encodeURIComponent(consumerGroup)}`;
        for (const target of [group, `${group}/queues/${source}`, `${group}?deleteMetadata=false`]) {
            assertError(await c.queen.request('DELETE', target), 409, new RegExp(`reading queue "${reader}"`));
        }
    });
});
