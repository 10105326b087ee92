// GET /api/v1/messages/search: criteria, the groups' states, and steps.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deadLetters, upTo } from '../../lib/dead_letters.mjs';
import { ageLetters } from '../../lib/internals/letters.mjs';
import { addPartitions } from '../../lib/internals/partitions.mjs';
import { damageSegments } from '../../lib/internals/segments.mjs';
import { deleteOld, expireLeases, makeOld } from '../../lib/old_queue.mjs';
import { assertError, TIME, unique, useQueen } from '../../lib/queen.mjs';
import { search, searchStep, searchTarget } from '../../lib/search.mjs';

const c = useQueen();
const found = async (parameters) => (await search(c.queen, parameters)).ids;
const all = (consumerGroup, batch = 1) => ({ consumerGroup, subscriptionMode: 'all', batch });

async function push(queue, items) {
    const answer = await c.queen.pushItems(items.map((item) => ({ queue, payload: {}, ...item })));
    assert.equal(answer.status, 201, answer.text);
    return answer.json;
}

describe('criteria', () => {
    it('finds text with any white space around punctuation', async () => {
        const queue = unique();
        const payloads = { compact: '{"order":4711,"to":["Doe, Jo"]}', spaced: '{"order": 4711, "to": ["Doe, Jo"]}',
            pretty: '{\n\t"order" : 4711,\r\n  "to": [\n  "Doe, Jo"\n ]\n}' };
        const items = Object.entries(payloads).map(([id, payload]) => `{"queue":"${queue}","transactionId":"${id}","payload":${payload}}`);
        await c.queen.post('/api/v1/push', `{"items":[${items}]}`);
        for (const text of ['"order":4711', ' "order":  4711, ', ...Object.values(payloads)]) {
            assert.deepEqual((await found({ queue, text })).sort(), ['compact', 'pretty', 'spaced'], text);
        }
        for (const text of ['"order":47 11', '"or der":', 'doejo']) assert.deepEqual(await found({ queue, text }), [], text);
    });

    it('finds a transaction id in every queue, and shows the message', async () => {
        const [queue, other, transactionId] = [unique(), unique(), unique('order')];
        await c.queen.push(queue, ['before', `${transactionId}-longer`], 'p');
        const [pushed] = await push(queue, [{ partition: 'p', transactionId, payload: { order: 4711 }, headers: { kind: 'order' } }]);
        await c.queen.push(other, [transactionId]);
        const { messages: [{ partitionId, createdAt, ...hit }], progress, unreadable } = await search(c.queen, { queue, transactionId });
        assert.deepEqual(hit, {
            queue, partition: 'p', offset: 2, id: pushed.message_id, transactionId, inLog: true, data: { order: 4711 },
            headers: { kind: 'order' }, groups: [], moreGroups: false,
        });
        assert.match(createdAt, TIME);
        assert.equal((await c.queen.get(`/api/v1/messages/${partitionId}/${transactionId}`)).json.id, hit.id);
        assert.deepEqual([progress, unreadable], [{ scanned: 3, total: 3, counting: false }, { encrypted: 0, damaged: 0 }]);
        assert.deepEqual((await search(c.queen, { transactionId })).messages.map((m) => m.queue).sort(), [queue, other].sort());
        assert.deepEqual(await found({ queue: unique(), transactionId }), []);
    });

    it('finds every message with the id, also after its hash is purged', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'twice']);
        await makeOld(c.instance, queue);
        await c.queen.push(queue, ['twice', 'b']);
        assert.deepEqual((await search(c.queen, { queue, transactionId: 'twice' })).messages.map((m) => m.offset), [2, 1]);
    });

    it('finds the replayed copy of a message by the original id', async () => {
        const queue = unique();
        const transactionId = 'order "é"';
        await deadLetters(c.queen, queue, [transactionId, 'other']);
        assert.equal((await c.queen.post('/api/v1/dlq/replay', { queue, onlyFailedGroup: false })).status, 200);
        const places = async () => (await search(c.queen, { queue, transactionId })).messages.map((m) => [m.offset, m.replayOf?.transactionId, m.groups[0].state]);
        const expected = [[2, transactionId, 'pending'], [0, undefined, 'completed']];
        assert.deepEqual(await places(), expected);
        await makeOld(c.instance, queue);
        assert.deepEqual(await places(), expected);
    });

    it('finds text as a person reads it', async () => {
        const queue = unique();
        const payloads = {
            escaped: String.raw`{"name":"Jos\u00e9 \ud83d\ude00"}`, plain: '{"name":"José"}', number: '{"order":4711}',
            quoted: String.raw`"a\/b say \"hi\"\nC:\\u0041"`, repeats: '"aabaabaac"', greek: '"οδος"',
        };
        const items = Object.entries(payloads).map(([id, json]) => `{"queue":"${queue}","transactionId":"${id}","headers":{"h":"hidden"},"payload":${json}}`);
        assert.equal((await c.queen.post('/api/v1/push', `{"items":[${items}]}`)).status, 201);
        for (const [text, ids] of [
            ['José', ['plain', 'escaped']], ['JOSÉ', ['plain', 'escaped']], ['Jose', []], ['é 😀', ['escaped']], ['u00e9', []],
            [String.raw`Jos\u00e9`, ['escaped']], ['4711', ['number']], ['"order":4711', ['number']], ['a/b', ['quoted']],
            ['say "hi"\n', ['quoted']], [String.raw`c:\u0041`, ['quoted']], ['C:A', []], ['aabaac', ['repeats']], ['ΟΔΟΣ', ['greek']],
            ['hidden', []], ['repeats', []], ['%', []],
        ]) assert.deepEqual(await found({ queue, text }), ids, text);
    });

    it('finds a header by name, or by name and value, and combines criteria', async () => {
        const queue = unique();
        await push(queue, [
            { transactionId: 'urn', headers: { ref: 'urn:order:4711', n: 7 }, payload: 'red' },
            { transactionId: 'quoted', headers: { ref: 'é "q"', empty: '' }, payload: 'blue' },
            { transactionId: 'longer', headers: { reference: 'urn' } },
            { transactionId: 'none', payload: { ref: 'urn' } },
        ]);
        for (const [parameters, ids] of [
            [{ header: 'REF' }, ['quoted', 'urn']], [{ header: 'ref:urn:order:4711' }, ['urn']], [{ header: 'ref: é "q"' }, ['quoted']],
            [{ header: 'ref:urn' }, []], [{ header: 'ref:URN:order:4711' }, []], [{ header: 'n:7' }, ['urn']],
            [{ header: 'empty:' }, ['quoted']], [{ header: 'ref:' }, []], [{ header: 'ref', text: 'blue' }, ['quoted']],
            [{ header: 'ref', text: 'blue', transactionId: 'urn' }, []], [{ header: 'n', text: '', transactionId: '' }, ['urn']],
        ]) assert.deepEqual(await found({ queue, ...parameters }), ids, JSON.stringify(parameters));
    });

    it('narrows by partition and time, and finds the last hour of all partitions first', async () => {
        const queue = unique();
        for (const partition of ['a', 'b']) await c.queen.push(queue, [`${partition}-old`], partition);
        await makeOld(c.instance, queue);
        for (const id of ['a-1', 'a-2', 'b-1']) await c.queen.push(queue, [id], id[0]);
        const { ids, messages } = await search(c.queen, { queue, text: '-' });
        assert.deepEqual(ids, ['a-2', 'a-1', 'b-1', 'a-old', 'b-old']);
        const at = messages[1].createdAt;
        assert.deepEqual(await found({ queue, text: '-', partition: 'b' }), ['b-1', 'b-old']);
        assert.deepEqual(await found({ queue, text: '-', from: at }), ['a-2', 'a-1', 'b-1']);
        assert.deepEqual(await found({ queue, text: '-', to: at }), ['a-1', 'a-old', 'b-old']);
        assert.deepEqual((await searchStep(c.queen, { queue, text: '-', to: at, limit: 1 })).progress, { scanned: 1, total: 3, counting: false });
    });

    it('refuses bad input', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        const { next } = await searchStep(c.queen, { queue, text: 't', limit: 1 });
        const changed = `${next.slice(0, 30)}${next[30] === 'A' ? 'B' : 'A'}${next.slice(31)}`;
        for (const [parameters, pattern] of [
            [{ text: undefined }, /transactionId, header or text is required/], [{ text: 'x'.repeat(1025) }, /text has 1025 bytes, the limit is 1024/],
            [{ header: ':v' }, /header must be/], [{ limit: 'many' }, /limit/], [{ from: 'whenever' }, /from/], [{ partition: 'a\0' }, /partition/],
            ...['x', '%', 'AAAA', next.slice(0, -4), changed].map((cursor) => [{ cursor }, /cursor is damaged/]),
            [{ cursor: next, text: 'other' }, /another search/], [{ cursor: next, queue: undefined }, /another search/],
        ]) assertError(await c.queen.get(searchTarget({ queue, text: 't', ...parameters })), 400, pattern);
        assertError(await c.queen.get('/api/v1/messages/search?text=%ff'), 400, /text is not valid UTF-8/);
        const clamped = await c.queen.get(searchTarget({ queue, text: 't', limit: 5000, cursor: next }));
        assert.deepEqual(clamped.json.messages.map((m) => m.transactionId), ['a']);
        assert.match(clamped.headers['queen-warning'], /limit/);
    });
});

