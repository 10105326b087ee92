// Where two kinds of work share consumers, a flood of either lets the other through.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { lockJobCursorsSql } from '../../lib/internals/job_rows.mjs';
import { hastenJobs, jobIds, jobQueue, wide, workOff } from '../../lib/jobs.mjs';
import { JobQueueModel } from '../../lib/model/jobs/queue.mjs';
import { Batch, unique, useQueen } from '../../lib/queen.mjs';

const A = { consumerGroup: 'a', subscriptionMode: 'all' };
const c = useQueen();

const nackAll = (batch, status = 'failed') => batch.ack(batch.messages.map((m) => [m.transactionId, status]));
const endLease = (queue) => c.queen.post(`/api/v1/consumer-groups/a/queues/${queue}/partitions/Default/end-lease`, {});

/* The first letter of the ids that each of so many pops gets. */
async function kinds(count, pop) {
    let text = '';
    while (text.length < count) {
        const batch = new Batch(c.queen, (await pop()).json);
        await batch.complete();
        text += batch.messages[0].transactionId[0];
    }
    return text;
}

describe('jobs and ordered messages take turns', { concurrency: 4 }, () => {
    for (const [name, parameters, options] of [
        ['one to a pop', { batch: 1 }],
        ['in long polls', { batch: 1, wait: true }],
        ['in wide pops', wide(2)],
        ['under autopilot', { batch: 2, autopilot: true, wait: true }],
        ['under maxConcurrency', { batch: 1 }, { maxConcurrency: 1 }],
    ]) {
        it(name, async () => {
            const queue = await jobQueue(c.queen, [], options);
            await c.queen.push(queue, jobIds(30, 'o'), 'named');
            await c.queen.push(queue, jobIds(300));
            assert.doesNotMatch(await kinds(12, () => c.queen.pop(queue, { ...A, ...parameters })), /jjj|ooo/);
        });
    }

    it('with a backlog from before the profile', async () => {
        const queue = unique();
        await c.queen.push(queue, jobIds(10, 'o'));
        await c.queen.configure(queue, { profile: 'jobs' });
        await c.queen.push(queue, jobIds(300));
        assert.doesNotMatch(await kinds(12, () => c.queen.pop(queue, { ...A, batch: 1 })), /jjj|ooo/);
    });

    it('in a pop by namespace', async () => {
        const namespace = unique();
        for (const [name, options] of [['o', {}], ['j', { profile: 'jobs' }], ['k', { profile: 'jobs' }]]) {
            await c.queen.configure(`${namespace}.${name}`, options, { namespace });
            await c.queen.push(`${namespace}.${name}`, jobIds(50, name));
        }
        assert.equal(await kinds(9, () => c.queen.popDiscover({ namespace, ...A, batch: 1 })), 'ojkojkojk');
    });

    it('with many busy partitions', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.queen.pushItems(jobIds(200, 'o').map((transactionId, i) => ({ queue, partition: `p${i % 10}`, transactionId, payload: 1 })));
        await c.queen.push(queue, jobIds(50));
        assert.doesNotMatch(await kinds(45, () => c.queen.pop(queue, { ...A, batch: 1 })), /jjj|o{21}/);
    });

    for (const [name, parameters, options] of [
        ['one to a pop', { batch: 1 }],
        ['in wide pops', wide(2)],
        ['under autopilot', { batch: 2, autopilot: true, wait: true }],
        ['without the ready board', { batch: 2, autopilot: true }],
        ['under a limit', { batch: 1 }, { maxConcurrency: 2 }],
        ['by namespace', { batch: 1, wait: true, namespace: true }],
    ]) {
        it(`with half of the pops for jobs beside 50 busy partitions, ${name}`, async () => {
            const queue = await jobQueue(c.queen, [], options), namespace = parameters.namespace && queue;
            if (namespace) await c.queen.configure(queue, { namespace });
            await c.queen.pushItems(jobIds(200, 'o').map((transactionId, i) => ({ queue, partition: `p${i % 50}`, transactionId, payload: 1 })));
            await c.queen.push(queue, jobIds(100));
            const order = await kinds(24, () => (namespace ? c.queen.popDiscover({ ...A, ...parameters, namespace }) : c.queen.pop(queue, { ...A, ...parameters })));
            const jobs = order.replaceAll('o', '').length;
            assert.ok(jobs >= 9 && jobs <= 15, order);
        });
    }

    it('but jobs do not wait for a partition that a frozen process holds', async () => {
        const queue = await jobQueue(c.queen, []);
        await c.queen.push(queue, jobIds(2, 'o'), 'named');
        const first = await c.queen.take(queue, ['o0'], { batch: 1 });
        await first.complete();
        await c.queen.push(queue, jobIds(3));
        const release = await hold(c.instance, lockJobCursorsSql(first.partitionId));
        assert.equal(await kinds(3, () => c.queen.pop(queue, { batch: 1, wait: true, timeout: 20000 })).finally(release), 'jjj');
    });
});

