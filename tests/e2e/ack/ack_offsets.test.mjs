// An ack's offset, which tells apart messages that share a transaction id.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storedCursor } from '../../lib/internals/cursors.mjs';
import { makeOld } from '../../lib/old_queue.mjs';
import { ERROR_COMMITTED, ERROR_UNRESOLVABLE, unique, useQueen } from '../../lib/queen.mjs';

const NO_LEASE = { leaseId: undefined };
const IGNORED = /offset was ignored/;

const c = useQueen();

/* Each letter is an id. A message's payload is its offset. */
async function make(ids, options = {}) {
    const queue = unique();
    await c.queen.configure(queue, { dedupWindowSeconds: 0, ...options });
    for (const [offset, transactionId] of [...ids].entries()) await c.queen.post('/api/v1/push', { items: [{ queue, partition: 'p', transactionId, payload: offset }] });
    return queue;
}

async function pop(queue, parameters) {
    const answer = await c.queen.pop(queue, parameters);
    return answer.status === 200 ? answer.json.messages : [];
}

const item = ({ transactionId, partitionId, leaseId, offset }, status = 'completed', extra = {}) => ({ transactionId, partitionId, leaseId, offset, status, ...extra });
const offsets = (messages) => messages.map(({ offset }) => offset);
const committed = async ([{ partitionId }]) => (await storedCursor(c.instance, { partitionId })).committed;
const warningOf = (answer) => answer.headers['queen-warning'] ?? '';

async function dead(queue) {
    const { messages } = (await c.queen.get(`/api/v1/dlq?queue=${queue}`)).json;
    return messages.map(({ data, errorMessage }) => [data, errorMessage]).sort();
}

async function plainAck(items) {
    const answer = await c.queen.ackBatch(items);
    return { results: answer.json, warning: warningOf(answer) };
}

async function transact(items, more = []) {
    const answer = await c.queen.post('/api/v1/transaction', { operations: [...items.map((one) => ({ type: 'ack', ...one })), ...more] });
    return { ...answer.json, warning: warningOf(answer) };
}

async function ackWithNext(items) {
    const answer = await c.queen.post('/api/v1/ack/batch', { acknowledgments: items, next: { queues: [{ queue: unique() }] } });
    return { results: answer.json.results, warning: warningOf(answer) };
}

const WAYS = { 'a batch ack': plainAck, 'a transaction': transact, 'an ack with next': ackWithNext };

describe('an ack with an offset', { concurrency: 4 }, () => {
    for (const [way, send] of Object.entries(WAYS)) {
        for (const retryMode of [undefined, 'later']) {
            it(`buries only its own message: ${way}, retryMode ${retryMode}`, async () => {
                const queue = await make('abc', { retryLimit: 0, retryMode });
                const batch = await pop(queue);
                const { results, warning } = await send([item(batch[2], 'failed', { error: 'third' }), item(batch[0]), item(batch[1])]);
                assert.deepEqual([results.map(({ dlq }) => dlq), warning], [[true, false, false], '']);
                assert.deepEqual([await dead(queue), await pop(queue)], [[[2, 'third']], []]);
            });
        }

        it(`keeps the errors of two dead letters apart: ${way}`, async () => {
            const queue = await make('abc', { retryMode: 'later' });
            const batch = await pop(queue);
            const { results } = await send([item(batch[2], 'dlq', { error: 'third' }), item(batch[1]), item(batch[0], 'dlq', { error: 'first' })]);
            assert.deepEqual(results.map(({ dlq }) => dlq), [true, false, true]);
            assert.deepEqual(await dead(queue), [[0, 'first'], [2, 'third']]);
        });

        it(`says which completions come again: ${way}`, async () => {
            const queue = await make('abc', { retryDelay: 0 });
            const batch = await pop(queue);
            const { results } = await send([item(batch[0]), item(batch[1], 'failed'), item(batch[2])]);
            assert.deepEqual(results.map(({ redelivers }) => redelivers), [undefined, undefined, true]);
            assert.deepEqual(offsets(await pop(queue)), [1, 2]);
        });

        for (const [ids, wrong, left] of [['a', [7], []], ['ab', [1, 0], []], ['abc', [1], [1, 2]], ['aba', [7], [1, 2]]]) {
            it(`goes by the id if the offset does not fit: ${way}, ${ids} at ${wrong}`, async () => {
                const batch = await pop(await make(ids));
                const { results, warning } = await send(wrong.map((offset, i) => item(batch[i], 'completed', { offset })));
                assert.ok(results.every(({ success }) => success));
                assert.match(warning, /offset .*was ignored/);
                assert.equal(await committed(batch), ids.length - left.length - 1);
            });
        }

        // The ack registry does not know an ack that passes a message, as it does not know another host's batch.
        for (const wrong of [{ b: 2, c: 1 }, { c: 1, b: 2 }, { b: 1, d: 2, c: 3, e: 4 }]) {
            it(`warns of exchanged offsets in an ack that passes a message: ${way}, ${JSON.stringify(wrong)}`, async () => {
                const batch = await pop(await make('abcde'));
                const { results, warning } = await send(Object.entries(wrong).map(([transactionId, offset]) => ({ ...item(batch[0]), transactionId, offset })));
                assert.ok(results.every(({ success }) => success));
                assert.match(warning, IGNORED);
                assert.equal(await committed(batch), Object.keys(wrong).length);
            });
        }
    }

    for (const [how, extra, aged] of [['leased', {}], ['without the lease', NO_LEASE], ['old', {}, true]]) {
        it(`is not applied to the next message when it is repeated: ${how}`, async () => {
            const queue = await make('aaaa');
            if (aged) await makeOld(c.instance, queue);
            let [message] = await pop(queue);
            for (const offset of [0, 1]) {
                const repeat = item(message, 'completed', extra);
                await c.queen.ack(repeat);
                [message] = await pop(queue);
                const answer = await c.queen.ack(repeat);
                assert.deepEqual([answer.json[0].success, warningOf(answer), await committed([message])], [true, '', offset]);
            }
            assert.equal((await plainAck([item(message, 'dlq', { ...extra, offset: 1 })])).results[0].error, ERROR_COMMITTED);
            assert.deepEqual([await committed([message]), await dead(queue)], [1, []]);
        });
    }

    it('completes no other message under a later lease', async () => {
        const queue = await make('aaa');
        const [first] = await pop(queue, { batch: 1 });
        await plainAck([item(first)]);
        const [second] = await pop(queue, { batch: 1 });
        assert.equal((await plainAck([item(second, 'completed', { offset: 0 })])).results[0].noop, true);
        assert.equal((await plainAck([item(second, 'completed', { offset: 2 })])).results[0].error, ERROR_UNRESOLVABLE);
        assert.equal(await committed([first]), 0);
    });

    it('does not settle the retry of another message', async () => {
        const queue = await make('aa', { retryMode: 'later', retryDelay: 0 });
        const [first] = await pop(queue);
        await plainAck([item(first)]);
        await plainAck([item((await pop(queue))[0], 'retry', { delaySeconds: 0 })]);
        const [retry] = await pop(queue, { wait: true, timeout: 30000 });
        await plainAck([item(first, 'dlq', NO_LEASE)]);
        assert.deepEqual([retry.offset, await dead(queue)], [1, []]);
        const { results, warning } = await plainAck([item(retry, 'dlq', { error: 'again' })]);
        assert.deepEqual([results[0].dlq, warning, await dead(queue)], [true, '', [[1, 'again']]]);
    });

    it('commits each step once, in any order', async () => {
        const batch = await pop(await make('abcd'));
        const step = async (i) => (await transact([item(batch[i])], [{ type: 'push', queue: unique(), payload: i }])).success;
        const outcomes = [];
        for (const i of [2, 2, 1, 1, 3, 0, 0]) outcomes.push(await step(i));
        assert.deepEqual(outcomes, [true, false, true, false, true, true, false]);
    });

    it('is only checked for a job', async () => {
        const queue = unique();
        await c.queen.configure(queue, { profile: 'jobs' });
        await c.queen.post('/api/v1/push', { items: [1, 2].map((payload) => ({ queue, payload })) });
        const [[first], [second]] = [await pop(queue, { batch: 1 }), await pop(queue, { batch: 1 })];
        assert.equal((await plainAck([item(first)])).warning, '');
        assert.match((await c.queen.ack(item(second, 'completed', { offset: 0 }))).json.error, /offset must be that of the job/);
    });
});

