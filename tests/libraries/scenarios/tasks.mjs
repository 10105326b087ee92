// How a worker shares its slots among tasks, what it fetches ahead, and what it reports. The form runs a task driver.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { answer, routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { unique } from '../../lib/queen.mjs';
import { sleep, until } from '../../lib/wait.mjs';
import { jobsOf, startedIds, stop } from '../form.mjs';
import { definitionScenarios, refuseDefinition } from './definitions.mjs';
import { prefetchScenarios } from './prefetch.mjs';
import { stuckScenarios } from './stuck.mjs';

const many = (count, payload = 0) => Array(count).fill(payload);

/* Starts a worker whose requests for jobs are listed in its `asks`. Each answer waits for beforeAnswer(ask). */
async function watched(t, form, tasks, options, beforeAnswer) {
    const asks = [], QUEEN_URL = await startRelay(t, form.context.instance.url, (request, response, forward) => {
        if (!['pop', 'ack'].includes(routeOf(request))) return false;
        const chunks = [], ask = { isLong: request.url.includes('timeout=30000') };
        request.on('data', (chunk) => chunks.push(chunk)).on('end', () => {
            const body = JSON.parse(Buffer.concat(chunks));
            ask.jobs = Object.fromEntries((body.next ?? body).queues?.map(({ queue, batch }) => [queue, batch]) ?? []);
            asks.push(ask);
        });
        forward(async (reply) => {
            await beforeAnswer?.(ask);
            reply.pipe(response.writeHead(reply.statusCode, reply.headers));
        });
        return true;
    });
    const most = (queue) => Math.max(...asks.map(({ jobs }) => jobs[queue] ?? 0));
    return Object.assign(form.worker(t, tasks, options, { QUEEN_URL }), { asks, most });
}

function turnScenarios(form) {
    const { add, ended, counts } = jobsOf(form.context);

    it('lets tasks take turns, after those of a higher priority', async (t) => {
        const [a, b, urgent] = [await form.queue(), await form.queue(), await form.queue()];
        const [ofA, ofB, first] = [await add(a, many(3)), await add(b, many(3)), await add(urgent, many(3))];
        const worker = form.worker(t, { [a]: {}, [b]: {}, [urgent]: { priority: 1 } }, { concurrency: 1 });
        await worker.until(() => worker.starts().length === 9);
        assert.deepEqual(startedIds(worker), [...first, ...ofA.flatMap((id, i) => [id, ofB[i]])]);
    });

    it('gives the free slots to another task while a flood of long jobs has more than its share', async (t) => {
        const [flood, other] = [await form.queue(), await form.queue()], ids = await add(flood, many(9, 'hold'));
        const worker = form.worker(t, { [flood]: {}, [other]: {} }, { concurrency: 4 });
        await worker.until(() => worker.starts().length === 4);
        const later = await add(other, many(4, 'hold'));
        for (const i of [0, 1, 2]) {
            form.release(ids[i]);
            await worker.until(() => worker.starts().length > 4 + i);
        }
        assert.deepEqual(startedIds(worker).slice(4), [later[0], later[1], ids[4]]);
    });

    it('keeps a task to its concurrency, and makes no long poll without it', async (t) => {
        const [single, other] = [await form.queue(), await form.queue()], ids = await add(single, ['hold', 0]);
        const worker = await watched(t, form, { [single]: { concurrency: 1 }, [other]: {} });
        await worker.says(ids[0]);
        assert.equal((await ended(other, ...await add(other, [0]))).state, 'completed');
        assert.equal((await counts(single)).ready, 1);
        form.release(ids[0]);
        await worker.says(ids[1]);
        assert.deepEqual(Object.keys((await worker.until(() => worker.asks.find(({ isLong }) => isLong))).jobs).sort(), [single, other].sort());
    });

    it('waits for thirty tasks with one poll', async (t) => {
        const names = Array.from({ length: 30 }, () => unique()), worker = await watched(t, form, Object.fromEntries(names.map((name) => [name, {}])));
        const poll = await worker.until(() => worker.asks.find(({ isLong }) => isLong));
        assert.deepEqual([Object.keys(poll.jobs), worker.asks.indexOf(poll)], [names, 1]);
        await worker.says(...await add(names[29], [0]));
    });
}

function aheadScenarios(form) {
    const { add, counts } = jobsOf(form.context);

    it('fetches ahead for a slow broker, and lets another task through the flood', async (t) => {
        const [flood, other] = [await form.queue(), await form.queue()];
        let added;
        await add(flood, many(1000));
        const worker = await watched(t, form, { [flood]: {}, [other]: {} }, { concurrency: 4 }, async ({ jobs }) => {
            await sleep(50); // the broker's slow disk
            if (jobs[flood] > 10) await (added ??= add(other, [0]));
        });
        await worker.says(...await worker.until(() => added));
        assert.ok(startedIds(worker).indexOf(...await added) < 900);
        await stop(worker);
        const { running, completed } = await counts(flood);
        assert.deepEqual([running, completed], [0, worker.starts().length - 1]);
    });

    it('fetches nothing ahead of long jobs or under a limit of the queue, and at most 8 MiB', async (t) => {
        const cases = [[{}, 300, 20], [{ maxConcurrency: 500 }, 0, 20], [{ maxDeliveries: 1 }, 0, 20],
            [{ rateLimit: { messages: 1000, perSeconds: 1 } }, 0, 20], [{}, 'x'.repeat(1 << 18), 20 + 32]];
        const queues = await Promise.all(cases.map(([options]) => form.queue(options)));
        const worker = await watched(t, form, Object.fromEntries(queues.map((queue) => [queue, {}])), { concurrency: 20 },
            () => sleep(50)); // the broker's slow disk
        for (const [i, [, payload, most]] of cases.entries()) {
            await add(queues[i], many(60, payload));
            await worker.until(async () => (await counts(queues[i])).completed === 60);
            assert.ok(worker.most(queues[i]) <= most, `case ${i} asked for ${worker.most(queues[i])}`);
        }
    });
}