describe('jobs that come back', { concurrency: 4 }, () => {
    async function withRetries(count, options, partition) {
        const queue = await jobQueue(c.queen, [], { retryMode: partition && 'later', ...options }), ids = jobIds(count, 'r');
        await c.queen.push(queue, ids, partition);
        await nackAll(await c.queen.take(queue, ids, wide(count)));
        return queue;
    }

    for (const [name, parameters, partition] of [['one to a pop', wide(1)], ['in wide pops', wide(3)], ['in a named partition', wide(3), 'named']]) {
        it(`take turns with new ones, ${name}`, async () => {
            const queue = await withRetries(20, {}, partition);
            await c.queen.push(queue, jobIds(20), partition);
            assert.equal(await kinds(8, () => c.queen.pop(queue, parameters)), 'rjrjrjrj');
        });
    }

    for (const [name, partition] of [['of jobs'], ['of a named partition', 'named']]) {
        it(`get a fifth of the deliveries beside batches ${name}`, async () => {
            const queue = await withRetries(12, {}, partition);
            await c.queen.push(queue, jobIds(100), partition);
            assert.equal(await kinds(17, () => c.queen.pop(queue, wide(20))), 'rjrrrrrjrrrrrjrjj');
        });
    }

    it('save up no turns while none is due', async () => {
        const queue = await withRetries(1);
        await c.queen.push(queue, jobIds(100));
        assert.equal(await kinds(3, () => c.queen.pop(queue, wide(40))), 'rjj');
        const failing = await c.queen.take(queue, jobIds(100).slice(80, 90), wide(10));
        await nackAll(failing);
        for (const id of ['j80', 'j90', 'j81', 'j91']) await c.queen.take(queue, [id], wide(1));
    });

    it('save up no turns in a named partition either', async () => {
        const queue = await withRetries(2, {}, 'named');
        await c.queen.push(queue, jobIds(100), 'named');
        assert.equal(await kinds(4, () => c.queen.pop(queue, { batch: 40 })), 'rjrj');
        await nackAll(await c.queen.take(queue, jobIds(100).slice(80, 90), { batch: 10 }));
        assert.equal(await kinds(1, () => c.queen.pop(queue, { batch: 1 })), 'j');
        await c.queen.take(queue, ['j90'], { batch: 1 });
    });

    it('count their share from the cursor when messages ahead of it are deleted, as the job model does', async () => {
        const queue = unique(), options = { retryMode: 'later' }, dead = jobIds(3, 'r'), ids = [...dead, 'deleted', ...jobIds(8)];
        await c.queen.configure(queue, options);
        await c.queen.push(queue, ids, 'named');
        await nackAll(await c.queen.take(queue, dead, { ...A, batch: 3 }), 'dlq');
        assert.equal((await c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'named', beforeOffset: 4, force: true })).status, 200);
        assert.equal((await c.queen.post('/api/v1/dlq/replay', { queue, consumerGroup: 'a' })).status, 200);

        const model = new JobQueueModel(['a'], options), [cursor] = model.cursorsOn(model.named);
        model.push(ids.map((id) => ({ log: model.named, id })));
        cursor.moveTo(3);
        model.named.start = 4;
        for (const offset of dead.keys()) cursor.rows.add(offset, { copiedAt: 0 });
        for (const expected of [['r0'], jobIds(4), ['r1'], ['r2']]) {
            const { messages } = await c.queen.take(queue, expected, { ...A, batch: 4, autoAck: true });
            const modelled = cursor.deliver({ ...model.newLease(), size: 4, autoAck: true }, messages[0].offset, messages.length);
            assert.deepEqual(modelled.map(({ id }) => id), expected);
        }
    });

    it('take the turn of new jobs that were cancelled', async () => {
        const queue = await withRetries(3);
        await c.queen.push(queue, jobIds(2));
        await c.queen.take(queue, ['r0'], wide(1));
        for (const id of jobIds(2)) assert.equal((await c.queen.post(`/api/v1/jobs/${queue}/${id}/cancel`, {})).status, 200);
        await c.queen.take(queue, ['r1'], { ...wide(5), wait: true, timeout: 0 });
    });

    it('come many to a pop with batchRetries, each with its own error and outcome', async () => {
        const queue = await jobQueue(c.queen, jobIds(5)), many = { ...wide(3), batchRetries: true };
        await (await c.queen.take(queue, jobIds(5), wide(5))).ack(jobIds(5).map((id) => [id, 'failed', `e-${id}`]));
        const batch = await c.queen.take(queue, jobIds(3), many);
        assert.deepEqual(batch.messages.map((m) => [m.deliveryAttempt, m.lastError]), jobIds(3).map((id) => [2, `e-${id}`]));
        await batch.ack([['j0', 'completed'], ['j1', 'failed'], ['j2', 'completed']]);
        await c.queen.take(queue, ['j3', 'j4', 'j1'], { ...many, wait: true });
        assert.match((await c.queen.pop(queue, { batchRetries: true })).json.error, /batchRetries needs both/);
    });

    it('stay alone after an expiry, and tell how many have counted', async () => {
        const queue = await withRetries(2), many = { ...wide(9), batchRetries: true };
        await c.queen.take(queue, ['r0', 'r1'], many);
        for (const expiries of [undefined, 1, 2]) {
            await hastenJobs(c.queen, queue, 'running');
            for (const id of ['r0', 'r1']) assert.equal((await c.queen.take(queue, [id], many)).messages[0].leaseExpiries, expiries);
        }
    });

    it('keep to maxConcurrency and to a size in bytes', async () => {
        const limited = await withRetries(5), many = { ...wide(9), batchRetries: true };
        await c.queen.configure(limited, { maxConcurrency: 2 });
        await c.queen.take(limited, ['r0', 'r1'], many);
        await c.queen.nothing(limited, many);

        const queue = await jobQueue(c.queen, []);
        for (const transactionId of jobIds(3)) await c.queen.pushItems([{ queue, transactionId, payload: 'x'.repeat(1500000) }]);
        const running = [await c.queen.take(queue, ['j0', 'j1'], wide(2)), await c.queen.take(queue, ['j2'])];
        for (const batch of running) await nackAll(batch);
        assert.deepEqual(await workOff(c.queen, queue, 3, many), [['j0', 'j1'], ['j2']]);
    });
});