describe('the routes of one message', () => {
    it('show the message at an offset, if it has the id', async () => {
        const [{ partitionId }] = await pop(await make('aab'));
        const shown = [];
        for (const offset of [1, 2, 3, 2 ** 52]) {
            const answer = await c.queen.get(`/api/v1/messages/${partitionId}/a?offset=${offset}`);
            shown.push([answer.json.data, /was ignored/.test(warningOf(answer))]);
        }
        assert.deepEqual(shown, [[1, false], [0, true], [0, true], [0, true]]);
        for (const offset of [-5, 'x']) assert.equal((await c.queen.get(`/api/v1/messages/${partitionId}/a?offset=${offset}`)).status, 400);
    });

    it('set aside no other message when the request is repeated', async () => {
        const queue = await make('aa');
        const [first] = await pop(queue, { batch: 1 });
        await plainAck([item(first, 'failed')]);
        const setAside = async () => (await c.queen.post(`/api/v1/messages/${first.partitionId}/a/dlq?offset=0`, { error: 'bad' })).status;
        assert.deepEqual([await setAside(), await setAside(), await dead(queue)], [200, 409, [[0, 'bad']]]);
    });
});

// system/options.test.mjs runs this file again with them turned off.
const areOff = [process.env.QUEEN_ACK_REGISTRY, process.env.QUEEN_ACK_FUSION].includes('0');

describe('the fast paths', { skip: areOff && 'they are turned off' }, () => {
    /* An ack goes the full way if the flusher is late, so it gets several tries. */
    async function takes(ids, calls, isFast) {
        for (let tries = 0; tries < 20; tries++) {
            const batch = await pop(await make(ids));
            const before = await c.queen.servedCounters();
            for (const call of calls) assert.equal((await plainAck(call.map((i) => item(batch[i])))).warning, '');
            const after = await c.queen.servedCounters();
            if (isFast((name) => after[name] - before[name])) return;
        }
        assert.fail('the acks never took the fast path');
    }

    it('take a whole batch with offsets, in any order', () => takes('abc', [[2, 0, 1]], (moved) => moved('ack_fused') === 1 && moved('ack_hash') === 0));
    it('take its parts', () => takes('abc', [[0], [1, 2]], (moved) => moved('ack_in_order') === 2));
    it('take consecutive offsets that the registry does not know', () => takes('abc', [[1, 2]], (moved) => moved('ack_registry_misses') === 1 && moved('flusher_rows') === 1));
});
