// The workers of the packages for jobs. A payload names what the driver's handler does.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hangUp, routeOf, startRelay } from '../e2e/docs/relay.mjs';
import { ackOf, hastenJobs } from '../lib/jobs.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { useForms } from './libraries/forms.mjs';

describe('the worker of the library', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 }), forms = useForms(context);

    async function add(queue, payloads, fields) {
        const { json } = await context.queen.post('/api/v1/push', { items: payloads.map((payload) => ({ queue, payload, ...fields })) });
        return json.map((result) => result.transaction_id);
    }
    const get = async (queue, id, query = '') => (await context.queen.get(`/api/v1/jobs/${queue}/${id}${query}`)).json;
    const ended = (queue, id) => get(queue, id, '?wait=true');
    const outcomes = async (queue, id) => (await get(queue, id)).history.map(({ outcome }) => outcome);
    const startedIds = (worker) => worker.starts().map((line) => line.split(' ')[0]);
    async function stop(worker) {
        worker.child.kill();
        assert.equal((await worker.ended).code, 0, worker.err);
    }

    for (const form of forms) describe(`in ${form.name}`, { concurrency: 3 }, () => {
        const isNode = form.name === 'Node';

        it('completes only the jobs whose function has finished, and outlasts them all', async (t) => {
            const queue = await form.queue({ retryLimit: 0 }), worker = form.worker(t, [queue]);
            const failing = ['fail', 'oddText', ...isNode ? ['circular', 'aggregate', 'foreignStack', 'inTimer', 'inMicrotask', 'inPromise', 'inStream']
                : ['coroutine', 'future', 'exit', 'interrupt', 'exitInSubtask', 'interruptInSubtask', 'exitInThread', 'cancelledError']];
            const cases = [
                ...['unawaitedProgress', 'circularResult', 'deepResult', 'largeResult', 'oddResult', 'afterEnd', 'terminateChild'].map((name) => [name, 'completed', /^$/]),
                ...failing.map((name) => [name, 'dead', /^.*no user/]),
                ...(isNode ? ['exit', 'importedExit', 'exitInTimer'] : []).map((name) => [name, 'dead', /called process\.exit/]),
                ['generator', 'dead', /cannot be a generator/], ['nothing', 'dead', /undefined|StopIteration/], ['unreadable', 'dead', /cannot be read|Unreadable/],
            ];
            const [plain, ...ids] = await add(queue, [7, ...cases.map(([name]) => name)]);
            for (const [i, [name, state, error]] of cases.entries()) {
                const job = await ended(queue, ids[i]);
                assert.equal(job.state, state, `${name}\n${worker.err.slice(-2000)}`);
                assert.match(job.lastError ?? '', error);
            }
            assert.deepEqual((await ended(queue, plain)).result, { payload: 7, queue });
            if (!isNode) return stop(worker);
            worker.child.kill('SIGUSR2');
            assert.equal((await worker.ended).code, 1);
            assert.match(worker.err, /outside any job/);
        });

        if (isNode) it("lets the application's listener for uncaught errors end the process", async (t) => {
            const queue = await form.queue(), worker = form.worker(t, [queue], {}, { CRASH_STATUS: '42' });
            await add(queue, ['inTimer']);
            assert.equal((await worker.ended).code, 42, worker.err);
        });

        if (isNode) it('outlasts a progress report that arrives after the end of its job', async (t) => {
            const queue = await form.queue(), [id] = await add(queue, ['unawaitedProgress']);
            const QUEEN_URL = await startRelay(t, context.instance.url, async (request) => {
                if (request.url.endsWith('/progress')) await ended(queue, id);
            });
            const worker = form.worker(t, [queue], {}, { QUEEN_URL });
            await worker.says(id);
            await stop(worker);
            assert.deepEqual([await outcomes(queue, id), worker.err], [['completed'], '']);
        });

        it('renews a lease, tells only the cancelled job of it, and drains', async (t) => {
            const queue = await form.queue(), [cancelled, kept] = await add(queue, ['hold', 'hold']);
            const worker = form.worker(t, [queue]);
            await worker.until(() => worker.starts().length === 2);
            const { leaseExpiresAt } = await get(queue, kept);
            await context.queen.post(`/api/v1/jobs/${queue}/${cancelled}/cancel`, { running: true });
            const stopped = stop(worker);
            await worker.says(`stopped ${cancelled}`);
            assert.ok((await get(queue, kept)).leaseExpiresAt > leaseExpiresAt);
            form.release(kept);
            await stopped;
            assert.deepEqual([await outcomes(queue, cancelled), await outcomes(queue, kept), worker.err], [['cancelled'], ['completed'], '']);
        });

        it('gives jobs back after the grace time, also one that then returns', async (t) => {
            const queue = await form.queue(), ids = await add(queue, ['hold', 'hang']), worker = form.worker(t, [queue], { graceSeconds: 0 });
            await worker.until(() => worker.starts().length === 2);
            await stop(worker);
            for (const id of ids) assert.equal((await outcomes(queue, id))[0], 'postponed');
        });

        if (form.name === 'async Python') it('uses the default executor of the application', async (t) => {
            const queue = await form.queue(), [id] = await add(queue, ['ownExecutor']);
            form.worker(t, [queue]);
            assert.equal((await ended(queue, id)).result, 'own_0');
        });

        if (form.name === 'Python') it('exits although a thread of an async handler hangs', async (t) => {
            const queue = await form.queue(), [id] = await add(queue, ['hangInThread']), worker = form.worker(t, [queue], { graceSeconds: 0 });
            await worker.says('in a thread');
            worker.child.kill();
            await worker.until(() => worker.child.exitCode === 0);
            assert.equal((await outcomes(queue, id))[0], 'postponed');
        });

        it('fails a job at its timeout, and frees the slot', async (t) => {
            const queue = await form.queue({ retryLimit: 0 }), ids = await add(queue, [isNode ? 'inListener' : 'hang', 'hold']);
            const worker = form.worker(t, [queue], { concurrency: 1, timeoutSeconds: 0.2 });
            for (const id of ids) assert.match((await ended(queue, id)).lastError, /ran longer than/);
            await stop(worker);
        });

        if (form.name === 'async Python') return; // The rest is the same code in both forms.

        it('does not complete a job that returns because its lease is lost', async (t) => {
            const queue = await form.queue(), [id] = await add(queue, ['hold']);
            const QUEEN_URL = await startRelay(t, context.instance.url, async (request, response) =>
                routeOf(request) === 'lease' && (await get(queue, id)).state === 'running' && hangUp(response));
            await form.worker(t, [queue], { concurrency: 1, leaseSeconds: 2 }, { QUEEN_URL }).says(`start ${id} 2`);
            assert.equal((await outcomes(queue, id))[0], 'expired');
        });

        it('serves queues in their order, with one request for each job at most', async (t) => {
            const queues = [await form.queue(), await form.queue()], routes = [];
            const late = await add(queues[1], [1, 2, 3]), early = await add(queues[0], [1, 2, 3]);
            const QUEEN_URL = await startRelay(t, context.instance.url, (request) => void routes.push(routeOf(request)));
            const worker = form.worker(t, queues, { concurrency: 1 }, { QUEEN_URL });
            await worker.says(late[2]);
            await stop(worker);
            assert.deepEqual(startedIds(worker), [...early, ...late]);
            assert.deepEqual(routes.filter((route) => ['pop', 'ack', 'jobs'].includes(route)).slice(0, 7), ['pop', ...Array(6).fill('ack')]);
        });

        it('fills its slots and no more, while slow jobs hold some', async (t) => {
            const queue = await form.queue(), ids = await add(queue, ['hold', 'hold', ...Array(30).fill(1), 'hold', 'hold', 'hold']);
            const worker = form.worker(t, [queue], { concurrency: 4 });
            await worker.until(() => worker.starts().length >= 34);
            const { counts } = (await context.queen.get(`/api/v1/jobs/${queue}?limit=0`)).json;
            assert.deepEqual([counts.completed, counts.running, counts.ready], [30, 4, 1]);
            form.release(ids[0]);
            await worker.says(ids[34]);
        });

        it('knows the last attempt after a postponement and a replay', async (t) => {
            const queue = await form.queue({ retryLimit: 1 }), worker = form.worker(t, [queue]);
            const [id, plain, permanent, postponed] = await add(queue, ['postponeThenFail', 'fail', 'permanent', 'caughtPostpone']);
            const lasts = (job) => worker.starts().filter((line) => line.startsWith(job)).map((line) => line.endsWith('true'));
            for (const job of [id, plain, permanent]) assert.equal((await ended(queue, job)).state, 'dead');
            assert.equal(await form.client(t).call('retry', [queue, plain]), true);
            assert.equal((await ended(queue, plain)).state, 'dead');
            await stop(worker);
            assert.deepEqual([id, plain, permanent].map(lasts), [[false, false, true], [false, true, false, true], [false]]);
            assert.deepEqual([(await get(queue, postponed)).state, await outcomes(queue, postponed)], ['retrying', ['postponed']]);
        });

        it('knows the last attempt without a history, after a lost lease, a give-back and a change of retryLimit', async (t) => {
            const { queen } = context, queue = await form.queue({ retryLimit: 5, jobHistory: false }), [id] = await add(queue, ['fail']);
            await queen.pop(queue);
            await hastenJobs(queen, queue, 'running');
            for (let i = 0; i < 3; i++) await queen.post('/api/v1/ack', ackOf((await queen.pop(queue, { wait: true })).json.messages[0], 'retry'));
            const worker = form.worker(t, [queue]);
            async function diesAfter(job, retries) {
                const lasts = () => worker.starts().filter((line) => line.startsWith(job)).map((line) => line.endsWith('true'));
                assert.equal((await ended(queue, job)).state, 'dead');
                await worker.until(() => lasts().length > retries);
                assert.deepEqual(lasts(), [...Array(retries).fill(false), true]);
            }
            await diesAfter(id, 5);
            for (const [retryLimit, retryMode, partition] of [[1, 'later'], [6, 'later'], [2, 'later', 'p'], [1, 'inOrder', 'q']]) {
                await queen.configure(queue, { retryLimit, retryMode });
                for (const job of (await add(queue, [1, 'fail', 'fail'], { partition })).slice(1)) await diesAfter(job, retryLimit);
            }
        });

        it('runs a named partition in order, and creates a missing queue', async (t) => {
            const queues = [await form.queue({ retryLimit: 1 }), await form.queue({ retryLimit: 1, retryMode: 'inOrder' })], missing = unique();
            const worker = form.worker(t, [...queues, missing]);
            for (const queue of queues) {
                const ids = await add(queue, ['hold', 'fail', 'progress', 'permanent', 2], { partition: 'p' });
                const order = () => startedIds(worker).filter((id) => ids.includes(id)).map((id) => ids.indexOf(id));
                await worker.says(ids[0]);
                assert.equal((await ended(missing, ...await add(missing, [1]))).state, 'completed');
                assert.deepEqual(order(), [0]);
                form.release(ids[0]);
                for (const [i, id] of ids.entries()) assert.equal((await ended(queue, id)).state, i % 2 ? 'dead' : 'completed');
                await worker.until(() => order().length >= 6);
                assert.deepEqual([[...new Set(order())], order().length], [[0, 1, 2, 3, 4], 6]);
            }
        });
    });

    it('outlasts a restart of the broker, and then acks what it has finished', async (t) => {
        const runs = await Promise.all(forms.map(async (form) => {
            const queue = await form.queue(), [id] = await add(queue, ['hold']), worker = form.worker(t, [queue], { leaseSeconds: 600 });
            await worker.says(id);
            return { form, queue, id, worker };
        }));
        await context.instance.down();
        for (const { form, id, worker } of runs) {
            form.release(id);
            await worker.says('cannot ack');
        }
        await context.instance.up();
        for (const { queue, id, worker } of runs) {
            for (const job of [id, ...await add(queue, [1])]) assert.equal((await ended(queue, job)).state, 'completed');
            await stop(worker);
            assert.equal(worker.starts().length, 2);
        }
    });
});