describe('autopilot under retryLimit 0', () => {
    for (const partition of ['Default', 'named']) {
        it(`delivers each message of ${partition} alone, so that a batch handler kills only the bad one`, async () => {
            const queue = await jobQueue(c.queen, [], { retryLimit: 0 });
            await c.queen.push(queue, jobIds(12), partition);
            for (const id of jobIds(12)) {
                await nackAll(await c.queen.take(queue, [id], { ...A, autopilot: true, wait: true }), id === 'j8' ? 'failed' : 'completed');
            }
            assert.deepEqual((await c.queen.dlq({ queue })).json.messages.map((m) => m.transactionId), ['j8']);
        });
    }
});

describe('deliveryAttempt of ordered messages', () => {
    it('counts the expired leases that began before them', async () => {
        const queue = unique();
        await c.queen.push(queue, [...'abcde']);
        for (const [ids, attempts] of [['ab', [1, 1]], ['bcd', [2, 1, 1]], ['cde', [2, 2, 1]], ['d', [3]], ['e', [2]]]) {
            const batch = await c.queen.take(queue, [...ids], { ...A, batch: ids.length });
            assert.deepEqual(batch.messages.map((m) => m.deliveryAttempt), attempts, ids);
            await batch.ack([[ids[0], 'completed']]);
            await endLease(queue);
        }
    });
});
