// What a handler does decides the outcome of its job, and of no other.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ackOf, hastenJobs } from '../../lib/jobs.mjs';
import { jobsOf, stop } from '../form.mjs';

export function outcomeScenarios(form) {
    const { context } = form, { add, get, ended, outcomes } = jobsOf(context);

    const isNode = form.name === 'Node';

    it("knows the last attempt by its group's own retryLimit", async (t) => {
        const queue = await form.queue({ retryLimit: 0 });
        await context.queen.post(`/api/v1/consumer-groups/__QUEUE_MODE__/queues/${queue}/configure`, { options: { retryLimit: 1 } });
        const worker = form.worker(t, [queue]), [id] = await add(queue, ['fail']);
        assert.equal((await ended(queue, id)).state, 'dead');
        await stop(worker);
        assert.deepEqual(worker.starts(), [`${id} 1 false`, `${id} 2 true`]);
    });

    it('completes only the jobs whose function has finished, and outlasts them all', async (t) => {
        const queue = await form.queue({ retryLimit: 0 }), worker = form.worker(t, [queue]);
        const failing = ['fail', 'oddText', ...isNode ? ['circular', 'aggregate', 'foreignStack', 'inTimer', 'inMicrotask', 'inPromise', 'inStream']
            : ['coroutine', 'future', 'exit', 'interrupt', 'exitInSubtask', 'interruptInSubtask', 'exitInThread', 'cancelledError']];
        const cases = [
            ...['unawaitedProgress', 'circularResult', 'deepResult', 'largeResult', 'oddResult', 'afterEnd', 'terminateChild'].map((name) => [name, 'completed', /^$/]),
            ...failing.map((name) => [name, 'dead', /^.*no user/]),
            ...(isNode ? ['exit', 'importedExit', 'exitInTimer', 'caughtExit'] : []).map((name) => [name, 'dead', /called process\.exit/]),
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

    it('fails a job at its timeout, and frees the slot', async (t) => {
        const queue = await form.queue({ retryLimit: 0 }), ids = await add(queue, [isNode ? 'inListener' : 'hang', 'hold']);
        const worker = form.worker(t, [queue], { concurrency: 1, timeoutSeconds: 0.2 });
        for (const id of ids) assert.match((await ended(queue, id)).lastError, /ran longer than/);
        await stop(worker);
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

    for (const contain of [undefined, false]) it(`gives each job its own context ${contain === false ? 'without' : 'with'} the guards`, async (t) => {
        const queue = await form.queue(), ids = await add(queue, Array(5).fill('tenant'));
        form.worker(t, [queue], { concurrency: 2, contain });
        for (const id of ids) {
            const { state, result } = await ended(queue, id);
            assert.deepEqual([state, result ?? null], ['completed', null]);
        }
    });
}