describe('states', () => {
    const states = async (queue, transactionId) =>
        Object.fromEntries((await search(c.queen, { queue, transactionId })).messages[0].groups.map((g) => [g.name, g.state]));

    it('shows the state of each group', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b', 'c']);
        await c.queen.take(queue, ['a', 'b'], all('crashed', 2));
        await expireLeases(c.instance, queue);
        await (await c.queen.take(queue, ['a', 'b'], all('done', 2))).complete();
        await (await c.queen.take(queue, ['a', 'b'], all('failing', 2))).ack([['a', 'failed', 'boom']]);
        await (await c.queen.take(queue, ['a'], all('gave-up'))).ack([['a', 'dlq', 'card declined\nstack']]);
        await c.queen.take(queue, ['a', 'b'], { ...all('working', 2), leaseSeconds: 600 });
        await c.queen.nothing(queue, { consumerGroup: 'late', subscriptionMode: 'new' });
        await c.queen.push(queue, ['d']);
        await (await c.queen.take(queue, ['d'], { consumerGroup: 'late' })).complete();

        const a = { crashed: 'pending', done: 'completed', failing: 'retrying', 'gave-up': 'dead_letter', late: 'skipped', working: 'processing' };
        assert.deepEqual(await states(queue, 'a'), a);
        assert.deepEqual(await states(queue, 'b'), { ...a, failing: 'pending', 'gave-up': 'pending' });
        assert.deepEqual(await states(queue, 'd'), { ...Object.fromEntries(Object.keys(a).map((g) => [g, 'pending'])), late: 'completed' });
        const [letter] = (await c.queen.dlq({ queue })).json.messages;
        assert.deepEqual((await search(c.queen, { queue, transactionId: 'a' })).messages[0].groups[0],
            { name: 'gave-up', state: 'dead_letter', dlqId: letter.id, reason: 'card declined' });
    });

    it('tells what a seek or a clear has skipped from what was consumed', async () => {
        const queue = unique();
        const seek = async (group, to) => assert.equal((await c.queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}/seek`, to)).status, 200);
        const consume = async (group, ids) => (await c.queen.take(queue, ids, all(group, ids.length))).complete();
        const skipped = async (group) => (await search(c.queen, { queue, text: 't' })).messages
            .filter((m) => m.groups.find((g) => g.name === group).state === 'skipped').map((m) => m.transactionId).reverse();
        for (const [consumed, passed] of ['ab', 'cd']) {
            await c.queen.push(queue, [consumed, passed]);
            await consume('g', [consumed]);
            await seek('g', { toEnd: true });
        }
        await seek('made-by-seek', { toEnd: true });
        await c.queen.push(queue, ['e']);
        for (const group of ['g', 'made-by-seek']) await consume(group, ['e']);
        assert.deepEqual([await skipped('g'), await skipped('made-by-seek')], [['b', 'd'], ['a', 'b', 'c', 'd']]);

        await seek('g', { timestamp: (await search(c.queen, { queue, transactionId: 'c' })).messages[0].createdAt });
        await consume('g', ['c', 'd', 'e']);
        assert.deepEqual(await skipped('g'), ['b']);
        await c.queen.post('/api/v1/transaction', { positions: [{ queue, consumerGroup: 'g', offset: 0 }] });
        await consume('g', ['a', 'b', 'c', 'd', 'e']);
        assert.deepEqual(await skipped('g'), []);

        await c.queen.push(queue, ['f']);
        await (await c.queen.take(queue, ['f'], all('g'))).ack([['f', 'dlq']]);
        assert.equal((await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`)).status, 200);
        assert.deepEqual(await states(queue, 'f'), { g: 'dead_letter', 'made-by-seek': 'skipped' });
    });

    it('takes a message as completed once a position has passed it', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.post('/api/v1/transaction', { positions: [{ queue, consumerGroup: 'g', offset: 1 }] });
        assert.deepEqual([await states(queue, 'a'), await states(queue, 'b')], [{ g: 'completed' }, { g: 'pending' }]);
    });

    it('agrees with the detail route', async () => {
        const queue = unique();
        await c.queen.push(queue, ['completed', 'dead_letter', 'processing', 'pending']);
        await (await c.queen.take(queue, ['completed'], { batch: 1 })).complete();
        await (await c.queen.take(queue, ['dead_letter'], { batch: 1 })).ack([['dead_letter', 'dlq']]);
        await c.queen.take(queue, ['processing'], { batch: 1, leaseSeconds: 600 });
        const { messages } = await search(c.queen, { queue, text: 't' });
        assert.equal(messages.length, 4);
        for (const { partitionId, transactionId, groups } of messages) {
            const { status } = (await c.queen.get(`/api/v1/messages/${partitionId}/${transactionId}`)).json;
            assert.deepEqual([groups[0].state, status], [transactionId, transactionId]);
        }
    });

    it('finds a dead letter once, before and after retention has removed its message', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a', 'b']);
        await (await c.queen.take(queue, ['a'], all('h'))).ack([['a', 'dlq']]);
        const places = async (parameters) => (await search(c.queen, { queue, ...parameters })).messages.map((m) => [m.transactionId, m.inLog, m.data]);
        assert.deepEqual(await places({ text: 't' }), [['b', true, { t: 'b' }], ['a', true, { t: 'a' }]]);
        await makeOld(c.instance, queue);
        await deleteOld(c, queue);
        assert.deepEqual(await places({ text: 't', limit: 1 }), [['b', false, { t: 'b' }], ['a', false, { t: 'a' }]]);
        assert.deepEqual(await states(queue, 'a'), { g: 'dead_letter', h: 'dead_letter' });
        assert.deepEqual(await states(queue, 'b'), { g: 'dead_letter', h: 'skipped' });
    });

    it('shows 50 groups at most, and those with a dead letter first', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['a']);
        await Promise.all(upTo(52).map((n) => c.queen.take(queue, ['a'], all(`a${n}`), { waitMs: 60000 })));
        const { messages: [hit] } = await search(c.queen, { queue, transactionId: 'a' });
        assert.deepEqual([hit.groups.length, hit.moreGroups, hit.groups[0].name], [50, true, 'g']);
    });
});

