// What a receipt handle does: DeleteMessage, ChangeMessageVisibility and their batch forms.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageLeases } from '../../lib/internals/cursors.mjs';
import { jobRoutes } from '../../lib/jobs.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { assertSqsError, bodies, FIFO, HOUR, receiveCounts, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useSqs();
const assertOk = (answer) => assert.deepEqual([answer.status, answer.json], [200, {}]);
const assertExpired = (answer) => assertSqsError(answer, 'InvalidParameterValue', /ReceiptHandle has expired/);
const states = (q, messages) => Promise.all(messages.map(async (m) => (await q.job(m)).state));

/* A new queue, and these messages received from it, in the order of their bodies. */
async function inFlight(attributes, ...texts) {
    const q = await SqsQueue.create(c.sqs, attributes);
    await q.send(...texts);
    return [q, ...(await q.receive()).sort((a, b) => a.Body.localeCompare(b.Body))];
}

// A new job queue takes a second to create.
describe('receipt handles', { concurrency: 4 }, () => {
    it('a delete completes one message of a receive, and can be repeated', async () => {
        const [q, a, b, d] = await inFlight({}, 'a', 'b', 'd');
        for (let i = 0; i < 2; i++) assertOk(await q.delete(b));
        assert.deepEqual(await states(q, [a, b, d]), ['running', 'completed', 'running']);
        assertExpired(await q.hide(b, 0));
        await q.deleteAll([d, b, d]);
        await q.expire();
        assert.deepEqual(bodies(await q.receive()), ['a']);
    });

    it('a late delete counts in a standard queue, until the message is received again', async () => {
        const [q, a, b, d] = await inFlight({}, 'a', 'b', 'd');
        await q.push('p', 'p1', 'p2', 'p3');
        const [p1] = await q.receive();
        await q.expire();
        assertOk(await q.hide(d, 0));
        await q.deleteAll([a, d, p1]);
        assert.deepEqual(await states(q, [a, b, d]), ['completed', 'ready', 'completed']);
        const again = (await q.receive()).sort((x, y) => x.Body.localeCompare(y.Body));
        assert.deepEqual(bodies(again), ['b', 'p2']);
        assertOk(await q.delete(b));
        assertExpired(await q.hide(b, 0));
        assert.deepEqual(await states(q, [b]), ['running']);
        assertOk(await q.hide(again[1], 0));
        const [p2] = await q.receive();
        assertOk(await q.delete(again[1]));
        assertOk(await q.hide(p2, 0));
        assertOk(await q.delete(p2));
        assert.deepEqual(bodies(await q.receive()), ['p3']);
    });

    it('an expired handle of a FIFO queue is refused, unless its message is deleted', async () => {
        const [q, old] = await inFlight(FIFO, 'a1', 'a2', 'a3');
        await q.expire();
        for (const answer of [await q.delete(old), await q.hide(old, HOUR)]) assertExpired(answer);
        const [a1] = await q.receive();
        assertExpired(await q.delete(old));
        assertOk(await q.delete(a1));
        await q.deleteAll(await q.receive());
        assertOk(await q.delete(a1));
        assert.deepEqual(bodies(await q.receive()), ['a3']);
    });

    it('a late delete never completes another message with the same id', async () => {
        const q = await SqsQueue.create(c.sqs);
        for (const payload of ['first', 'second']) await c.queen.pushItems([{ queue: q.name, partition: 'p', transactionId: 'same', payload }]);
        const [first] = await q.receive();
        await q.expire();
        for (let i = 0; i < 2; i++) assertOk(await q.delete(first));
        assert.deepEqual(bodies(await q.receive()), ['second']);
    });

    for (const [kind, attributes] of Object.entries({ standard: {}, FIFO })) {
        it(`${kind}: a visibility change shortens or extends one message's time`, async () => {
            const [q, a, b] = await inFlight(attributes, 'a', 'b', 'd');
            assertOk(await q.hide(b, 43200));
            assertOk(await q.hide(a, 1));
            assert.deepEqual(bodies(await q.poll({ VisibilityTimeout: 43200 })), ['a']);
            if (kind === 'FIFO') {
                await ageLeases(c.instance, q.name, '2 hours');
                assert.deepEqual(bodies(await q.poll()), ['d']);
            } else {
                assert.ok(Date.parse((await q.job(b)).leaseExpiresAt) > Date.now() + 2 * HOUR * 1000);
            }
            assertOk(await q.delete(b));
        });

        it(`${kind}: a visibility of 0 is no failure and no expiry, and each receive counts once`, async () => {
            const [q, first] = await inFlight(attributes, 'a1');
            await c.queen.configure(q.name, { retryLimit: 1, maxDeliveries: 2 });
            for (let count = 2, m = first; count <= 6; count++) {
                for (let i = 0; i < 2; i++) assertOk(await q.hide(m, 0));
                assert.doesNotMatch(JSON.stringify(await q.why()), /crash_loop|lease_expired/);
                [m] = await q.receive();
                assert.deepEqual(receiveCounts([m]), [count]);
            }
        });

        it(`${kind}: a damaged handle, or one of another queue, changes nothing`, async () => {
            const [q, a] = await inFlight(attributes, 'a'), [other, b] = await inFlight(attributes, 'b'), text = a.ReceiptHandle;
            for (const ReceiptHandle of [b.ReceiptHandle, 'x', text.slice(0, -4), `${text}AAAA`, `${text.slice(0, 30)}${text[30] === 'A' ? 'B' : 'A'}${text.slice(31)}`, '<\0é>']) {
                for (const answer of [await q.delete({ ReceiptHandle }), await q.hide({ ReceiptHandle }, 0)]) assertSqsError(answer, 'ReceiptHandleIsInvalid');
            }
            for (const answer of [await q.delete({}), await q.hide({}, 0)]) assertSqsError(answer, 'MissingParameter', /ReceiptHandle/);
            assertSqsError(await q.delete({ ReceiptHandle: 5 }), 'InvalidParameterValue', /ReceiptHandle/);
            assertSqsError(await q.hide(a), 'MissingParameter', /VisibilityTimeout/);
            for (const seconds of [-1, 43201]) assertSqsError(await q.hide(a, seconds), 'InvalidParameterValue', /VisibilityTimeout.*43200/);
            for (const [queue, m] of [[q, a], [other, b]]) {
                assert.deepEqual(await queue.receive(), []);
                assertOk(await queue.hide(m, 0));
            }
        });

        it(`${kind}: the entries of a batch succeed or fail one by one`, async () => {
            const [q, a, b, d] = await inFlight(attributes, 'a', 'b', 'd');
            const entry = (Id, { ReceiptHandle }, VisibilityTimeout) => ({ Id, ReceiptHandle, VisibilityTimeout });
            const outcome = ({ Successful, Failed }) => [Successful.map((e) => e.Id), Failed.map((e) => [e.Id, e.Code, e.SenderFault])];
            assert.deepEqual(outcome(await q.ok('DeleteMessageBatch', { Entries: [entry('x', { ReceiptHandle: 'x' }), entry('d', d)] })),
                [['d'], [['x', 'ReceiptHandleIsInvalid', true]]]);
            assert.deepEqual(outcome(await q.ok('ChangeMessageVisibilityBatch', { Entries: [entry('d', d, 0), entry('y', a, -1), entry('b', b, 0), entry('a', a, HOUR)] })),
                [['b', 'a'], [['d', 'InvalidParameterValue', true], ['y', 'InvalidParameterValue', true]]]);
            assert.deepEqual(bodies(await q.receive()), ['b']);
        });
    }

    for (const leaseScope of ['message', 'partition']) {
        it(`leaseScope ${leaseScope}: a backoff by visibility is no crash loop, and does not reach maxDeliveries`, async () => {
            const q = await SqsQueue.native(c.sqs, { leaseScope, retryLimit: 1, maxDeliveries: 3 });
            await q.push('Default', 'a');
            for (let count = 1; count <= 5; count++) {
                const received = await q.receive();
                assert.deepEqual(receiveCounts(received), [count]);
                assertOk(await q.hide(received[0], 60));
                await q.expire();
                assert.doesNotMatch(JSON.stringify(await q.why()), /crash_loop/);
            }
            for (let i = 0; i < 2; i++) {
                await q.receive();
                await q.expire();
            }
            assert.match(JSON.stringify(await q.why()), /crash_loop/);
        });
    }

    it('an expired message can be hidden again, but takes no place of another under maxConcurrency', async () => {
        const [q, a] = await inFlight({}, 'a');
        await q.expire();
        assertOk(await q.hide(a, HOUR));
        assert.deepEqual([await states(q, [a]), await q.receive()], [['running'], []]);
        await c.queen.configure(q.name, { maxConcurrency: 1 });
        await q.send('b', 'd');
        assert.deepEqual(await q.receive(), []);
        await q.expire();
        assertOk(await q.hide(a, HOUR));
        const next = await q.receive();
        assert.deepEqual([bodies(next), await states(q, [a, ...next])], [['b'], ['retrying', 'running']]);
        assertOk(await q.delete(a));
        assert.deepEqual(await states(q, [a]), ['completed']);
    });

    it('the retry of a native consumer in an ordered queue can be hidden, shown and deleted', async () => {
        const q = await SqsQueue.native(c.sqs, { retryMode: 'later', retryDelay: 0 });
        await q.push('p', 'a');
        await (await c.queen.take(q.name, ['a'])).ack([['a', 'failed']]);
        const [retry] = await q.poll();
        assertOk(await q.hide(retry, 1));
        const [again] = await q.poll();
        for (let i = 0; i < 2; i++) assertOk(await q.hide(again, 0));
        assertExpired(await q.delete(again));
        const last = await q.poll();
        assert.deepEqual(receiveCounts([retry, again, ...last]), [2, 3, 4]);
        await q.deleteAll(last);
        await q.expire();
        assert.deepEqual(await q.receive(), []);
    });

    it('the history and the counts of jobs show the states', async () => {
        const [q, a, b] = await inFlight({}, 'a', 'b', 'd');
        assertOk(await q.hide(a, 0));
        assertOk(await q.hide(b, 0));
        assertOk(await q.delete(b));
        const job = await q.job(a);
        assert.deepEqual([job.state, job.attempts, job.history.map((attempt) => attempt.outcome)], ['ready', 1, ['postponed']]);
        const { ready, running, retrying, completed } = (await jobRoutes(c.queen, q.name).list()).json.counts;
        assert.deepEqual({ ready, running, retrying, completed }, { ready: 1, running: 1, retrying: 0, completed: 1 });
    });
});
