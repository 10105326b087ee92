// How reading queues show in the queue's page, why, the attention list, the groups and the metrics.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { expireAll } from '../../lib/expiry.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { ageReaders, crashKeepers, freezeKeeper, stopCopying } from '../../lib/internals/reader_silence.mjs';
import { ageMessages, damageSegments } from '../../lib/internals/segments.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { Queen, TIME, unique, until, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, drain, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const UP_TO_DATE = { oldestUnconsumedAt: null, lag: 0, duplicates: 0, obstacle: null, obstacleDetail: null };

describe('the reports on reading queues', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    const queue = (options) => newQueue(c.queen, options);
    const push = (source, ...events) => pushEvents(c.queen, source, events);
    async function api(path, options) {
        const answer = await c.queen.get(`/api/v1/${path}`, options);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }
    const why = (name) => api(`resources/queues/${name}/why`);
    const finding = async (name, state) => (await why(name)).findings.find((found) => found.state === state);
    const attention = async (source) => (await api('resources/attention?limit=1000')).findings.filter((found) => found.queue === source);
    const states = (entries) => entries.map(({ state }) => state);
    const groupPath = (source, reader) => `consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}`;
    const pause = (source, reader) => c.queen.post(`/api/v1/${groupPath(source, reader)}/pause`, {});
    const ctl = async (...args) => (await finish(c, args)).out;
    const scraped = (line) => until(async () => (await c.queen.get('/metrics/prometheus')).text.split('\n').includes(line), line);

    async function pair(sourceOptions, readerOptions) {
        const source = await queue(sourceOptions);
        return [source, await queue({ from: source, ...readerOptions })];
    }

    /* Waits until the reader has the obstacle, which the source and the page must show too. */
    async function behind(source, reader, obstacle) {
        const look = (name) => until(async () => {
            const found = await finding(name, 'reader_behind');
            return found?.obstacle === obstacle && found;
        }, `the obstacle ${obstacle} on ${name}`);
        const found = await look(reader);
        assert.deepEqual([found.reader, found.source, found.groups], [reader, source, [placeOf(reader)]]);
        await look(source);
        await until(async () => (await api(`resources/queues/${reader}`)).route.from[0].obstacle === obstacle, 'the page');
        return found;
    }

    async function assertStuck(source, reader, obstacle) {
        await ageMessages(c.instance, source, '10 minutes');
        const listed = await until(async () => {
            const found = await attention(source);
            return states(found).includes('reader_stuck') && found;
        }, 'the attention list');
        assert.deepEqual(listed.map((found) => [found.state, found.reader, found.obstacle]), [['reader_stuck', reader, obstacle]]);
    }

    /* Runs the command that queenctl why prints after `lead`. */
    async function follow(name, lead, more = '') {
        const [, command] = (await ctl('why', name)).match(new RegExp(`^  ${lead} (queenctl .*)$`, 'm'));
        await finish(c, ['-c', `${command} ${more}`], { program: 'bash' });
    }

    it('give a reader its sources and a source its readers, and any other queue nothing', async () => {
        const [first, second, plain] = [await queue(), await queue(), await queue()];
        const middle = await queue({ from: [{ queue: second, where: 'data.a = 1' }, first], where: 'data.b = 2', partitionBy: 'same' });
        const last = await queue({ from: middle });
        await pause(first, middle);
        await push(first, ['1'], ['2', {}, 'other']);
        for (const route of ['resources', 'status']) {
            const page = (name) => api(`${route}/queues/${name}`);
            const [{ oldestUnconsumedAt }] = (await page(first)).route.readers;
            assert.match(oldestUnconsumedAt, TIME);
            const paused = { ...UP_TO_DATE, where: 'data.b = 2', oldestUnconsumedAt, lag: 2, obstacle: 'group_paused' };
            assert.deepEqual((await page(first)).route, { readers: [{ queue: middle, ...paused }], holders: [] });
            assert.deepEqual((await page(middle)).route, {
                holders: [],
                from: [{ queue: second, where: 'data.a = 1', ...UP_TO_DATE }, { queue: first, ...paused }],
                partitionBy: 'same',
                readers: [{ queue: last, where: null, ...UP_TO_DATE }],
            });
            assert.equal('route' in await page(plain), false);
        }
    });

    it('say what an empty reader reads', async () => {
        const [source, reader] = await pair({}, { where: "data.total = '100%s'" });
        await push(source, ['1', { total: 100 }]);
        await caughtUp(c.queen, source, reader);
        const out = await ctl('why', reader);
        assert.ok(out.includes(`This queue reads "${source}" where data.total = '100%s', and has reached the end.`), out);
        assert.ok(out.includes(`queenctl tail ${source}`), out);
        assert.deepEqual((await why(source)).findings, []);
        await push(source, ['2', { total: '100%s' }]);
        await caughtUp(c.queen, source, reader);
        assert.deepEqual((await why(reader)).findings, []);
    });

    it('show a full reader, until its consumers make room', async () => {
        const [source, reader] = await pair({}, { maxSize: 1 });
        await push(source, ['1'], ['2'], ['3']);
        const found = await behind(source, reader, 'full');
        assert.match(found.explanation, /is 2 messages behind .* maxSize/);
        await assertStuck(source, reader, 'full');
        await c.queen.configure(reader, { from: null }); // it still has to read the backlog
        await assertStuck(source, reader, 'full');
        await c.queen.configure(reader, { from: source, maxSize: 10 });
        await caughtUp(c.queen, source, reader);
        assert.equal(await finding(reader, 'reader_behind'), undefined);
        assert.deepEqual(await attention(source), []);
    });

    it('give the seek that gets past a damaged segment', async () => {
        const source = await queue(), partition = 'it\'s "odd"; partition "x"';
        await push(source, ['1', {}, partition]);
        await push(source, ['2', {}, partition], ['3', {}, partition], ['4', {}, partition]);
        await push(source, ['5', {}, partition]);
        await damageSegments(c.instance, source, [1]);
        const reader = await queue({ from: source, start: 'all' });
        assert.deepEqual((await behind(source, reader, 'unreadable')).seek, { partition, offset: 4, skipped: 3 });
        await assertStuck(source, reader, 'unreadable');
        assert.doesNotMatch(await ctl('why', source), /dlq add|maxDeliveries|a consumer is running|Start or add/);
        await follow(reader, 'To get past it:', '--yes');
        assert.deepEqual((await copies(c.queen, reader, source)).map((copy) => copy.transactionId), ['1', '5']);
    });

    it('show the error of a failed write', async () => {
        const [source, reader] = await pair();
        const undo = await beforeWrites(c.instance, [WRITES.segmentOfSeveral(reader)], "raise exception 'no room for %%s'");
        await push(source, ['1']);
        await caughtUp(c.queen, source, reader);
        await push(source, ['2'], ['3']);
        assert.match((await behind(source, reader, 'write_failed')).explanation, /no room for %s/);
        await assertStuck(source, reader, 'write_failed');
        await undo();
        await caughtUp(c.queen, source, reader);
    });

    it('show that a host lacks the key', async () => {
        const env = { QUEEN_DATABASE_URL: `host=${c.instance.runDir}/postgres user=queen dbname=queen`, QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) };
        const keyed = new Queen(await startInstance({ workers: 1, env }));
        try {
            const source = await newQueue(keyed, { encryptionEnabled: true });
            await keyed.push(source, ['1']);
            keyed.close();
            await keyed.instance.down();
            const reader = await queue({ from: source, start: 'all' });
            assert.match((await behind(source, reader, 'no_key')).remedy, /QUEEN_ENCRYPTION_KEY/);
            await assertStuck(source, reader, 'no_key');
            await keyed.instance.up();
            await caughtUp(c.queen, source, reader);
        } finally {
            await keyed.instance.stop();
        }
    });

    it('give the command that ends a pause of the source or of the group', async () => {
        for (const obstacle of ['source_paused', 'group_paused']) {
            const [source, reader] = await pair({ paused: obstacle === 'source_paused' });
            if (obstacle === 'group_paused') await pause(source, reader);
            await push(source, ['1']);
            await behind(source, reader, obstacle);
            await ageMessages(c.instance, source, '10 minutes');
            assert.deepEqual(states(await attention(source)), [obstacle.replace('source_', '')]);
            await follow(reader, 'To continue:');
            await caughtUp(c.queen, source, reader);
        }
    });

    for (const [obstacle, limit, lifted] of [
        ['rate_limit', { rateLimit: { messages: 1, perSeconds: 3600 } }, { rateLimit: null }],
        ['delayed', { delayedProcessing: 3600 }, { delayedProcessing: 0 }],
        ['window_buffer', { windowBuffer: 3600 }, { windowBuffer: 0 }],
    ]) {
        it(`name the source's ${Object.keys(limit)}`, async () => {
            const [source, reader] = await pair(limit);
            await push(source, ['1'], ['2']);
            assert.ok((await behind(source, reader, obstacle)).remedy.includes(`${Object.keys(limit)} of "${source}"`));
            await c.queen.configure(source, lifted);
            await caughtUp(c.queen, source, reader);
        });
    }

    it('name push maintenance, and not pop maintenance', async () => {
        const maintain = (route, enabled) => c.queen.post(`/api/v1/system/${route}`, { enabled });
        const source = await queue();
        await push(source, ['1']);
        await maintain('maintenance', true);
        await maintain('maintenance/pop', true);
        try {
            const reader = await queue({ from: source, start: 'all' });
            await behind(source, reader, 'push_maintenance');
            assert.deepEqual(states((await why(source)).partitions), ['awaiting_copy']);
            await maintain('maintenance', false);
            await caughtUp(c.queen, source, reader);
        } finally {
            await maintain('maintenance', false);
            await maintain('maintenance/pop', false);
        }
    });

    it('say that nothing is copying, and blame no consumer', async () => {
        const undo = await stopCopying(c.instance);
        try {
            for (const crashes of [false, true]) {
                const [source, reader] = await pair();
                await push(source, ['1'], ['2']);
                if (crashes) await crashKeepers(c.instance, source, placeOf(reader));
                await ageMessages(c.instance, source, '3 hours');
                await ageReaders(c.instance, source, '3 hours');
                assert.match((await behind(source, reader, 'not_copying')).remedy, /queenctl doctor/);
                await assertStuck(source, reader, 'not_copying');
                const { groups, partitions } = await why(source);
                assert.deepEqual(groups.map((group) => [group.reader, group.idle]), [[reader, false]]);
                assert.deepEqual(partitions.map((entry) => [entry.state, entry.reader, entry.suspects]), [['awaiting_copy', reader, null]]);
                assert.doesNotMatch(await ctl('why', source), /unsubscribe|dlq add|maxDeliveries|suspect|Start/);
            }
        } finally {
            await undo();
        }
    });

    it('do not call a reader stuck that has just begun with old messages', async () => {
        const undo = await stopCopying(c.instance);
        try {
            const source = await queue();
            await push(source, ['1']);
            await ageMessages(c.instance, source, '1 hour');
            const reader = await queue({ from: source, start: 'all' });
            await ageReaders(c.instance, source, '-1 hour'); // so that a slow run does not age it
            assert.match((await behind(source, reader, null)).explanation, /catching up/);
            assert.equal(states(await attention(source)).includes('reader_stuck'), false);
        } finally {
            await undo();
        }
    });

    it("do not count a reader's lag as filling its source", async () => {
        const [source, reader] = await pair({ maxSize: 2 });
        await pause(source, reader);
        await push(source, ['1'], ['2']);
        await drain(c.queen, source);
        assert.deepEqual(states(await attention(source)), ['group_paused']);
        await push(source, ['3'], ['4']);
        const { full, heldBackBy } = await why(source);
        assert.deepEqual([full, heldBackBy], [true, '__QUEUE_MODE__']);
        assert.deepEqual(states(await attention(source)), ['full', 'group_paused']);
    });

    it('still list a full queue that has neither readers nor groups', async () => {
        const plain = await queue({ maxSize: 2 });
        await push(plain, ['1'], ['2']);
        assert.deepEqual(states(await attention(plain)), ['full']);
    });

    it('warn that a seek back repeats copies', async () => {
        const [source, reader] = await pair({}, { where: 'data.to exists' });
        await push(source, ['1']);
        await caughtUp(c.queen, source, reader);
        for (const state of ['reader_no_match', 'reader_empty']) assert.match((await finding(reader, state)).remedy, /seek .* copies the other matches again/);
    });

    it('tell both queues of messages that expired before the reader came', async () => {
        const [source, reader] = await pair({ maxWaitTimeSeconds: 3600 });
        await pause(source, reader);
        await push(source, ['1'], ['2']);
        await expireAll(c.instance, source);
        for (const name of [source, reader]) {
            const found = (await why(name)).findings.filter(({ state }) => state === 'expired_unread');
            assert.deepEqual(found.map((loss) => [loss.reader, loss.count]), [[reader, 2]]);
            assert.doesNotMatch(found[0].remedy, /consumers/);
        }
    });

    it('count the duplicates that dedupBy asks for, which are no finding', async () => {
        const [source, reader] = await pair({}, { partitionBy: 'data.user', dedupBy: 'transactionId' });
        await push(source, ['1', { user: 'u' }, 'a'], ['1', { user: 'u' }, 'b'], ['2', {}], ['3', { user: true }]);
        await caughtUp(c.queen, source, reader);
        for (const name of [source, reader]) {
            assert.deepEqual((await why(name)).findings.map(({ state, count }) => [state, count]), []);
        }
        assert.deepEqual((await api(`resources/queues/${reader}`)).route.from, [{ queue: source, where: null, ...UP_TO_DATE, duplicates: 1 }]);
        await scraped(`queen_reader_duplicate_messages_total{queue="${reader}",source="${source}"} 1`);

        await drain(c.queen, reader);
        await c.queen.configure(reader, { partitionBy: 'same', dedupWindowSeconds: 0 });
        await ctl('seek', source, '--group', placeOf(reader), '--to', 'start', '--yes');
        assert.equal((await copies(c.queen, reader, source)).length, 4, 'the remedies bring all messages');
    });

    it("keep a tenant's names plain, and escape them in the metrics", async () => {
        const tenant = randomUUID(), as = { headers: { 'x-queen-tenant': tenant } };
        const source = 'or"ders', reader = 'b\\ig';
        await c.queen.post('/api/v1/configure', { queue: source }, as);
        await c.queen.post('/api/v1/configure', { queue: reader, options: { from: source, where: 'data.user exists' } }, as);
        await c.queen.post('/api/v1/push', { items: [{ queue: source, payload: {} }] }, as);
        await scraped(`queen_reader_judged_messages_total{queue="b\\\\ig",tenant="${tenant}",source="or\\"ders"} 1`);
        const path = `resources/queues/${encodeURIComponent(source)}`;
        assert.deepEqual((await api(path, as)).route.readers, [{ queue: reader, where: 'data.user exists', ...UP_TO_DATE }]);
        const { groups } = await api(`${path}/why`, as), { findings } = await api(`resources/queues/${encodeURIComponent(reader)}/why`, as);
        assert.deepEqual([findings[0].reader, findings[0].source, findings[0].groups, groups[0].reader], [reader, source, [placeOf(reader)], reader]);
    });

    it('name the reader wherever its group is listed, and give its lag as that of the group', async () => {
        const undo = await stopCopying(c.instance);
        try {
            const [source, reader] = await pair();
            await push(source, ['1']);
            const { partitionId } = (await c.queen.pop(source, { consumerGroup: 'billing', subscriptionMode: 'all' })).json.messages[0];
            await ageMessages(c.instance, source, '1 minute');
            const readers = (groups) => groups.map((group) => group.reader).sort();
            assert.deepEqual(readers(await api(`consumer-groups?queue=${source}`)), [reader, undefined]);
            assert.deepEqual(readers((await api(`messages/${partitionId}/1`)).consumerGroups), [reader, undefined]);
            assert.deepEqual(readers((await api('consumer-groups/lagging?minLagSeconds=1')).filter((row) => row.queue_name === source)), [reader, undefined]);
            await freezeKeeper(c.instance, source, placeOf(reader));
            assert.deepEqual(readers((await api(`resources/queues/${source}/leases`)).leases), [reader, undefined]);
            assert.equal((await api(groupPath(source, reader))).reader, reader);
            assert.equal((await api(`consumer-groups/${encodeURIComponent(placeOf(reader))}`))[source].reader, reader);
            assert.match(await ctl('lag', source), new RegExp(`${placeOf(reader)} .* reader ${reader}$`, 'm'));
            const refused = await finish(c, ['unsubscribe', source, '--group', placeOf(reader), '--dry-run'], { code: 1 });
            assert.match(refused.err, /belongs to the reading queue/);
            await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated > 0, 'a measurement');
            await scraped(`queen_group_pending_messages{queue="${source}",group="${placeOf(reader)}"} 1`);
        } finally {
            await undo();
        }
    });

    it('give the whole name of a reader whose group has a cut one', async () => {
        const source = await queue(), reader = unique().padEnd(500, 'x');
        await c.queen.configure(reader, { from: source });
        await push(source, ['1']);
        assert.equal((await api(`consumer-groups?queue=${source}`))[0].reader, reader);
    });
});

describe('the reports on reading queues, for a token with a queues claim', () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_ALGORITHM: 'HS256', JWT_SECRET: SECRET } });
    const as = async (queues) => bearer(await sign({ role: 'admin', queues }));
    const api = async (path, queues) => (await c.queen.get(`/api/v1/resources/${path}`, await as(queues))).json;

    it("hide the condition of another's reader, and the partitions of another's source", async () => {
        await c.queen.post('/api/v1/push', { items: [{ queue: 'orders', partition: 'secret', payload: {} }] }, await as());
        await damageSegments(c.instance, 'orders');
        await c.queen.post('/api/v1/configure', { queue: 'big', options: { from: 'orders', where: 'data.hidden = 1', start: 'all' } }, await as());
        await until(async () => (await api('queues/big')).route.from[0].obstacleDetail?.includes('secret'), 'the obstacle');
        for (const path of ['queues/big', 'queues/big/why']) {
            const text = JSON.stringify(await api(path, ['big']));
            assert.match(text, /unreadable/);
            assert.doesNotMatch(text, /secret/);
        }
        for (const path of ['queues/orders', 'queues/orders/why']) assert.doesNotMatch(JSON.stringify(await api(path, ['orders'])), /hidden/);
    });
});
