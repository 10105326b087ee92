// A binary body waits for its turn by what it expands to. The lines are so patient that only a full one refuses.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { binaryPush, binaryTransaction, COUNTS, FRAMES, ZSTD } from '../../lib/binary_body.mjs';
import { hold } from '../../lib/hold.mjs';
import { STOP_PARTITION_WRITES } from '../../lib/internals/log_locks.mjs';
import { refusals, times } from '../../lib/load_probe.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';

const PATIENT = '50000';
const large = [{ payload: JSON.stringify('x'.repeat(4 << 20)) }];
const many = (count) => Array(count).fill({ payload: '1' });
// Each character takes six bytes in JSON.
const longName = () => unique().padEnd(400, '\x01');

describe('binary bodies that expand', () => {
    const c = useQueen({
        workers: 1,
        env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_WORKER_MEMORY_MB: '64', QUEEN_ADMIT_WAIT_MS: PATIENT, QUEEN_ADMIT_HOLD_MS: PATIENT, QUEEN_REQUEST_TIMEOUT_MS: '120000' },
    });
    const sender = (route, options) => {
        const headers = { 'X-Queen-Tenant': randomUUID() };
        return (body) => c.queen.post(`/api/v1/${route}`, body, { headers, ...options });
    };
    const counters = () => c.queen.counters();
    const waiting = (count, what) => until(async () => (await counters()).admission_waiting === count, `${what}: ${count} wait`);
    const stall = () => hold(c.instance, STOP_PARTITION_WRITES);

    // As with JSON bodies of 4 MiB, two start and the others wait.
    it('pushes take turns among the large bodies, and small ones pass them', async () => {
        const leaving = new AbortController();
        const [noisy, quiet, gone] = [sender('push'), sender('push'), sender('push', { signal: leaving.signal })];
        const body = binaryPush(ZSTD, [unique(), 'p', large]);
        const others = [binaryPush(FRAMES, [unique(), 'o', many(1)], [unique(), 'p', large]), binaryPush(ZSTD, [longName(), 'p', many(2000)]), binaryPush(0, [longName(), 'p', many(100)])];
        const release = await stall();
        const sent = times(6, () => noisy(body));
        try {
            await waiting(4, 'the flood');
            sent.push(quiet(body));
            await waiting(5, 'another tenant');
            sent.push(...others.map((other) => noisy(other)));
            await waiting(8, 'frames and many messages');
            const left = gone(body).catch(() => 'left');
            await waiting(9, 'a third tenant');
            leaving.abort();
            await until(async () => await refusals(c, 'producing', 'client_left') === 1, 'its request is dropped');
            assert.equal(await left, 'left');
            sent.push(noisy(binaryPush(ZSTD, [unique(), 'p', many(3)])));
            await until(async () => (await counters()).push_requests === 12, 'the small one has arrived');
            assert.equal((await counters()).admission_waiting, 8);
        } finally {
            await release();
        }
        const answers = await Promise.all(sent);
        assert.deepEqual(answers.map(({ json }) => json.filter((item) => item.status === 'queued').length), [...times(7, () => 1), 2, 2000, 100, 3]);
        assert.equal((await counters()).push_requests, 12, 'each counts once');
        const ids = answers.map(({ json }) => json[0].message_id); // they rise in the order in which pushes start
        assert.equal(ids.slice(0, 6).filter((id) => id < ids[6]).length, 3);
    });

    it('transactions do so too, and keep their warnings', async () => {
        const commit = sender('transaction');
        const bodies = times(5, () => binaryTransaction(0, { operations: [], unheardOf: 1 }, [unique(), 'p', large]));
        const release = await stall();
        const sent = bodies.map((body) => commit(body));
        await waiting(3, 'the flood').finally(release);
        for (const answer of await Promise.all(sent)) {
            assert.equal(answer.json.success, true, answer.text);
            assert.match(answer.headers['queen-warning'], /unheardOf/);
        }
        assert.equal((await counters()).transactions, 5);
    });

    for (const [route, body] of [
        ['push', () => binaryPush(ZSTD, [unique(), 'p', large])],
        ['transaction', () => binaryTransaction(0, { operations: [] }, [unique(), 'p', large])],
    ]) {
        it(`a ${route} that finds its line full gets 429, and the others are stored`, async () => {
            const [send, bodies] = [sender(route), times(100, body)];
            const release = await stall();
            const sent = bodies.map((one) => send(one));
            await Promise.race(sent).finally(release);
            const outcomeOf = ({ status, json }) => (json.success || json[0]?.status === 'queued' ? 'stored' : status);
            assert.deepEqual(new Set((await Promise.all(sent)).map(outcomeOf)), new Set(['stored', 429]));
        });
    }

    it('an answer that no budget can hold gets 413, like the same items in JSON', async () => {
        const [push, queue] = [sender('push'), longName()];
        assertError(await push(binaryPush(ZSTD, [queue, 'p', many(40000)])), 413, /answer.*limit is 67108864/);
        assert.equal((await push(binaryPush(ZSTD | COUNTS, [queue, 'p', many(40000)]))).json.queued, 40000);
    });
});