function handOverScenarios(form) {
    const { add, counts } = jobsOf(form.context);

    /* Resolves when a worker with one slot has fetched `ahead` jobs at once. From those on, all jobs are long. */
    async function blocked(t, options) {
        const queue = await form.queue(), ids = await add(queue, many(300, 'hold'));
        let done, ahead;
        for (const id of ids) form.release(id);
        const worker = await watched(t, form, { [queue]: {} }, { concurrency: 1, ...options }, async ({ jobs }) => {
            await sleep(10); // the broker's slow disk
            if (ahead || !(jobs[queue] > 1)) return;
            for (const id of ids) fs.rmSync(`${form.project}/${id}`);
            [done, ahead] = [(await counts(queue)).completed, jobs[queue]];
        });
        await worker.until(() => worker.starts().length > done);
        return { queue, worker, waiting: ids.slice(done + 1, done + ahead) };
    }

    it('charges no job that a killed worker has fetched ahead', async (t) => {
        const { queue, worker, waiting } = await blocked(t, { leaseSeconds: 3 }), charges = new Map();
        worker.child.kill('SIGKILL');
        await worker.until(async () => (await counts(queue)).running === 0, 'the lease expires');
        while (!waiting.every((id) => charges.has(id))) {
            const { messages } = (await form.context.queen.get(`/api/v1/pop/queue/${queue}?wait=true&batch=300&partitions=300`)).json;
            for (const { transactionId, deliveryAttempt, leaseExpiries } of messages) charges.set(transactionId, [deliveryAttempt, leaseExpiries ?? 0]);
        }
        assert.deepEqual(waiting.map((id) => charges.get(id)), many(waiting.length, [2, 0]));
    });

    it('spreads long jobs over the workers, although one has fetched them ahead', async (t) => {
        const { queue, waiting } = await blocked(t);
        await until(async () => (await counts(queue)).running === 1, 'the waiting jobs are given back');
        const others = [1, 2].map(() => form.worker(t, { [queue]: {} }, { concurrency: 3 }));
        for (const other of others) await other.until(() => other.starts().length === 3);
        assert.equal((await counts(queue)).running, 7);
        assert.ok(others.flatMap(startedIds).some((id) => waiting.includes(id)));
    });
}

function reportScenarios(form) {
    const { add, ended } = jobsOf(form.context);

    it("gives onError each failure and a task's timeout, although it throws and hangs, but no postponement", async (t) => {
        const [hasty, other] = [await form.queue({ retryLimit: 0 }), await form.queue({ retryLimit: 2 })];
        const [late] = await add(hasty, ['hold']), [failing, ...good] = await add(other, ['fail', 'postpone', 300]);
        const worker = form.worker(t, { [hasty]: { timeoutSeconds: 0.1 }, [other]: {} }, { concurrency: 1 });
        for (const id of good) assert.equal((await ended(other, id)).state, 'completed');
        for (const text of [`error ${failing} 3`, `logged onError failed for the job ${late}`]) await worker.until(() => worker.out.replaceAll('on_error', 'onError').includes(text), text);
        await stop(worker);
        assert.deepEqual(worker.out.match(/(?<=^error ).*/gm).sort(), [`${late} 1 timeout`, ...[1, 2, 3].map((n) => `${failing} ${n} no user`)].sort());
        assert.match(worker.out, new RegExp(`logged The job ${failing} of ${other} failed in attempt 2`));
        assert.equal(worker.err, '');
    });

    it('runs the other tasks while one cannot be prepared, and tells its logger', async (t) => {
        const [broken, other] = [await form.queue(), await form.queue()], [waiting] = await add(broken, [0]);
        let isRefused = true;
        const refuse = refuseDefinition(form.context, broken, answer(403, {}, { 'Queen-Warning': 'an old token' }));
        const QUEEN_URL = await startRelay(t, form.context.instance.url, (request, response) => isRefused && refuse(request, response));
        const worker = form.worker(t, { [broken]: {}, [other]: {} }, {}, { QUEEN_URL });
        const becomesHealthy = (wanted) => worker.child.kill('SIGUSR2') && worker.becomesHealthy(wanted);
        await worker.says(...await add(other, [0]));
        assert.match(worker.out, new RegExp(`logged Queen warns: an old token\nlogged The worker cannot poll.*403.*${broken}`));
        await becomesHealthy(false);
        isRefused = false;
        await worker.says(waiting);
        await becomesHealthy(true);
        assert.equal(worker.err, '');
    });
}

export const taskScenarios = (form) => [definitionScenarios, aheadScenarios, handOverScenarios, turnScenarios, reportScenarios, stuckScenarios,
    prefetchScenarios].forEach((declare) => declare(form));
