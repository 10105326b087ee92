// A transaction never commits the result of a message that is delivered again.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireLeases } from '../../lib/internals/cursors.mjs';
import { ackOf } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const IDS = [...'abcd'];
const STATUSES = { c: 'completed', d: 'dlq', f: 'failed', r: 'retry' };
const LAST_TRY = { retryLimit: 0 };
const DROPS = { ...LAST_TRY, deadLetterQueue: false, dlqAfterMaxRetries: false };

describe('acks behind a nack in one transaction', { concurrency: 4 }, () => {
    const c = useQueen();
    const transact = async (operations) => (await c.queen.post('/api/v1/transaction', { operations })).json;
    const resultIn = (queue) => ({ type: 'push', queue, transactionId: 'result', payload: 1 });
    const idsOf = (messages = []) => messages.map(({ transactionId }) => transactionId).sort().join('');
    const deadIn = async (queue) => idsOf((await c.queen.dlq({ queue })).json.messages);

    async function delivered(options) {
        const queue = unique();
        await c.queen.configure(queue, { retryDelay: 0, ...options });
        await c.queen.push(queue, IDS);
        return { queue, batch: await c.queen.take(queue, IDS) };
    }

    /* letters: a key of STATUSES for each message, or "-" for no ack. */
    function acksOf({ messages }, letters, rest) {
        return messages.flatMap((message, i) => (letters[i] === '-' ? [] : { type: 'ack', ...ackOf(message, STATUSES[letters[i]], rest) }));
    }

    for (const [letters, options, dead, again, rest] of [
        ['dc--', {}, 'a', 'cd'],
        ['dc--', {}, 'a', 'cd', { leaseId: undefined }],
        ['fccc', LAST_TRY, 'a', ''],
        ['cddc', {}, 'bc', ''],
        ['fff-', LAST_TRY, 'abc', 'd'],
        ['d-cd', {}, 'ad', ''],
        ['d-d-', {}, 'a', 'bcd'],
        ['dcf-', {}, 'a', 'cd'],
        ['dcr-', LAST_TRY, 'a', 'cd'],
        ['ffdc', DROPS, 'c', ''],
        ['fc--', { ...LAST_TRY, retryMode: 'later' }, 'a', 'cd'],
    ]) {
        it(`${letters} with ${JSON.stringify(options)}${rest ? ' and no lease id' : ''} leaves "${dead}" dead and "${again}" open`, async () => {
            const { queue, batch } = await delivered(options), out = unique();
            const answer = await transact([...acksOf(batch, letters, rest), resultIn(out)]);
            assert.equal(answer.success, true, answer.error);
            assert.equal(idsOf(answer.results.filter(({ dlq }) => dlq)), dead);
            assert.equal(await deadIn(queue), dead);
            await (again ? c.queen.take(queue, [...again]) : c.queen.nothing(queue));
            await c.queen.take(out, ['result']);
        });
    }

    for (const [letters, options] of [['fc--', {}], ['rc--', {}], ['dfc-', {}], ['drc-', LAST_TRY], ['rc--', { retryMode: 'later' }]]) {
        it(`${letters} with ${JSON.stringify(options)} rolls back, and keeps the lease`, async () => {
            const { queue, batch } = await delivered(options), out = unique();
            const answer = await transact([...acksOf(batch, letters), resultIn(out)]);
            assert.deepEqual([answer.success, answer.reason], [false, 'rejected_ack']);
            assert.match(answer.error, /delivered again.*stop at the first failure/);
            await c.queen.nothing(out);
            assert.equal(await deadIn(queue), '');
            await batch.complete();
        });
    }

    for (const options of [{}, { retryScope: 'message' }]) {
        it(`lets a consumer finish that never stops at a failure, with ${JSON.stringify(options)}`, async () => {
            const queue = unique(), out = unique();
            await c.queen.configure(queue, { retryDelay: 0, retryLimit: 1, ...options });
            await c.queen.push(queue, IDS);
            const fails = ({ transactionId }) => 'bc'.includes(transactionId);
            const stepOf = (message) => [
                { type: 'ack', ...ackOf(message, fails(message) ? 'failed' : 'completed') },
                ...fails(message) ? [] : [{ ...resultIn(out), transactionId: message.transactionId }],
            ];
            for (const ids of ['abcd', 'a', 'b', 'b', 'c', 'c', 'd']) {
                const { messages } = await c.queen.take(queue, [...ids]);
                if (!(await transact(messages.flatMap(stepOf))).success) await expireLeases(c.instance, queue);
            }
            assert.equal(await deadIn(queue), 'bc');
            await c.queen.take(out, ['a', 'd']);
            await c.queen.push(queue, ['e', 'f']);
            await c.queen.take(queue, ['e', 'f']);
        });
    }

    it('keeps the error of each dead letter, and answers a repeat like the first call', async () => {
        const { queue, batch } = await delivered({});
        const acks = acksOf(batch, 'dcdc').map((ack) => ({ ...ack, error: `bad ${ack.transactionId}`, leaseId: undefined }));
        const send = async () => (await c.queen.post('/api/v1/transaction', { operations: acks, requiredLeases: [batch.leaseId] })).json.results;
        assert.deepEqual(await send(), await send());
        assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map(({ errorMessage }) => errorMessage).sort(), ['bad a', 'bad c']);
    });

    it('lets the step of a message that it has passed commit once', async () => {
        const { batch } = await delivered({});
        assert.equal((await transact(acksOf(batch, 'd-c-'))).success, true);
        for (const success of [true, false]) assert.equal((await transact([...acksOf(batch, '-c--'), resultIn(unique())])).success, success);
    });
});