describe('steps', () => {
    it('continues inside a segment, and ends while producers keep pushing', async () => {
        const queue = unique();
        for (const partition of ['a', 'b']) await c.queen.push(queue, upTo(3).map((n) => partition + n), partition);
        const between = ({ length }) => Promise.all(['a', 'b', `c${length}`].map((p) => c.queen.push(queue, upTo(3).map((n) => `new${length}-${n}`), p)));
        const { ids, steps } = await search(c.queen, { queue, text: 't', limit: 2 }, { between });
        assert.deepEqual(ids, ['a3', 'a2', 'a1', 'b3', 'b2', 'b1']);
        assert.deepEqual(steps.map((s) => `${s.progress.scanned}/${s.progress.total}`), ['2/6', '4/6', '6/6']);
    });

    it('copes with retention and with the deletion of the queue between steps', async () => {
        const queue = unique();
        await deadLetters(c.queen, queue, ['dead1', 'dead2']);
        await c.queen.push(queue, ['gone', 'seen']);
        await makeOld(c.instance, queue);
        await ageLetters(c.instance, queue, '7 days');
        const parameters = { queue, text: 't', limit: 1 };
        assert.deepEqual((await search(c.queen, parameters, { between: () => deleteOld(c, queue) })).ids, ['seen', 'dead2', 'dead1']);
        assert.deepEqual((await search(c.queen, parameters, { between: () => c.queen.delete(queue) })).ids, ['dead2']);
    });

    it('bounds the unpacked bytes of a step and the size of its answer', async () => {
        const queue = unique();
        const sized = (transactionId, bytes) => ({ transactionId, payload: `${'x'.repeat(bytes)} ${transactionId}` });
        await push(queue, [sized('huge', 5 << 20), ...upTo(24).map((n) => sized(`large${n}`, 250000))]);
        const huge = await search(c.queen, { queue, text: 'huge' });
        assert.deepEqual(huge.steps.map((s) => s.progress.scanned), [17, 24, 25]);
        assert.deepEqual(huge.messages.map((m) => [m.data, m.dataOmitted, m.dataBytes]), [[null, true, (5 << 20) + 7]]);
        assert.deepEqual((await search(c.queen, { queue, text: 'large' })).steps.map((s) => s.messages.length), [9, 9, 6, 0]);
        assert.equal((await search(c.queen, { queue, transactionId: 'large1' })).steps.length, 1, 'hashes spare the unpacking');
    });

    it('goes on counting in a queue of many partitions', async () => {
        const queue = unique();
        await c.queen.push(queue, ['first'], 'a');
        await c.queen.push(queue, ['last'], 'z');
        await addPartitions(c.instance, queue, 10100);
        const { ids, steps } = await search(c.queen, { queue, text: 'last' });
        await c.queen.delete(queue);
        assert.deepEqual(ids, ['last']);
        assert.deepEqual(steps.slice(0, 2).map((s) => s.progress), [{ scanned: 1, total: 1, counting: true }, { scanned: 2, total: 2, counting: false }]);
    });

    it('reports the messages that it cannot read', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a', 'b']);
        await c.queen.push(queue, ['c']);
        await damageSegments(c.instance, queue, [0]);
        const { ids, unreadable } = await search(c.queen, { queue, text: 't' });
        await c.queen.delete(queue);
        assert.deepEqual([ids, unreadable], [['c'], { encrypted: 0, damaged: 2 }]);
    });
});
