// Jobs and retries while processes die, consumers compete, and one call nacks thousands.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blocked, hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockJobCursorsSql, lockJobLeaseSql } from '../../lib/internals/job_rows.mjs';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, retryPauses, wide, workOff } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { sized } from '../../lib/soak.mjs';

// On a busy machine, thousands of dead letters in one call outlast the default deadlines.
const c = useQueen({ workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '600000', QUEEN_STMT_TIMEOUT_MS: '600000' } });

async function leaseAll(queue, count) {
    const messages = [];
    while (messages.length < count) messages.push(...(await c.queen.pop(queue, { batch: count, partitions: 1000 })).json.messages);
    return messages;
}

describe('a kill of the worker and the flusher', () => {
    it('repeats only the jobs without an ack', async () => {
        const ids = jobIds(60), queue = await jobQueue(c.queen, ids), jobs = await leaseAll(queue, ids.length);
        const [confirmed, interrupted, unacked] = [0, 1, 2].map((k) => jobs.filter(({ offset }) => offset % 3 === k).reverse());
        const complete = (job) => c.queen.ack(ackOf(job, 'completed'));
        assert.ok((await Promise.all(confirmed.map(complete))).every(({ json }) => json[0].success));

        const release = await hold(c.instance, lockJobLeaseSql(jobs[0].leaseId));
        const answers = Promise.all(interrupted.map(complete));
        await blocked(c.instance, 1);
        signal([...c.instance.pids().worker, ...c.instance.pids().flusher], 'SIGKILL');
        await release();
        await answers;
        for (const job of interrupted) {
            const { json } = await until(() => complete(job).then((answer) => answer.status === 200 && answer), 'a new worker answers');
            assert.ok(json[0].success, json[0].error);
        }

        await c.queen.nothing(queue);
        await hastenJobs(c.queen, queue, 'running');
        assert.deepEqual((await workOff(c.queen, queue, unacked.length)).flat().sort(), unacked.map((job) => job.transactionId).sort());
        await c.queen.nothing(queue);
    });
});

describe('thousands of nacks in one call', () => {
    const COUNT = sized(2000, 10000);
    const routes = {
        ack: async (acks) => (await c.queen.ackBatch(acks, acks[0].consumerGroup)).json.every(({ success }) => success),
        transaction: async (acks) => (await c.queen.post('/api/v1/transaction', { operations: acks.map((ack) => ({ type: 'ack', ...ack })) })).json.success,
    };

    for (const [kind, partition] of [['jobs', 'Default'], ['ordered messages', 'named']]) {
        for (const [route, send] of Object.entries(routes)) {
            it(`of ${kind}, by ${route}, let other consumers renew and complete meanwhile`, async () => {
                const queue = await jobQueue(c.queen, ['other'], { retryDelay: 1000 * HOUR, retryMode: 'later' }), other = await c.queen.take(queue, ['other']);
                await c.queen.push(queue, jobIds(COUNT), partition);
                const messages = await leaseAll(queue, COUNT), [{ partitionId }] = messages;
                const release = await hold(c.instance, lockJobCursorsSql(partitionId));
                const nacked = send(messages.map((message) => ackOf(message, 'failed', { error: 'down' })));
                await blocked(c.instance, 1).then(async () => {
                    assert.equal((await c.queen.extend(other.leaseId)).json.renewed, 1);
                    await other.complete();
                }).finally(release);
                assert.ok(await nacked);
                assert.equal((await retryPauses(c.instance, queue)).length, COUNT);
            });
        }
    }

    it('bury the jobs of several pushes and leases in one transaction', async () => {
        const ids = jobIds(COUNT), queue = await jobQueue(c.queen, ids.slice(0, 5));
        await c.queen.push(queue, ids.slice(5));
        assert.ok(await routes.transaction((await leaseAll(queue, COUNT)).map((job) => ackOf(job, 'dlq', { error: job.transactionId }))));
        const { messages } = (await c.queen.dlq({ queue, limit: 1000, offset: COUNT - 1000 })).json;
        assert.equal(messages.filter(({ errorMessage, data }) => errorMessage === data.t).length, 1000);
    });
});

describe('a named partition that retries later', () => {
    it('never runs two messages at once, whichever way its consumers pop', async () => {
        const ids = jobIds(sized(60, 1000)), queue = await jobQueue(c.queen, ids, { retryMode: 'later' }), names = [unique(), unique()];
        for (const name of names) await c.queen.push(queue, ids, name);
        const running = new Set(), done = [], wait = { wait: true, timeout: 200 };
        const pops = [() => c.queen.pop(queue, { ...wait, batch: 1 }), () => c.queen.pop(queue, { ...wait, ...wide(4) }),
            () => c.queen.pop(queue, { ...wait, autopilot: true }), () => c.queen.popPartition(queue, names[0], { ...wait, batch: 3 })];
        await Promise.all([...pops, ...pops].map(async (pop) => {
            while (done.length < 3 * ids.length) {
                const answer = await pop();
                if (answer.status === 204) continue;
                const { messages, leaseId } = answer.json, held = new Set(messages.map(({ partitionId }) => partitionId));
                for (const id of held) assert.ok(!running.has(id) && running.add(id), `two leases on ${id}`);
                await c.queen.extend(leaseId);
                for (const id of held) running.delete(id);
                const fails = ({ offset, lastError }) => offset % 3 === 1 && !lastError;
                const { json } = await c.queen.ackBatch(messages.map((m) => ackOf(m, fails(m) ? 'failed' : 'completed', { error: 'once' })));
                assert.ok(json.every(({ success }) => success));
                done.push(...messages.filter((m) => !fails(m)).map(({ partition, transactionId }) => `${partition} ${transactionId}`));
            }
        }));
        assert.equal(new Set(done).size, done.length);
        await c.queen.nothing(queue);
    });
});
